/** What earlier releases have stored, and an upgrade under a running server. Each release is built from git history. */
import { cpSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { lacksSuccessors, successorProgram } from '../support/redis-8-valkey.js';
import { ask } from '../support/resp-client.js';
import { execFileSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';
import { checkout, RELEASES } from './releases.js';

const opened = new Opened();
const JSON_WRITES = [
  ...['JSON.SET l $ [1,2,3,4]', 'JSON.ARRTRIM l $ -2 -1'],
  ...['JSON.SET n $ {"a":1}', 'JSON.DEL n $.a', 'JSON.SET n $ {"b":2} NX'],
  ...['JSON.SET e $ [1]', 'JSON.DEL e $[0]', 'JSON.SET c $ [1,"x"]', 'JSON.CLEAR c $.*'],
  ...['JSON.SET t $ 1', 'PEXPIREAT t 9000000000000', 'JSON.SET t $ 2'],
];
const JSON_READS = ['JSON.MGET l n e c t $', 'PEXPIRETIME t'];

const node = (...args: string[]) =>
  execFileSync(process.execPath, args, { encoding: 'utf8', stdio: 'pipe' });

/** Sends commands to a server, and shuts it down. */
async function repliesOf(server: ServerProcess, lines: string[]): Promise<string[]> {
  const [client] = await opened.process(server);
  const replies: string[] = [];
  for (const line of lines) replies.push(await ask(client, line));
  await ask(client, 'SHUTDOWN').catch(() => {});
  await server.ended;
  return replies;
}

describe.each(RELEASES)('release $version', ({ commit, version }) => {
  const path = checkout(commit);
  beforeAll(() => void node(path('scripts/build.mjs')));

  test.runIf(version === RELEASES[0].version).each(['copied', 'installed'])(
    "it saves after today's package is %s over it",
    async (how) => {
      const root = opened.folder();
      const dist = join(root, 'dist');
      cpSync(path('dist'), dist, { recursive: true });
      for (const name of ['package.json', 'node_modules'])
        symlinkSync(path(name), join(root, name));
      const command = [process.execPath, join(dist, 'main.js')];
      const [client, server] = await opened.process(ServerProcess.other(command, opened.folder()));
      if (how === 'installed') rmSync(dist, { recursive: true });
      cpSync(distFile(''), dist, { recursive: true });
      for (const line of ['SETRANGE a 20000000 x', 'BITCOUNT a', 'BGSAVE'])
        expect(await ask(client, line)).not.toMatch(/^-/);
      await server.logs(/Background saving terminated with success/);
      await ask(client, 'CONFIG SET appendonly yes');
      await server.logs(/AOF rewrite finished successfully/);
      const reply = await ask(client, 'JSON.SET doc $ 1');
      expect(reply).toMatch(how === 'copied' ? /^\+OK/ : /^(\+OK|-ERR)/);
      expect(await server.kill('SIGTERM')).toEqual({ code: 0, signal: null });
      expect(await repliesOf(ServerProcess.respd(server.dir), ['STRLEN a', 'EXISTS doc'])).toEqual([
        ':20000001',
        reply === '+OK' ? ':1' : ':0',
      ]);
    },
  );

  const peers = ['VALKEY_SERVER', 'REDIS_7_2_SERVER'] as const;
  test.skipIf(lacksSuccessors(peers)).each(peers)(
    'its JSON documents in an AOF that %s began',
    async (peer) => {
      const dir = opened.folder();
      const start = (...command: string[]) =>
        ServerProcess.other(command, dir, '--appendonly', 'yes');
      await repliesOf(start(successorProgram(peer)), ['SET a b']);
      const served = await repliesOf(start(process.execPath, path('dist/main.js')), [
        ...JSON_WRITES,
        ...JSON_READS,
      ]);
      expect(served.at(-2)).toContain('[[3,4]]');
      for (let i = 0; i < 2; i++)
        expect(await repliesOf(start(process.execPath, distFile('main.js')), JSON_READS)).toEqual(
          served.slice(-2),
        );
    },
  );
});
