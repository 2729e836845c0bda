/**
 * Uses of earlier releases that their own tests do not cover. Each release is built from git history. A
 * program runs on it first, which shows that it worked there, and then on today's package.
 */
import { cpSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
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
const LOAD = `await redis.function('LOAD', "#!lua name=a\\nredis.register_function('f', function() return 1 end)");`;
const RECORD = `const recording = await server.record();
  await redis.set('bull:1', Buffer.of(0x80));
  const words = (await recording.commands()).flat();`;

/** A title, a program, and the options that it needs today. Those are breaks, which CHANGELOG.md lists. */
const PROGRAMS: Record<string, [string, string, object?][]> = {
  '0.5.0': [
    [
      'filters a recording',
      `${RECORD} equal(words.filter((w) => w.startsWith('bull:')), ['bull:1']);`,
    ],
    [
      'compares a binary argument',
      `${RECORD} equal(words[2], '\\ufffd');`,
      { 'test-record-as-text': true },
    ],
    [
      'calls a function after reset()',
      `${LOAD} await server.reset(); equal(await redis.fcall('f', 0), 1);`,
      { 'test-reset-keeps-functions': true },
    ],
  ],
  '0.6.0': [
    ['compares a binary argument', `${RECORD} equal(words[2], Buffer.of(0x80));`],
    ['loads a function again after reset()', `${LOAD} await server.reset(); ${LOAD}`],
    [
      'finds no function after reset()',
      `${LOAD} await server.reset(); await rejects(redis.fcall('f', 0));`,
    ],
  ],
};

const JSON_WRITES = [
  ...['JSON.SET l $ [1,2,3,4]', 'JSON.ARRTRIM l $ -2 -1'],
  ...['JSON.SET n $ {"a":1}', 'JSON.DEL n $.a', 'JSON.SET n $ {"b":2} NX'],
  ...['JSON.SET e $ [1]', 'JSON.DEL e $[0]', 'JSON.SET c $ [1,"x"]', 'JSON.CLEAR c $.*'],
  ...['JSON.SET t $ 1', 'PEXPIREAT t 9000000000000', 'JSON.SET t $ 2'],
];
const JSON_READS = ['JSON.MGET l n e c t $', 'PEXPIRETIME t'];

const node = (...args: string[]) =>
  execFileSync(process.execPath, args, { encoding: 'utf8', stdio: 'pipe' });

function runProgram(library: string, code: string, options = {}): string {
  const program = `(async () => {
    const { deepStrictEqual: equal, rejects } = require('node:assert');
    const server = await require(${JSON.stringify(library)}).spawnServer(${JSON.stringify(options)});
    const redis = new (require('ioredis'))(server.url);
    ${code}
    await redis.quit();
    await server.close();
    console.log('done');
  })()`;
  return node('-e', program);
}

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

  for (const [title, code, options] of PROGRAMS[version] ?? []) {
    test(`a program that ${title}`, () => {
      expect(runProgram(path('dist/index.cjs'), code)).toBe('done\n');
      expect(runProgram(distFile('index.cjs'), code, options)).toBe('done\n');
    });
  }

  test('its folder of `respd run` keeps its data, also with a configuration file', () => {
    const dir = opened.folder();
    const file = join(opened.folder(), 'redis.conf');
    writeFileSync(file, 'appendonly no\n');
    const increment = ['--dir', dir, '--', 'sh', '-c', 'redis-cli -u "$REDIS_URL" INCR n'];
    const counts = [node(path('dist/main.js'), 'run', ...increment)];
    for (const args of [[], [file], []])
      counts.push(node(distFile('main.js'), 'run', ...args, ...increment));
    expect(counts.map(Number)).toEqual([1, 2, 3, 4]);
  });

  test.each(['copied', 'installed'])(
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
