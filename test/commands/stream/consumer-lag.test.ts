/** entries-read and lag where Redis 7.2 has them wrong. */
import { describeReplies } from '../../support/module-type.js';

const FILLED = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10].map((n) => `XADD s ${n} f v`);
const progress = (read: number, lag: number): [string, RegExp] => [
  'XINFO GROUPS s',
  new RegExp(`"entries-read":? :${read},? "lag":? :${lag}\\b`),
];

describeReplies('the lag of a group that a trim has overtaken', [
  ...FILLED,
  'XGROUP CREATE s g 0',
  'XREADGROUP GROUP g c COUNT 2 STREAMS s >',
  'XTRIM s MAXLEN 3',
  progress(2, 3),
  'XREADGROUP GROUP g c STREAMS s >',
  progress(10, 0),
]);

describeReplies('entries-read never exceeds entries-added', [
  ...FILLED,
  'XGROUP CREATE s g 2 ENTRIESREAD 26',
  progress(10, 0),
  'XGROUP SETID s g 2 ENTRIESREAD 26',
  progress(10, 0),
  'XREADGROUP GROUP g c STREAMS s >',
  progress(10, 0),
  'XTRIM s MAXLEN 1',
  'XSETID s 10 ENTRIESADDED 4',
  progress(4, 0),
]);
