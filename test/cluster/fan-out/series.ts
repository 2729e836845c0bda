/** Seeded time series, and seeded queries by label for them. */
import { seeded } from '../../support/seeded.js';
import { pick } from './documents.js';
import type { Query, Twins, Workload } from './twins.js';

type Random = (below: number) => number;

const SERIES_COUNT = 90;
const REDUCERS = 'sum avg min max range count countnan countall std.p std.s var.p var.s'.split(' ');
const AGGREGATORS = [...REDUCERS, 'first', 'last', 'twa'];
/** The samples of the kind `wide` straddle this multiple of 2^53. */
const WIDE = 2n ** 60n;
const FILTERS = [
  'kind=whole',
  'kind=whole site!=s1',
  'kind=(whole,fraction)',
  'kind=(whole,rare) room=',
  'kind=(whole,wide)',
  'kind=compacted',
  'kind=missing',
  'site=(s0,s2) room!=',
  'site=s1',
];

async function load(twins: Twins): Promise<void> {
  const random = seeded(7);
  for (let i = 0; i < SERIES_COUNT; i++) {
    const key = `{series:${i}}`;
    // The one series of the kind `rare` has fractions, so its shard cannot reduce while the others can.
    const kind = i === 0 ? 'rare' : pick(random, ['whole', 'whole', 'whole', 'fraction', 'wide']);
    const labels = ['site', `s${random(3)}`, ...(random(3) ? ['room', `r${random(9)}`] : [])];
    twins.write('TS.CREATE', key, 'LABELS', 'kind', kind, ...labels);
    if (i % 3 === 0) {
      twins.write('TS.CREATE', `${key}:max`, 'LABELS', 'kind', 'compacted', ...labels);
      twins.write('TS.CREATERULE', key, `${key}:max`, 'AGGREGATION', 'max', 50);
    }
    const divisor = kind === 'fraction' || kind === 'rare' ? 7 : 1;
    for (let time = 0; time < 200 && i % 11 !== 10; time += 10 * (1 + random(2))) {
      const value = random(12) === 0 ? 'nan' : (random(100) - 30) / divisor;
      twins.write('TS.ADD', key, kind === 'wide' ? `${WIDE + BigInt(time - 100)}` : time, value);
    }
  }
}

function rangeQuery(random: Random, shown: string, filter: string): string {
  const maybe = (oneIn: number, text: string) => (random(oneIn) === 0 ? text : '');
  const isGrouped = random(2) === 0;
  const [from, to] = pick(random, [
    ['-', '+'],
    ['-', '+'],
    [25, 160],
    [`${WIDE - 45n}`, '+'],
  ]);
  const aggregators = pick(random, AGGREGATORS) + (isGrouped ? '' : maybe(3, ',count,min,max'));
  const aggregation = [
    maybe(3, 'ALIGN 7'),
    `AGGREGATION ${aggregators} ${pick(random, [15, 40, 1000])}`,
    maybe(3, `BUCKETTIMESTAMP ${pick(random, ['mid', 'end'])}`),
    to === '+' ? '' : maybe(2, 'EMPTY'),
  ];
  const label = pick(random, ['site', 'kind', 'room', 'none']);
  return [
    `${pick(random, ['TS.MRANGE', 'TS.MREVRANGE'])} ${from} ${to}`,
    maybe(3, 'LATEST'),
    maybe(6, `FILTER_BY_TS 0 20 50 110 ${WIDE}`),
    maybe(5, 'FILTER_BY_VALUE -5 40'),
    maybe(3, `COUNT ${1 + random(8)}`),
    maybe(2, aggregation.join(' ')),
    isGrouped ? '' : maybe(3, 'EXCLUDEEMPTY'),
    `${shown} FILTER ${filter}`,
    isGrouped ? `GROUPBY ${label} REDUCE ${pick(random, REDUCERS)}` : '',
  ].join(' ');
}

function query(random: Random): Query {
  const filter = pick(random, FILTERS);
  const shown = pick(random, ['', 'WITHLABELS', 'SELECTED_LABELS ROOM site none __source__']);
  const listings = [
    `TS.MGET ${pick(random, ['', 'LATEST'])} ${shown} FILTER ${filter}`,
    `TS.QUERYINDEX ${filter}`,
    `TS.QUERYLABELS ${pick(random, ['LABELS', 'VALUES room'])} ${pick(random, ['', `FILTER ${filter}`])}`,
  ];
  const line = listings[random(10)] ?? rangeQuery(random, shown, filter);
  return { args: line.trim().split(/ +/), resp3: random(2) === 0 };
}

export const labelQueries: Workload = { load, query };
