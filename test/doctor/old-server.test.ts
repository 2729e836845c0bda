// @slow
/** A long uptime hides no present fault, and a fault that has ended gives no lasting warning. */
import { describe, expect, test } from 'vitest';
import { examine } from '../../src/doctor/examine.js';
import { Reading } from '../../src/doctor/reading.js';
import { Opened } from '../support/opened.js';
import { report } from './harness.js';

const opened = new Opened();
const HOUR_MS = 3_600_000;
const MONTH_MS = 30 * 24 * HOUR_MS;
const LARGE = 'v'.repeat(8_000_000);
const IDS = ['clients-dropped', 'full-syncs'];

async function oldServer(options = {}) {
  const server = await opened.start({ clock: 'manual', ...options });
  await server.server.advance(MONTH_MS);
  return server;
}

async function findingsOf(server: { port: number }) {
  return (await report(server, '--single')).findings.filter(({ id }) => IDS.includes(id));
}

async function namesOf(server: { port: number }): Promise<string[]> {
  return (await findingsOf(server)).map(({ id, severity }) => `${severity} ${id}`);
}

/** Asks for a sync, and reads none of it. @param port 0 for a backup */
async function stalledReplica(master: { port: number }, port: number, request: string) {
  const client = await opened.client(master);
  await client.send('REPLCONF', 'listening-port', port);
  client.stream.pause().write(`${request}\r\n`);
  return client;
}

describe('on respd with a month of uptime', () => {
  test('replicas that are dropped are a warning for an hour, and a notice for a day', async () => {
    const master = await oldServer({
      'client-output-buffer-limit': 'replica 1mb 0 0',
      'repl-diskless-sync-delay': 0,
    });
    for (const drops of [1, 2]) {
      await stalledReplica(master, 1, 'PSYNC ? -1');
      await expect.poll(master.info).toContain(`sync_full:${drops}`);
      await expect
        .poll(async () => {
          await master.send('SET', 'large', LARGE);
          await master.server.advance(100);
          return master.info();
        })
        .toContain(`client_output_buffer_limit_disconnections:${drops}`);
      if (drops === 1) expect(await namesOf(master)).toEqual(['notice clients-dropped']);
    }
    expect(await namesOf(master)).toEqual(['warning full-syncs', 'notice clients-dropped']);
    for (const { cure } of await findingsOf(master)) {
      expect(cure).toContain('"replica SIZE SIZE 60"');
      expect(cure).not.toContain('pubsub');
    }
    await master.server.advance(HOUR_MS);
    expect(await namesOf(master)).toEqual(['notice clients-dropped', 'notice full-syncs']);
    await master.server.advance(23 * HOUR_MS);
    expect(await namesOf(master)).toEqual([]);
  });

  test('so are refused partial syncs, but backups do not count', async () => {
    const master = await oldServer();
    const sync = async (port: number, request: string) => {
      const replica = await stalledReplica(master, port, request);
      await expect.poll(master.info).toContain('connected_slaves:1');
      const names = await namesOf(master);
      replica.close();
      await expect.poll(master.info).toContain('connected_slaves:0');
      return names;
    };
    for (let i = 0; i < 5; i++) await sync(0, 'SYNC');
    const refused = `PSYNC ${'a'.repeat(40)} 1`;
    for (let i = 0; i < 3; i++) expect(await sync(1, refused)).toEqual([]);
    expect(await namesOf(master)).toEqual(['warning full-syncs']);
    await master.server.advance(HOUR_MS);
    expect(await namesOf(master)).toEqual(['notice full-syncs']);
    await master.server.advance(23 * HOUR_MS);
    expect(await sync(1, refused)).toEqual([]);
  });

  test('a replica that is read alone reports its own full syncs', async () => {
    const master = await opened.start({ 'repl-diskless-sync-delay': 0 });
    const replica = await oldServer();
    for (let i = 0; i < 4; i++) {
      expect(await namesOf(replica)).toEqual([]);
      await replica.run('REPLICAOF NO ONE');
      await replica.run(`REPLICAOF 127.0.0.1 ${master.port}`);
      await expect.poll(replica.info).toContain('master_link_status:up');
    }
    expect(await namesOf(replica)).toEqual(['warning full-syncs']);
    await replica.run('CONFIG RESETSTAT');
    expect(await namesOf(replica)).toEqual([]);
  });

  test.each([
    ['pubsub', 'SUBSCRIBE news', /subscribers: 1,.*"pubsub SIZE/],
    ['normal', 'GET large', /ordinary clients: 1,.*read its replies sooner/],
  ])('a dropped %s client gets the cure of its class, for a day', async (kind, request, text) => {
    const server = await oldServer({ 'client-output-buffer-limit': `${kind} 1mb 0 0` });
    await server.send('SET', 'large', LARGE);
    const client = await opened.client(server);
    await client.send(...request.split(' ')).catch(() => {});
    await server.send('PUBLISH', 'news', LARGE);
    const [{ cure, message }] = await findingsOf(server);
    expect(message + cure).toMatch(text);
    expect(cure).not.toContain('"replica');
    await server.server.advance(24 * HOUR_MS);
    expect(await namesOf(server)).toEqual([]);
  });
});

describe('on a server that reports only totals', () => {
  const severitiesOf = (uptimeMs: number, ...lines: string[]) => {
    const info = ['# Replication', `uptime_in_seconds:${uptimeMs / 1000}`, ...lines];
    const { findings } = examine([new Reading('127.0.0.1:6379', info.join('\r\n'))]);
    return findings.filter(({ id }) => id === 'full-syncs').map(({ severity }) => severity);
  };
  const master = (syncs: number, replica: string) => [
    `sync_full:${syncs}`,
    `sync_partial_err:${syncs - 1}`,
    'connected_slaves:1',
    `slave0:ip=10.0.0.2,port=6379,${replica},lag=0`,
  ];

  test.each([
    [['warning'], MONTH_MS, 5, 'state=wait_bgsave,offset=0'],
    [['warning'], MONTH_MS, 5, 'state=online,offset=0'],
    [[], MONTH_MS, 2, 'state=wait_bgsave,offset=0'],
    [['notice'], MONTH_MS, 5000, 'state=online,offset=7'],
    [['warning'], HOUR_MS / 2, 5, 'state=online,offset=7'],
  ])('a master gives %j after %i ms and %i full syncs, with %s', (wanted, ms, syncs, replica) => {
    expect(severitiesOf(ms, ...master(syncs, replica))).toEqual(wanted);
  });

  test("between a new replica's attempts there is a notice, but none for backups", () => {
    const totals = (drops: number) => [
      ...['sync_full:9', 'sync_partial_err:0', 'connected_slaves:0'],
      `client_output_buffer_limit_disconnections:${drops}`,
    ];
    expect(severitiesOf(MONTH_MS, ...totals(9))).toEqual(['notice']);
    expect(severitiesOf(MONTH_MS, ...totals(0))).toEqual([]);
  });

  test.each([
    [['warning'], 4, 100],
    [[], 1, 100],
    [[], 4, 0],
  ])('a replica gives %j in attempt %i, after %i bytes', (wanted, attempts, bytes) => {
    const lines = [`master_current_sync_attempts:${attempts}`, `master_sync_read_bytes:${bytes}`];
    expect(severitiesOf(MONTH_MS, 'role:slave', ...lines)).toEqual(wanted);
  });
});
