/** With `emulate`, scripts and CONFIG answer as on the real server. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { registeredNames } from '../../src/server/config/directives/index.js';
import { Opened } from '../support/opened.js';
import { redisRequirement, startRealRedis } from '../support/real-redis.js';
import { lacksSuccessors, RELEASES, startSuccessor } from '../support/redis-8-valkey.js';
import { lacks } from '../support/requirements.js';
import { ask, plain } from '../support/resp-client.js';

const SCRIPTS = readFileSync(new URL('emulated-scripts.txt', import.meta.url), 'utf8');
/** docs/emulation-design.md lists these. */
const OTHER_IN_REDIS_6 =
  /pcall\('NOSUCH|^error\(\{|missing|created|^return \($|type\((print|os|dofile|server)|\(_G\)|\{(double|big_number|verbatim_string) =/;
const OTHER_DIRECTIVES = {
  'Redis 6.2': /^(replicaof|repl-diskless-sync)$/,
  'Valkey 9.0': /^(dynamic-hz|io-threads-do-reads|log-format|syslog-ident)$/,
  'Valkey 9.1':
    /^(dynamic-hz|io-threads-do-reads|log-format|syslog-ident|tls-auto-reload-interval)$/,
};
const SET_BY_TEST = /^(port|bind|dir|save|enable-debug-command|repl-diskless-(load|sync-delay))$/;
const SETTINGS = [
  ...['nosuch 1', 'maxmemory x', 'databases 3', 'maxmemory-policy allkeys-lrm'],
  ...[...'nocaS'].map((letter) => `notify-keyspace-events K${letter}`),
  ...['set-max-listpack-entries 5', 'maxmemory-clients 0', 'import-mode no', 'search-timeout 5'],
];

describe
  .skipIf(lacksSuccessors(Object.keys(RELEASES)) || lacks(redisRequirement(['7.0'])))
  .each([...Object.entries(RELEASES), ['', 'Redis 7.0']].map(([a, b]) => [b, a]))(
  '%s',
  (emulate, variable) => {
    const opened = new Opened();

    async function start() {
      const real = await (variable ? startSuccessor(opened, variable) : startRealRedis());
      opened.keep({ close: () => real.stop('SIGKILL') });
      const ours = await opened.start({ emulate, log: { debug() {} } });
      const clients = [ours, await opened.client(real)];
      return (send) => Promise.all(clients.map(send));
    }

    it('runs scripts', async () => {
      const both = await start();
      for (const script of SCRIPTS.trim().split('\n')) {
        if (emulate === 'Redis 6.2' && OTHER_IN_REDIS_6.test(script)) continue;
        if (emulate === 'Redis 7.0' && script.includes('double =')) continue;
        const [ours, theirs] = await both((client) => client.send('EVAL', script, '0'));
        expect.soft(plain(ours), script).toEqual(plain(theirs));
      }
    });

    it('has its directives and defaults', async () => {
      const both = await start();
      const [listed] = await both(async (client) => plain(await client.send('CONFIG', 'GET', '*')));
      for (const { name } of registeredNames()) {
        if (SET_BY_TEST.test(name) || OTHER_DIRECTIVES[emulate]?.test(name)) continue;
        const [ours, theirs] = await both((client) => ask(client, `CONFIG GET ${name}`));
        if (listed.includes(name) || ours === '[]') expect.soft(ours, name).toBe(theirs);
      }
      for (const setting of SETTINGS) {
        const [ours, theirs] = await both((client) => ask(client, `CONFIG SET ${setting}`));
        expect.soft(ours, setting).toBe(theirs);
      }
    });
  },
);
