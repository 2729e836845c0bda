/**
 * Input that waits for a snapshot runs however its connection ends, and blocked clients keep their
 * order. Each case checks that the write is still waiting when it interferes.
 */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { PropagateTo } from '../../src/server/api/propagation.js';
import { FakeMaster, START } from '../support/fake-master.js';
import { Opened } from '../support/opened.js';
import { type RigClient, WaitingRig } from '../support/waiting-rig.js';

const ELEMENTS = 100;
const opened = new Opened();
let rig: WaitingRig;
let client: RigClient;

async function start(): Promise<void> {
  rig = new WaitingRig({ dir: opened.folder(), 'rdb-key-save-delay': 1e9 });
  client = rig.connect();
  const fill = Array.from({ length: ELEMENTS }, () => `RPUSH large ${'x'.repeat(1000)}`);
  await client.askBytes(
    ['SET first v', ...fill].map((request) => request.split(' ').map((word) => Buffer.from(word))),
  );
}

/** Starts a save that keeps writers of the large list waiting. @returns a function that ends the wait */
async function save(): Promise<() => void> {
  await rig.ask(client, 'BGSAVE');
  const { cut } = rig.server.keyspace.databases[0];
  const spy = vi.spyOn(cut, 'encodeAhead').mockImplementation((e) => !cut.wouldStall(e));
  return () => spy.mockRestore();
}

/** Unlike `hangUp`, which the server sees as a half-close. */
function resetLastConnection(): void {
  [...rig.server.clients.all()].at(-1).transport.destroy();
}

async function saveAndRestart(): Promise<void> {
  await rig.ask(client, 'SHUTDOWN SAVE');
  await expect.poll(() => rig.server.isStopped).toBe(true);
  await rig.close();
  rig = new WaitingRig({ dir: rig.server.config.values.dir });
  await rig.server.load();
  client = rig.connect();
}

afterEach(() => rig.close());

describe("the master's held writes", () => {
  let master: FakeMaster;
  let release: () => void;
  let offset: number;

  beforeEach(async () => {
    await start();
    rig.server.replication.role.start();
    master = FakeMaster.begin(rig);
    release = await save();
    for (const request of ['RPUSH large y', 'INCR n', 'SELECT 1', 'MULTI', 'INCR n', 'EXEC']) {
      master.send(request);
      await rig.settle();
    }
    offset = START + master.sent;
    master.send('MULTI', 'INCR n');
    expect(await rig.ask(client, 'GET n')).toBe('$-1');
  });

  async function expectApplied(): Promise<void> {
    const replies = await rig.ask(client, 'LLEN large', 'GET n', 'SELECT 1', 'GET n');
    expect(replies).toBe(`:${ELEMENTS + 1} $1 1 +OK $1 1`);
    expect(rig.server.replication.offset).toBe(offset);
  }

  test('outlive a broken link', async () => {
    resetLastConnection();
    await rig.settle();
    release();
    await expect.poll(() => rig.server.replication.applier.master === undefined).toBe(true);
    await expectApplied();
  });

  test('are applied when the replica leaves the link, as at a timeout', async () => {
    const { applier } = rig.server.replication;
    applier.leave();
    await expectApplied();
    expect(applier.position).toMatchObject({ offset, db: 1 });
  });

  test('are applied by a promotion outside a command, as in a cluster', async () => {
    resetLastConnection();
    await rig.settle();
    rig.server.replication.lead();
    await expectApplied();
  });

  test('are applied when the server is closed without a shutdown', async () => {
    await rig.server.stop();
    expect(rig.server.replication.offset).toBe(offset);
  });

  describe('under CLIENT PAUSE', () => {
    beforeEach(async () => {
      await rig.ask(client, 'CLIENT PAUSE 100000 WRITE');
      await rig.settle();
    });

    test.each([
      ['a reset', () => resetLastConnection()],
      ['a half-close', () => master.hangUp()],
      ['a timeout', () => rig.server.replication.applier.leave()],
      ['CLIENT KILL', () => rig.ask(client, 'CLIENT KILL TYPE master')],
    ])('outlive %s, and wait for the end of the pause', async (_, endLink) => {
      const { applier } = rig.server.replication;
      await endLink();
      await expect.poll(() => applier.master === undefined).toBe(true);
      expect(await rig.ask(client, 'GET n', 'CLIENT UNPAUSE')).toBe('$-1 +OK');
      await expectApplied();
      expect(applier.position).toMatchObject({ offset, db: 1 });
    });

    test.each(['PING', 'CLIENT KILL TYPE master'])(
      'are in the final save after %s',
      async (request) => {
        await rig.ask(client, request, 'CONFIG SET rdb-key-save-delay 0');
        await saveAndRestart();
        await expectApplied();
      },
    );

    test.each(['PING', 'CLIENT KILL TYPE master'])(
      'are applied by a promotion after %s',
      async (request) => {
        await rig.ask(client, request, 'REPLICAOF NO ONE');
        await expectApplied();
      },
    );
  });

  test.each([
    [['PING', 'REPLICAOF NO ONE', 'GET n'], '+PONG +OK $1 1'],
    [['PING', 'CLIENT KILL TYPE master', 'GET n'], '+PONG :1 $1 1'],
    [['MULTI', 'SLAVEOF NO ONE', 'GET n', 'EXEC'], '+OK +QUEUED +QUEUED *2 +OK $1 1'],
  ])('are applied and propagated once by %j', async (requests, replies) => {
    const logged: string[] = [];
    const command = (db, args) => logged.push(`${db} ${args.text(0)}`);
    rig.server.propagation.feed({ target: PropagateTo.Aof, command, multi() {}, exec() {} }, true);
    expect(await rig.ask(client, ...requests)).toBe(replies);
    await expectApplied();
    expect(logged).toEqual(['0 RPUSH', '0 INCR', '1 INCR']);
  });
});

describe('a client', () => {
  beforeEach(() => start());

  test.each(['PING', 'QUIT', 'BLPOP none 0', 'LRANGE large 0 -1'])(
    'that disconnects after held writes and %s has them run, and is freed',
    async (last) => {
      const release = await save();
      const writer = rig.connect();
      expect(await rig.ask(writer, 'RPUSH large y')).toBe('');
      await rig.ask(writer, 'INCR n', ...Array(50).fill(last));
      resetLastConnection();
      await rig.settle();
      release();
      await expect.poll(() => rig.server.clients.count).toBe(1);
      expect(await rig.ask(client, 'LLEN large', 'GET n')).toBe(`:${ELEMENTS + 1} $1 1`);
    },
  );

  test('has its held writes run before the final save', async () => {
    const release = await save();
    expect(await rig.ask(rig.connect(), 'RPUSH large y', 'INCR n')).toBe('');
    await rig.ask(client, 'CONFIG SET rdb-key-save-delay 0');
    const restarted = saveAndRestart();
    await rig.settle();
    release();
    await restarted;
    expect(await rig.ask(client, 'LLEN large', 'GET n')).toBe(`:${ELEMENTS + 1} $1 1`);
  });

  test('that keeps sending behind a held write stays within the query buffer limit', async () => {
    await rig.ask(client, 'CONFIG SET client-query-buffer-limit 1mb');
    const release = await save();
    const writer = rig.connect();
    expect(await rig.ask(writer, 'RPUSH large y')).toBe('');
    for (let i = 0; i < 40; i++) await rig.ask(writer, `APPEND s ${'x'.repeat(50_000)}`);
    release();
    await expect.poll(() => rig.ask(client, 'STRLEN s')).toBe(':2000000');
  });

  test.each([
    ['RPUSH jobs job', ['BLMOVE jobs large LEFT LEFT 0'], true],
    ['RPUSH new job', ['BLMOVE new jobs LEFT LEFT 0', 'BLMOVE jobs large LEFT LEFT 0'], true],
    [`EVAL "return redis.call('RPUSH','jobs',1)" 0`, ['BLMOVE jobs large LEFT LEFT 0'], false],
  ])('does not overtake a blocked one after %s', async (push, moves, isHeld) => {
    for (const move of moves) await rig.ask(rig.connect(), move);
    const release = await save();
    let replies = await rig.ask(client, push, 'LPOP jobs');
    if (isHeld) expect(replies).toBe('');
    release();
    await expect.poll(() => (replies = `${replies} ${client.taken()}`.trim())).toBe(':1 $-1');
    expect(await rig.ask(client, 'LLEN large')).toBe(`:${ELEMENTS + 1}`);
  });
});
