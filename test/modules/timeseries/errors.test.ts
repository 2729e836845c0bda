/** Invalid rules, settings and query options of time series are errors that name the cause. */
import { describeReplies, type Row } from '../../support/module-type.js';

const fails = (line: string, text: string): Row => [line, `-ERR TSDB: ${text}`];
const RULE = 'AGGREGATION avg 10';
const GROUPS = 'GROUPBY a REDUCE max';

describeReplies('errors of time series', [
  ...['a', 'b', 'c'].map((key) => `TS.CREATE ${key}`),
  `TS.CREATERULE a b ${RULE}`,
  fails(`TS.CREATERULE c c ${RULE}`, 'the source key and destination key should be different'),
  fails(`TS.CREATERULE c a ${RULE}`, 'the destination key already has a dst rule'),
  fails(`TS.CREATERULE c b ${RULE}`, 'the destination key already has a src rule'),
  fails(
    'TS.CREATERULE a c AGGREGATION min,max 10',
    'CREATERULE requires exactly one aggregation type',
  ),
  fails('TS.CREATE d DUPLICATE_POLICY', "Couldn't parse DUPLICATE_POLICY"),
  ['TS.CREATE d RETENTION -1', "-TSDB: Couldn't parse RETENTION"],
  ['TS.CREATE d CHUNK_SIZE 100', /^-ERR TSDB: CHUNK_SIZE/],
  ['EXISTS d', ':0'],
  fails('TS.RANGE a - + FILTER_BY_VALUE 1', 'FILTER_BY_VALUE one or more arguments are missing'),
  fails('TS.RANGE a - + FILTER_BY_TS', 'FILTER_BY_TS one or more arguments are missing'),
  fails(
    `TS.RANGE a - + ALIGN start ${RULE}`,
    'start alignment can only be used with explicit start timestamp',
  ),
  fails('TS.MRANGE - + WITHLABELS FILTER', 'missing labels for filter argument'),
  fails(`TS.MRANGE - + ${GROUPS} FILTER a=b`, 'GROUPBY should always come after filter'),
  fails(
    `TS.MRANGE - + AGGREGATION min,max 10 FILTER a=b ${GROUPS}`,
    'GROUPBY is not allowed when multiple aggregators are specified',
  ),
  fails(
    'TS.MGET WITHLABELS SELECTED_LABELS a FILTER a=b',
    'cannot accept WITHLABELS and SELECT_LABELS together',
  ),
  fails('TS.MGET SELECTED_LABELS FILTER a=b', 'SELECT_LABELS should have at least 1 parameter'),
]);
