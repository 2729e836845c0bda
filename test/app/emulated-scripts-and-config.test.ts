/** The file of this name in test/interchange compares with the real servers. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const start = (emulate, options = {}) => opened.start({ emulate, log: { debug() {} }, ...options });

it.each([
  ['redis 7.0', 'EVAL return(redis.call([[ECHO]],0.1)) 0', '0.10000000000000001'],
  ['redis 6.2', 'EVAL redis.call([[SELECT]],99) 0', '-ERR Error running script (call to f_'],
  ['redis 6.2', 'EVAL return(redis.error_reply([[boom]])) 0', '-boom'],
  ['redis 7.2', 'EVAL return(getfenv) 0', "nonexistent global variable 'getfenv'"],
  ['valkey 9.1', 'CONFIG GET lazyfree-lazy-expire', 'yes'],
  ['redis 6.2', 'CONFIG GET acl-pubsub-default', 'allchannels'],
  ['redis 6.2', 'CONFIG SET maxmemory-clients 1', 'Unsupported CONFIG parameter'],
  ['redis 7.2', 'CONFIG SET maxmemory-policy allkeys-lrm', 'must be one of'],
  ['redis 7.2', 'CONFIG GET http-* synchronous-*', '[]'],
])('%s: %s', async (emulate, line, part) => {
  expect(await (await start(emulate)).ask(line)).toContain(part);
  expect(await (await start('')).ask(line)).not.toContain(part);
});

it("has Valkey's text for a missing script", async () => {
  const { ask } = await start('valkey 9.1');
  for (const name of ['a', 'a'.repeat(40)])
    expect(await ask(`EVALSHA ${name} 0`)).toBe('-NOSCRIPT No matching script.');
});

it('lets the web UI of a limited user leave keys untouched as Redis 6', async () => {
  const { ask, run } = await start('redis 6.2');
  await run('CLIENT SETINFO LIB-NAME respd-web', 'ACL SETUSER default -@dangerous');
  expect(await ask('CLIENT NO-TOUCH ON')).toContain('OK');
});

it('gives each script of Redis 6.2 the same random numbers', async () => {
  const { ask } = await start('redis 6.2');
  for (let i = 0; i < 3; i++)
    expect(await ask('EVAL return(math.random(1000000)) 0')).toContain('170829');
});

it.each([
  ['redis 7.2', 600],
  ['redis 7.4', 500],
])('%s keeps %i of 600 scripts', async (emulate, kept) => {
  const { ask, field } = await start(emulate);
  await Promise.all(Array.from({ length: 600 }, (_, i) => ask(`EVAL return(${i}) 0`)));
  expect(await field('number_of_cached_scripts')).toBe(kept);
});

it("lets the user's directives win, and keeps respd's own", async () => {
  const { ask, run } = await start('valkey 9.1', { 'lazyfree-lazy-expire': false });
  await run('CONFIG SET hit-ratio-estimation yes');
  expect(await ask('CONFIG GET lazyfree-lazy-expire hit-ratio-estimation')).toMatch(/no.*yes/s);
});

it.each(['redis 6.2', 'azure-cache'])(
  'under %s, a user gets all channels unless its rules name some',
  async (emulate) => {
    const lines = ['news &news', 'none resetchannels', 'plain on ~*'];
    const aclfile = join(opened.folder(), 'users.acl');
    writeFileSync(aclfile, lines.map((line) => `user ${line}\n`).join(''));
    for (const options of [{ user: lines }, { aclfile }]) {
      const { server } = await start(emulate, options);
      server.call('ACL', 'SETUSER', 'fresh');
      const open = server.call('ACL', 'LIST').filter((line) => line.includes('&*'));
      expect(open.map((line) => line.split(' ')[1])).toEqual(['default', 'fresh', 'plain']);
    }
  },
);

it('does not give channels to a user that was saved without any', async () => {
  const aclfile = join(opened.folder(), 'users.acl');
  writeFileSync(aclfile, '');
  await opened.start({ aclfile }, ['ACL SETUSER u on', 'ACL SAVE']);
  const { server } = await start('redis 6.2', { aclfile });
  expect(server.call('ACL', 'LIST').at(-1)).toMatch(/^user u .*resetchannels -@all$/);
});

it('rewrites only what differs from the emulated defaults', async () => {
  const { run, server } = await start('valkey 9.1');
  const isWritten = () => server.core.config.rewriteLines('lazyfree-lazy-expire')[0].isNeeded;
  expect(isWritten()).toBe(false);
  await run('CONFIG SET lazyfree-lazy-expire no');
  expect(isWritten()).toBe(true);
});
