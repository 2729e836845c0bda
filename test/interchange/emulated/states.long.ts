/** The errors of a server's state have the real server's texts. The generated histories cover OOM and NOREPLICAS. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { repeat, stop } from '../../scenarios/servers.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { lacksSuccessors, RELEASES, type Successor } from '../../support/redis-8-valkey.js';
import { RespClient, say } from '../../support/resp-client.js';
import { TcpProcess } from '../../support/tcp-process.js';

const VARIABLES = Object.keys(RELEASES) as Successor[];
const WRITE_IN_SCRIPT = `EVAL "return redis.call('SET', KEYS[1], 1)" 1 k`;
const opened = new Opened();

async function answers(server: { port: number }, ...lines: string[]): Promise<string[]> {
  const client = await opened.client(server);
  const replies = [];
  for (const line of lines) replies.push(await say(client, line));
  return replies;
}

/** Each puts a server into a state, and returns its replies there. */
const STATES: Record<string, (server: TcpProcess) => Promise<string[]>> = {
  NOSCRIPT: (server) => answers(server, `EVALSHA ${'0'.repeat(40)} 0`),
  async BUSY(server) {
    (await opened.client(server)).send('EVAL', 'while true do end', 0).catch(() => {});
    await server.until('PING', 'BUSY');
    return answers(server, 'GET k', 'MULTI', 'GET k', 'EXEC');
  },
  async MISCONF(server) {
    mkdirSync(join(server.dir, 'dump.rdb'));
    await server.text('BGSAVE');
    await server.until('PING', 'MISCONF');
    return answers(server, 'SET k v', 'GET k', WRITE_IN_SCRIPT, 'MULTI', 'SET k v', 'EXEC');
  },
  async LOADING(server) {
    await repeat(server, 3000, (i) => ['SET', i, 'v'.repeat(5000)]);
    await stop(server);
    server.run().catch(() => {});
    const isUp = () =>
      RespClient.connect(server.port).then(
        (client) => opened.keep(client),
        () => false,
      );
    await expect.poll(isUp).toBeTruthy();
    return answers(server, 'GET k', 'MULTI', 'GET k', 'EXEC');
  },
  async READONLY(server) {
    // An empty respd replica answers LOADING until its first sync.
    await server.text('SET k v');
    await server.text(`REPLICAOF 127.0.0.1 ${await freePort()}`);
    return answers(
      server,
      'SET k v',
      WRITE_IN_SCRIPT,
      'CONFIG SET replica-serve-stale-data no',
      'GET k',
    );
  },
};

const LINES = [
  'save 3600 1',
  'rdbcompression no',
  'lua-time-limit 10',
  'key-load-delay 1000',
  'loading-process-events-interval-bytes 1024',
];

describe.skipIf(lacksSuccessors(VARIABLES)).each(VARIABLES)('when emulating %s', (variable) => {
  test.each(Object.keys(STATES))('%s', async (state) => {
    // Redis 6 looks at its clients after each 2 MB that it loads.
    const own = variable === 'REDIS_6_SERVER' ? LINES.slice(0, -1) : LINES;
    const theirs = await STATES[state](await TcpProcess.start(opened, variable, own));
    expect(theirs.join()).toContain(state);
    const emulate = `emulate ${RELEASES[variable]}`;
    expect(
      await STATES[state](await TcpProcess.start(opened, 'respd', [...LINES, emulate])),
    ).toEqual(theirs);
  });
});
