/**
 * Whatever Redis 8.8 (REDIS_8_SERVER) or Valkey 9.1 (VALKEY_SERVER) denies, respd denies too: ACL DRYRUN of
 * every command they share, with each of its options, for users with limited keys, channels or categories.
 * The modules that these builds lack are covered by test/modules/access.test.ts.
 */
import { describe, expect, it, vi } from 'vitest';
import { coreCommands } from '../../src/commands/index.js';
import { moduleCommands } from '../../src/modules/index.js';
import { Opened } from '../support/opened.js';
import { optionRequests } from '../support/option-requests.js';
import { startRealRedis } from '../support/real-redis.js';
import { lacksSuccessors, successorProgram } from '../support/redis-8-valkey.js';
import { type RespClient, showReply } from '../support/resp-client.js';
import { type Form, formsOf } from './forms.js';

const opened = new Opened();
const KEY_RULES = [
  '',
  '%R~*',
  '%W~*',
  '~k1',
  '~k1 %R~*',
  '~k1 %W~*',
  '%R~k1 ~k[2-9]',
  '%W~k1 ~k[2-9]',
];

/**
 * Redis 8.8's vector set module declares neither categories nor key flags. So no category grants its commands,
 * and reading one takes write access. respd goes by what the commands do.
 */
function isExcused({ spec }: Form, rules: string): boolean {
  if (spec.module?.name !== 'vectorset') return false;
  return rules.includes('-@all') || (rules.includes('%R~') && spec.flags.includes('readonly'));
}

async function namesIn(client: RespClient, ...request: string[]): Promise<string[]> {
  const shown = showReply(await client.send(...request));
  return [...shown.matchAll(/"([^"]+)"/g)].map(([, name]) => name!.toLowerCase());
}

describe.each(['REDIS_8_SERVER', 'VALKEY_SERVER'] as const)('ACL compared with %s', (variable) => {
  it.skipIf(lacksSuccessors([variable]))('is at least as strict', async () => {
    vi.stubEnv('REDIS_SERVER', successorProgram(variable));
    const peer = await startRealRedis().finally(() => vi.unstubAllEnvs());
    opened.keep({ close: () => peer.stop() });
    const theirs = await opened.client(peer);
    const ours = await opened.client(await opened.server());

    const known = new Set(await namesIn(theirs, 'COMMAND', 'LIST'));
    const cases = formsOf([...coreCommands, ...moduleCommands])
      .filter(({ name }) => known.has(name))
      .flatMap((form) => optionRequests(form).map((request) => ({ form, request })));
    const ownCategories = await namesIn(ours, 'ACL', 'CAT');
    const categories = (await namesIn(theirs, 'ACL', 'CAT')).filter((name) =>
      ownCategories.includes(name),
    );
    const users = [
      ...KEY_RULES.map((keys) => `+@all ${keys}`.trim()),
      ...categories.flatMap((name) => [`~* &* +@all -@${name}`, `~* &* -@all +@${name}`]),
    ];
    const asked = cases.map(({ request }) => ['ACL', 'DRYRUN', 'u', ...request]);
    const looser: string[] = [];
    let denials = 0;
    for (const rules of users) {
      const [mine, other] = await Promise.all(
        [ours, theirs].map(async (client) => {
          expect(
            showReply(await client.send('ACL', 'SETUSER', 'u', 'reset', ...rules.split(' '))),
          ).toContain('OK');
          return (await client.pipeline(asked)).map(({ reply }) =>
            /no permissions/i.test(showReply(reply)),
          );
        }),
      );
      for (const [i, { form, request }] of cases.entries()) {
        if (!other![i]) continue;
        denials++;
        if (!mine![i] && !isExcused(form, rules)) looser.push(`${rules}: ${request.join(' ')}`);
      }
    }
    expect(looser).toEqual([]);
    expect(denials).toBeGreaterThan(10_000);
  });
});
