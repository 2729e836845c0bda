// @slow
/** Each packer keeps the extreme values of its fields: a packed key behaves like one that stays open. */
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { PACKERS } from '../../../src/keyspace/packing/packer.js';
import { AGGREGATORS, ENCODINGS } from '../../../src/server/config/types/timeseries.js';
import { Opened } from '../../support/opened.js';
import { numbers } from '../../support/packed-twins.js';
import { recount } from '../../support/recount.js';

const opened = new Opened();
const around = (...bits: bigint[]) => [
  0n,
  1n,
  ...bits.flatMap((n) => [2n ** n - 1n, 2n ** n, 2n ** n + 1n]),
];
const VALUES = {
  INT: [...around(31n, 32n, 53n, 63n), 2n ** 64n - 2n],
  SMALL: around(1n, 7n, 8n),
  SHORT: around(8n, 15n, 16n),
  REAL: ['0', '-0', '0.1', '-1.7976931348623157e308', '3e-308', '9007199254740993', 'inf', 'nan'],
  RATE: ['0.000000001', '0.1', '0.999999999'],
  TEXT: ['a', 'ÿ\0', 'x'.repeat(255), 'y'.repeat(256), '-9223372036854775808'],
  AGGREGATOR: AGGREGATORS,
  ENCODING: ENCODINGS,
};
/** Smaller collections are a single block, and need no packer. */
const MANY = numbers(140);
const LONG = 'v'.repeat(300);

/** The commands that create the key, those that change it, and those that show all of it. */
const TYPES = {
  stream: [
    'XADD k $INT-$INT f v; XGROUP CREATE k g 0 MKSTREAM ENTRIESREAD $INT',
    'XADD k $INT-$INT f $TEXT; XADD k * f v; XSETID k $INT-$INT ENTRIESADDED $INT MAXDELETEDID $INT-$INT; XREADGROUP GROUP g $TEXT COUNT 1 STREAMS k >; XGROUP SETID k g $INT-$INT; XTRIM k MAXLEN 1',
    'XINFO STREAM k FULL; XLEN k; DUMP k',
  ],
  series: [
    'TS.CREATE k ENCODING $ENCODING RETENTION $INT CHUNK_SIZE 48 DUPLICATE_POLICY last LABELS a $TEXT; TS.CREATE d; TS.CREATERULE k d AGGREGATION $AGGREGATOR $INT $INT',
    'TS.ADD k $INT $REAL; TS.ADD k $SMALL $REAL; TS.ALTER k IGNORE $INT $REAL; TS.DEL k $INT $INT',
    'TS.RANGE k - +; TS.GET k; TS.RANGE d - + LATEST; DUMP k',
  ],
  array: [
    'ARSET k $INT a',
    'ARSET k $INT $TEXT; ARSEEK k $INT; ARINSERT k $TEXT; ARDEL k $INT',
    'ARLEN k; ARNEXT k; DUMP k',
  ],
  JSON: [
    'JSON.SET k . []',
    `JSON.ARRAPPEND k . $INT $REAL; JSON.ARRAPPEND k . "${LONG}"; JSON.ARRPOP k`,
    'JSON.GET k',
  ],
  Bloom: [
    'BF.RESERVE k $RATE $SMALL EXPANSION $SMALL',
    'BF.MADD k $INT $TEXT',
    'BF.CARD k; DUMP k',
  ],
  cuckoo: [
    'CF.RESERVE k $SHORT BUCKETSIZE $SMALL MAXITERATIONS $SHORT EXPANSION $SHORT',
    'CF.ADDNX k $TEXT; CF.DEL k $TEXT',
    'DUMP k',
  ],
  'count-min': ['CMS.INITBYDIM k $SMALL $SMALL', 'CMS.INCRBY k $TEXT $INT', 'CMS.INFO k; DUMP k'],
  'top-k': [
    'TOPK.RESERVE k $SMALL $SMALL $SMALL $RATE',
    'TOPK.INCRBY k ÿ $SHORT',
    'TOPK.LIST k WITHCOUNT; DUMP k',
  ],
  't-digest': [
    'TDIGEST.CREATE k COMPRESSION $SMALL',
    'TDIGEST.ADD k $REAL $INT; TDIGEST.MERGE k 2 k k',
    'TDIGEST.MIN k; TDIGEST.MAX k; DUMP k',
  ],
  hash: [
    `HSET k ${MANY} ${LONG} v`,
    'HSET k $TEXT $TEXT $INT $REAL; HDEL k $TEXT',
    'HLEN k; DEBUG DIGEST-VALUE k',
  ],
  set: [
    `SADD k ${MANY} ${LONG}`,
    'SADD k $TEXT $INT; SREM k $TEXT',
    'SCARD k; DEBUG DIGEST-VALUE k',
  ],
  'sorted set': [
    `ZADD k ${MANY} 0 ${LONG}`,
    'ZADD k $REAL $TEXT $INT $INT; ZREM k $TEXT',
    'ZRANGE k 0 -1 WITHSCORES; ZREVRANGE k 0 -1',
  ],
};

function filled(template: string) {
  const parts = template
    .split(/\$([A-Z]+)/)
    .map((part, i) => (i % 2 ? fc.constantFrom(...VALUES[part]) : fc.constant(part)));
  return fc.tuple(...parts).map((words) => ({ template, line: words.join('') }));
}

test('every packer keeps extreme values', async () => {
  const start = opened.starter({
    clock: 'manual',
    startMs: 2 ** 41 + 2 ** 31,
    'enable-debug-command': 'yes',
  });
  const [packed, open] = [await start(), await start()];
  open.server.core.keyspace.openValues.add = () => {};
  const spies = new Map();
  opened.keep({ close: () => vi.restoreAllMocks() });
  for (const [type, lists] of Object.entries(TYPES)) {
    const [create, change, show] = lists.map((list) => list.split('; '));
    const refused = new Set([...create, ...change, ...show]);
    const changes = fc.array(fc.oneof(...change.map(filled)), { minLength: 4, maxLength: 8 });
    const history = fc.property(fc.tuple(...create.map(filled)), changes, async (first, rest) => {
      const reads = show.map((line) => ({ template: line, line }));
      const steps = [{ line: 'FLUSHALL' }, ...first, ...rest.flatMap((step) => [step, ...reads])];
      const requests = steps.map(({ line }) => line.split(' '));
      const [replies, wanted] = await Promise.all([
        packed.pipeline(requests),
        open.pipeline(requests),
      ]);
      for (const [i, { line, template }] of steps.entries()) {
        expect(replies[i].raw.toString('latin1'), line).toBe(wanted[i].raw.toString('latin1'));
        if (replies[i].reply.kind !== 'error') refused.delete(template);
      }
      expect(recount(packed.server.core.keyspace).faults).toEqual([]);
      // A module's packers exist once it has been used.
      for (const packer of PACKERS)
        if (!spies.has(packer)) spies.set(packer, vi.spyOn(packer, 'unpack'));
    });
    await fc.assert(history, { numRuns: change.length * 15 });
    expect([...refused], type).toEqual([]);
  }
  expect(
    [...spies].filter(([, spy]) => spy.mock.calls.length < 50).map(([packer]) => packer),
  ).toEqual([]);
  expect(PACKERS).toHaveLength(Object.keys(TYPES).length);
});
