/** ACL roles: their commands, their effect on clients, and the files that declare them. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { describeReplies, type Row } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';
import { ask, run } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();

describeReplies('roles', [
  'ACL SETROLE r ~a:* +get (+set ~b db=0)',
  'ACL SETROLE spare',
  ...['on', '>pw', 'nopass', 'reset', 'resetroles', 'role=spare'].map(
    (rule): Row => [`ACL SETROLE r +del ${rule}`, /^-ERR Error in ACL SETROLE .*Syntax error/],
  ),
  ...['""', '"a b"', 'a,b', `"a'"`, '"\\xe9"'].map(
    (name): Row => [`ACL SETROLE ${name}`, /^-ERR Role names/],
  ),
  'ACL SETUSER u on nopass role=r,r',
  ['ACL SETUSER u role=spare,R', /role does not exist/],
  ['ACL SETUSER u role=spare,', /Syntax error/],
  ['ACL GETUSER u', /"roles":? \["r"\].$/],
  ['ACL GETROLE r', /^."commands":? "-@all \+get".*"alldbs".*"db=0".*"users":? \["u"\].$/],
  ['ACL GETROLE u', 'null-bulk'],
  ['ACL LIST', /^\["role r ~a:\* resetchannels -@all \+get \(.*-@all role=r"\]$/],
  ['ACL DELROLE spare r', /^-ERR Role 'r' is assigned/],
  ['ACL ROLES', '["r" "spare"]'],
  ['AUTH r x', /^-WRONGPASS/],
  'ACL SETUSER u reset',
  ['ACL DELROLE r r spare none', ':2'],
]);

test('a connected client may do what any of its roles allows, and their memory comes back', async () => {
  const server = await opened.server({ user: 'u on nopass' });
  const [admin, user] = [opened.redis(server), await opened.client(server)];
  const { bytes } = server.core.acl;
  const below = seeded(1);
  const keyOf = new Map([
    ['p', ''],
    ['q', ''],
  ]);
  let held: string[] = [];
  for (const role of keyOf.keys()) await admin.call('ACL', 'SETROLE', role, '+@all', '&*');
  await ask(user, 'AUTH u x');
  for (let i = 0; i < 80; i++) {
    if (below(3) === 0) {
      held = [...keyOf.keys()].filter(() => below(3) > 0);
      await admin.acl('SETUSER', 'u', held.length > 0 ? `role=${held}` : 'resetroles');
    } else {
      const [role, key] = ['pq'[below(2)]!, 'ab*'[below(3)]!];
      keyOf.set(role, key);
      const rule = below(2) === 0 ? `~${key}` : `(+get ~${key})`;
      await admin.call('ACL', 'SETROLE', role, 'clearselectors', 'resetkeys', rule);
    }
    const isAllowed = held.some((role) => ['a', '*'].includes(keyOf.get(role)!));
    expect(await ask(user, 'GET a')).toMatch(isAllowed ? 'null' : 'NOPERM');
    expect(await admin.acl('DRYRUN', 'u', 'GET', 'a')).toMatch(isAllowed ? 'OK' : 'no permissions');
  }
  expect(String(await admin.acl('LOG'))).toContain('object,a,username,u');
  await admin.acl('SETUSER', 'u', 'resetroles');
  await admin.call('ACL', 'DELROLE', 'p', 'q');
  expect(server.core.acl.bytes).toBe(bytes);
});

test.each([2, 3] as const)('node-redis manages and uses a role over RESP%i', async (RESP) => {
  const { url } = await opened.server();
  const redis = await createClient({ url, RESP }).connect();
  opened.keep({ close: () => redis.destroy() });
  await redis.sendCommand(['ACL', 'SETROLE', 'r', '~a', '+get']);
  await redis.aclSetUser('u', ['on', '>pw', 'role=r']);
  expect(await redis.aclGetUser('u')).toMatchObject({ commands: '-@all', selectors: [] });
  await redis.auth({ username: 'u', password: 'pw' });
  expect(await redis.get('a')).toBeNull();
  await expect(redis.get('b')).rejects.toThrow('NOPERM');
});

test('a role counts for the keys that a command does not name', async () => {
  const server = await opened.server({ role: 'r +@all ~*', user: 'u on nopass role=r' });
  const user = await opened.client(server);
  await run(user, 'FT.CREATE i PREFIX 1 d: SCHEMA t TEXT', 'TS.CREATE s LABELS a b', 'AUTH u x');
  const lines = ['FT.SEARCH i *', 'TS.MGET FILTER a=b', 'SORT l BY w*'];
  for (const line of lines) expect(await ask(user, line)).toMatch(/^\[/);
  await ask(user, 'ACL SETROLE r resetkeys ~l');
  for (const line of lines) expect(await ask(user, line)).toMatch(/NOPERM|denied/);
});

async function withFile(text: string) {
  const aclfile = join(opened.folder(), 'users.acl');
  writeFileSync(aclfile, text);
  const server = await opened.server({ aclfile });
  return { aclfile, server, admin: await opened.client(server) };
}

test.each(['SETROLE r resetchannels', 'SETUSER u role=s', 'LOAD'])(
  'ACL %s disconnects only the subscribers that lose a channel',
  async (change) => {
    const text = 'user u on nopass role=r,s\nrole s +@all &kept\nrole r +@all';
    const { aclfile, admin, server } = await withFile(`${text} &lost`);
    for (const channel of ['kept', 'lost'])
      await run(await opened.client(server), 'AUTH u x', `SUBSCRIBE ${channel}`);
    expect(await run(admin, 'ACL LOAD', 'PUBLISH lost m')).toBe(':1');
    writeFileSync(aclfile, text);
    await ask(admin, `ACL ${change}`);
    expect(await ask(admin, 'PUBSUB CHANNELS')).toBe('["kept"]');
  },
);

test('an ACL file keeps roles, and a wrong one changes nothing', async () => {
  const { aclfile, admin } = await withFile('role r +get\nuser u role=r');
  const list = await run(admin, 'ACL SETROLE r (+set ~b)', 'ACL SAVE', 'ACL LIST');
  expect(readFileSync(aclfile, 'utf8')).toMatch(/^role r /);
  expect(await ask(admin, 'ACL LOAD')).toBe('+OK');
  for (const [text, error] of [
    ['role', 'requires a role name'],
    ['role a,b', 'invalid role name'],
    ['role a\nrole a', 'Duplicate role'],
    ['role a on', 'Syntax error'],
    ['user u role=r', 'role does not exist'],
  ] as const) {
    writeFileSync(aclfile, text);
    expect(await ask(admin, 'ACL LOAD')).toContain(error);
  }
  expect(await ask(admin, 'ACL LIST')).toBe(list);
  expect(await run(admin, 'ACL SETROLE r ~a', 'ACL DRYRUN u GET a')).toBe('+OK');
});

test.each([
  [{ role: 'r on' }, "Error in role declaration 'on'"],
  [{ role: 'a,b' }, 'commas'],
  [{ role: 'r +nosuch' }, "for the role named 'r'"],
  [{ user: 'u role=r' }, 'role does not exist'],
  [{ role: 'r', aclfile: 'users.acl' }, 'but not both'],
])('the server does not start with %j', async (options, error) => {
  await expect(opened.server(options)).rejects.toThrow(error);
});
