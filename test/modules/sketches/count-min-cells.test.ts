/** The cell sizes and negative increments that count-min sketches have since Redis 8.12. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { murmur32 } from '../../../src/datastructs/hashing/murmur32.js';
import { describeReplies } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';
import { say } from '../../support/resp-client.js';

const opened = new Opened();
const INT64_MAX = 2n ** 63n - 1n;

describeReplies('CELL_SIZE', [
  ['CMS.INITBYDIM k 9 2 CELL_SIZE 3', '-CMS: CELL_SIZE must be 1, 2, 4 or 8'],
  ['CMS.INITBYDIM k 9 2 SIZE 1', '-CMS: unknown argument'],
  ['CMS.INITBYDIM k 9 2 CELL_SIZE', /wrong number of arguments/],
  'CMS.INITBYDIM k 9 2 cell_size 1',
  'CMS.INITBYDIM wide 9 2 CELL_SIZE 8',
  ['CMS.INCRBY k a 255 a 1 a -155', '[:255 -CMS: INCRBY overflow :100]'],
  ['CMS.INCRBY k a 1 a -9223372036854775808', '-CMS: invalid increment'],
  ['CMS.MERGE k 1 wide', '-CMS: cell size is not equal'],
  ['CMS.MERGE k 1 k WEIGHTS 3', '-CMS: MERGE overflow'],
  'CMS.MERGE k 2 k k',
  ['CMS.QUERY k a', '[:200]'],
  'CMS.INCRBY wide a 9007199254740993',
  'CMS.MERGE wide 1 wide WEIGHTS 3',
  ['CMS.QUERY wide a', '[:27021597764222979]'],
]);

test.each([1, 2, 4, 8])(
  'cells of %i bytes follow a model, also in an AOF replay',
  async (bytes) => {
    const options = { dir: opened.folder(), appendonly: true };
    const server = await opened.server({ ...options, 'redis-version': '8.12.0' });
    const client = await opened.client(server);
    await say(client, `CMS.INITBYDIM k 3 2 CELL_SIZE ${bytes}`);
    const max = bytes === 8 ? INT64_MAX : 256n ** BigInt(bytes) - 1n;
    const cells = Array<bigint>(6).fill(0n);
    let total = 0n;
    const steps = fc.tuple(fc.constantFrom(...'abcde'), fc.bigInt(-max / 2n, max / 2n));
    for (const [item, amount] of await fc.sample(steps, {
      numRuns: 150,
      seed: 1,
      plugins: [fc.unbiased()],
    })) {
      const places = [0, 1].map(
        (row) => 3 * row + ((murmur32(Buffer.from(item), 0, 1, row) >>> 0) % 3),
      );
      const [low, high] = places.map((at) => cells[at] + amount).sort((a, b) => Number(a - b));
      let wanted = `:${low}`;
      if (low < 0) wanted = '-CMS: INCRBY underflow';
      else if (high > max || total + amount > INT64_MAX) wanted = '-CMS: INCRBY overflow';
      else {
        for (const at of places) cells[at] += amount;
        total += amount;
      }
      expect(await say(client, `CMS.INCRBY k ${item} ${amount}`)).toBe(`[${wanted}]`);
    }
    const redis = opened.redis(server, { stringNumbers: true });
    expect(String(await redis.call('CMS.INFO', 'k'))).toBe(
      `width,3,depth,2,count,${total},cell_size,${bytes}`,
    );
    const dump = await redis.dumpBuffer('k');
    redis.disconnect();
    await server.close();
    expect(await opened.redis(await opened.server(options)).dumpBuffer('k')).toEqual(dump);
  },
);
