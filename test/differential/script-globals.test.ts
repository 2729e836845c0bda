/** Scripts see the same globals as in redis-server. */
import { describe, expect, it } from 'vitest';
import { Opened } from '../support/opened.js';
import { redisRequirement, redisVersion, startRealRedis } from '../support/real-redis.js';
import { lacks } from '../support/requirements.js';
import { showReply } from '../support/resp-client.js';
import { isSince } from './forms.js';

const NAMES = `
  local names = {}
  local function add(prefix, names_of)
    for name, value in pairs(names_of) do
      names[#names + 1] = prefix .. name .. ' ' .. type(value)
      if type(value) == 'table' and value ~= _G then add(name .. '.', value) end
    end
  end
  add('', _G)
  return names`;
/** For scripts that were written for Valkey. */
const OURS_ONLY = /^server[. ]/;
/** Redis's own, which no script is to call. */
const THEIRS_ONLY = /^__redis__err__handler /;
/** Redis 7.0 has taken these away in its last versions; 7.2 has them. */
const SINCE_72 = /^(getfenv|setfenv|newproxy) /;

// Redis 7.2.11 has fewer globals (no getfenv) than 7.2.6, which respd follows.
describe.skipIf(lacks(redisRequirement(['7.0'])))('the globals of a script', () => {
  const opened = new Opened();

  it('are those of Redis, plus the `server` alias', async () => {
    const redis = await startRealRedis();
    opened.keep({ close: () => redis.stop() });
    const isOld = !isSince(redisVersion()!, '7.2');
    const [ours, theirs] = await Promise.all(
      [await opened.server({ 'redis-version': '7.2.6' }), redis].map(async (server) => {
        const reply = await (await opened.client(server)).send('EVAL', NAMES, 0);
        return reply.kind === 'array' ? reply.items.map(showReply).map(textOf) : [];
      }),
    );
    const shared = (names: readonly string[]) =>
      names.filter(
        (name) =>
          !(OURS_ONLY.test(name) || THEIRS_ONLY.test(name) || (isOld && SINCE_72.test(name))),
      );
    expect(shared(ours!).sort()).toEqual(shared(theirs!).sort());
    expect(ours).toContain('server.call function');
  });
});

/** A bulk string as it is shown, without its length. */
function textOf(shown: string): string {
  return shown.replace(/^[^\w]*(\d+ )?/, '').replace(/"$/, '');
}
