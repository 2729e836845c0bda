/**
 * Compares cjson, cmsgpack, struct and bit with redis-server: the same seeded calls must give
 * identical results and error messages.
 *
 *     lua-values.ts           describes Lua values, builds them on both sides, compares them
 *     lua-library-cases.ts    generates the calls
 *
 * Most calls bypass the interpreter (fake-lua.ts), and every second one pauses at each opportunity,
 * to test suspending and resuming. Some are made by scripts on both servers.
 * LUA_SEED and LUA_COUNT select other calls.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createServer } from '../../src/index.js';
import { bitLibrary } from '../../src/lua/lib/bit.js';
import { cjsonLibrary } from '../../src/lua/lib/cjson.js';
import { cmsgpackLibrary } from '../../src/lua/lib/cmsgpack.js';
import { structLibrary } from '../../src/lua/lib/struct.js';
import { LuaError, type LuaTable } from '../../src/lua/value.js';
import { FakeLua } from '../support/fake-lua.js';
import { describeWithRedis7Or8, type RealRedis, startRealRedis } from '../support/real-redis.js';
import { RespClient } from '../support/resp-client.js';
import { THREADS } from '../support/threads.js';
import { callSource, type LibraryCall, LibraryCalls } from './lua-library-cases.js';
import { DUMP_SOURCE, type Dump, dump, dumpOf, toValue } from './lua-values.js';
import { Random } from './random.js';

const SEEDS = process.env.LUA_SEED ? [Number(process.env.LUA_SEED)] : [1, 2, 20_090_510];
const COUNT = Number(process.env.LUA_COUNT || 7000);
const BATCH = 100;
const MAX_REPORTED = 5;
const TIMEOUT_MS = 600_000;

class Libraries {
  private readonly lua = new FakeLua();
  private readonly tables = {
    cjson: cjsonLibrary(this.lua),
    cmsgpack: cmsgpackLibrary(this.lua),
    struct: structLibrary(this.lua),
    bit: bitLibrary(this.lua),
  };

  call({ library, options, name, args }: LibraryCall, pauseEvery: number): Dump[] {
    const nothing = this.tables.cjson.get('null');
    this.lua.pauseEvery = pauseEvery;
    try {
      let table = this.tables[library];
      if (options.length > 0) table = this.lua.run(this.tables.cjson, 'new')[0] as LuaTable;
      for (const [option, given] of options) {
        this.lua.run(table, option, ...given.map((value) => toValue(value, nothing)));
      }
      const values = args.map((value) => toValue(value, nothing));
      return ['ok', ...this.lua.run(table, name, ...values).map(dump)];
    } catch (error) {
      if (error instanceof LuaError) return ['error', String(error.value)];
      throw error;
    }
  }
}

/** Runs the calls in a script on a server. */
async function resultsOf(client: RespClient, calls: readonly LibraryCall[]): Promise<Dump[]> {
  const script = `${DUMP_SOURCE} return {${calls.map(callSource).join(',')}}`;
  const reply = await client.send('EVAL', Buffer.from(script, 'latin1'), '0');
  const all = dumpOf(reply);
  if (typeof all === 'string') throw new Error(`the script has failed: ${all}`);
  return all;
}

describeWithRedis7Or8('the script libraries compared with redis-server', () => {
  let redis: RealRedis;
  let client: RespClient;

  beforeAll(async () => {
    redis = await startRealRedis();
    client = await redis.connect();
  });

  afterAll(async () => {
    client.close();
    await redis.stop();
  });

  it.each(SEEDS)(
    'give the same results and errors, from seed %i',
    async (seed) => {
      const random = new Random(seed);
      const maker = new LibraryCalls(random);
      const libraries = new Libraries();
      const differences: unknown[] = [];
      let failures = 0;
      for (let done = 0; done < COUNT && differences.length < MAX_REPORTED; done += BATCH) {
        const calls = Array.from({ length: BATCH }, () => maker.next());
        const theirs = await resultsOf(client, calls);
        calls.forEach((call, i) => {
          const ours = libraries.call(call, i % 2 === 0 ? 1 : Number.POSITIVE_INFINITY);
          if (ours[0] === 'error') failures++;
          if (JSON.stringify(ours) === JSON.stringify(theirs[i])) return;
          differences.push({ source: callSource(call), ours, theirs: theirs[i] });
        });
      }
      expect(differences.slice(0, MAX_REPORTED)).toEqual([]);
      // Both successful and failing calls must be common.
      expect(failures / COUNT).toBeGreaterThan(0.1);
      expect(failures / COUNT).toBeLessThan(0.6);
    },
    TIMEOUT_MS,
  );

  it(
    'give the same when scripts of respd call them',
    async () => {
      const respd = await createServer({ ...THREADS, port: 0 });
      const ours = await RespClient.connect(respd.port);
      try {
        const maker = new LibraryCalls(new Random(SEEDS[0]!));
        for (let done = 0; done < COUNT / 5; done += BATCH) {
          const calls = Array.from({ length: BATCH }, () => maker.next());
          const [mine, theirs] = await Promise.all([
            resultsOf(ours, calls),
            resultsOf(client, calls),
          ]);
          calls.forEach((call, i) => {
            expect({ source: callSource(call), result: mine[i] }).toEqual({
              source: callSource(call),
              result: theirs[i],
            });
          });
        }
      } finally {
        ours.close();
        await respd.close();
      }
    },
    TIMEOUT_MS,
  );
});
