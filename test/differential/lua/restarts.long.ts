/**
 * A generated program prints the same as in Redis 8.8, wherever its attempt restarts. `LUA_SEED` and
 * `LUA_PROGRAMS` set the first seed and the count.
 */
import { describe, expect, it } from 'vitest';
import { forceRestarts, printing } from '../../support/lua-restarts.js';
import { Opened } from '../../support/opened.js';
import { lacksSuccessors, startSuccessor } from '../../support/redis-8-valkey.js';
import { plain } from '../../support/resp-client.js';
import { Random } from '../random.js';
import { normalized } from './lua51.js';
import { ProgramMaker } from './programs.js';

const SEED = Number(process.env.LUA_SEED ?? 1);
const PROGRAMS = Number(process.env.LUA_PROGRAMS ?? 100);

/** Redis's own pcall returns a stray nil after a table without `err`, and does not check for a function. */
function withoutQuirks(program: string): string {
  return program
    .replaceAll('error({', "error({err = 'table', ")
    .replaceAll(/\bpcall\(\)/g, 'xpcall()');
}

describe.skipIf(lacksSuccessors(['REDIS_8_SERVER']))('a restart at every call', () => {
  const opened = new Opened();

  it.each([
    ['in the first tier', false],
    ['in direct code', true],
  ])('%s', async (_, isDirect) => {
    const redis = await opened.client(await startSuccessor(opened, 'REDIS_8_SERVER'));
    const ours = await opened.start({ 'lua-compile-at-once': isDirect, 'redis-version': '8.8.0' });
    const atEachCheck = forceRestarts();
    let restarts = 0;
    for (let seed = SEED; seed < SEED + PROGRAMS; seed++) {
      const script = printing(withoutQuirks(new ProgramMaker(new Random(seed)).program()));
      const run = async (client) => {
        const [, , reply, printed] = await Promise.all([
          client.send('FLUSHALL'),
          client.send('SCRIPT', 'FLUSH'),
          client.send('EVAL', script, '0'),
          client.send('LRANGE', 'out', '0', '-1'),
        ]);
        return normalized(JSON.stringify([plain(reply), plain(printed)]));
      };
      const expected = await run(redis);
      restarts += await atEachCheck(async (at) =>
        expect(await run(ours), `Seed ${seed}, check ${at}:\n${script}\n`).toBe(expected),
      );
    }
    expect(restarts).toBeGreaterThan(10 * PROGRAMS);
  });
});
