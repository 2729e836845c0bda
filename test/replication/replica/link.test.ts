/** A replica's link to its master: its states, and the handling of each failure. */

import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/formats/disk.js';
import type { PsyncPosition } from '../../../src/replication/replica/handshake.js';
import { type CommandStream, MasterLink } from '../../../src/replication/replica/link.js';
import { SnapshotRefusal } from '../../../src/replication/replica/receive-file.js';
import type { TakeoverEnd } from '../../../src/replication/replica/receive-load.js';
import type { StreamedSnapshot } from '../../../src/replication/replica/receive-stream.js';
import { ManualClock } from '../../../src/server/clock/clock.js';
import { Config } from '../../../src/server/config/config.js';
import { nodeFiles } from '../../../src/server/config/node-files.js';
import { silentLog } from '../../../src/server/log/silent-log.js';
import { FakeMaster, settle } from '../../support/fake-master.js';
import { until } from '../../support/wait.js';

const ID = 'a'.repeat(40);
const MARK = 'f'.repeat(40);
const SNAPSHOT = 'REDIS0009 and so on';

/** A stub for the applier of the replication stream, which records its calls. */
class FakeCommands implements CommandStream {
  onLost: (why: string) => void = () => {};
  master: { lastInteractionMs: number } | undefined = undefined;
  readonly needsResync = false;
  readonly hasLeftover = false;
  readonly told: unknown[] = [];

  constructor(private readonly now: () => number) {}

  begin(_transport: unknown, rest: Buffer, at: unknown): void {
    this.told.push({ begun: at, rest: rest.toString() });
    this.master = { lastInteractionMs: this.now() };
  }

  resume(_transport: unknown, rest: Buffer, id: string | undefined): void {
    this.told.push({ resumed: id, rest: rest.toString() });
    this.master = { lastInteractionMs: this.now() };
  }

  leave(): void {
    this.master = undefined;
  }

  lose(): void {
    this.master = undefined;
    this.onLost('');
  }
}

let clock: ManualClock;
let config: Config;
let commands: FakeCommands;
let master: FakeMaster;
let loaded: string;
let outcome: TakeoverEnd;
let position: PsyncPosition | undefined;
let lines: string[];
let link: MasterLink;

beforeEach(() => {
  clock = new ManualClock(1_700_000_000_000);
  config = new Config({ workingDirectory: '/', directories: nodeFiles() });
  commands = new FakeCommands(() => clock.monotonicNow());
  master = new FakeMaster();
  loaded = '';
  outcome = { kind: 'loaded', db: 3 };
  position = undefined;
  lines = [];
  const note = (line: string) => void lines.push(line);
  const log = { ...silentLog, notice: note, warning: note };
  link = new MasterLink({
    isHeld: () => false,
    onSynced() {},
    clock,
    commands,
    config,
    log,
    dial: master.dial,
    facts: () => ({
      user: Buffer.alloc(0),
      password: Buffer.alloc(0),
      port: 6380,
      address: '',
      position,
      isFailover: false,
    }),
    fullSync: { config, disk: nodeDisk, log, now: () => clock.now(), takeover: fakeTakeover() },
    makeId: () => 'c'.repeat(40),
    onAnswer: () => {},
    onFullSync() {},
    onRead() {},
    random: () => 1,
  });
  link.follow({ host: 'm', port: 6379 });
});

afterEach(() => link.leave());

/** A stub loader that accepts any snapshot and ends with `outcome`. */
function fakeTakeover() {
  return {
    way: 'stream' as const,
    file: () => Promise.resolve(outcome),
    refusesFile: () => false,
    stream(): [StreamedSnapshot, Promise<TakeoverEnd>] {
      let finish: () => void = () => {};
      const end = new Promise<TakeoverEnd>((resolve) => {
        finish = () => resolve(outcome);
      });
      const source = {
        push: (bytes: Buffer) => void (loaded += bytes.toString('latin1')),
        end: () => finish(),
        cut: () => finish(),
      };
      return [source as unknown as StreamedSnapshot, end];
    },
  };
}

/** Advances the clock, running the cron every 100 ms. */
async function wait(ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= 100) {
    clock.advance(Math.min(left, 100));
    link.cron();
    await settle();
  }
}

test('the link goes through connecting, handshake and sync to connected', async () => {
  expect(link.state).toBe('connecting');
  await master.accept();
  expect(link.state).toBe('handshake');
  await master.say('+PONG\r\n', '+OK\r\n+OK\r\n+OK\r\n', '\n', `+FULLRESYNC ${ID} 42\r\n`);
  expect(link.state).toBe('sync');
  await master.say('\n\n', `$EOF:${MARK}\r\n${SNAPSHOT}`, MARK);
  expect(link.state).toBe('connected');
  expect(loaded).toBe(SNAPSHOT);
  expect(commands.told).toEqual([{ begun: { id: ID, offset: 42, db: 3 }, rest: '' }]);
});

test("a full sync succeeds wherever the master's bytes are split", async () => {
  const answers = `+PONG\r\n+OK\r\n+OK\r\n+OK\r\n\n+FULLRESYNC ${ID} 42\r\n\n$${SNAPSHOT.length}\r\n${SNAPSHOT}*1`;
  for (let at = 1; at < answers.length; at++) {
    link.follow({ host: 'm', port: 6379 });
    await master.accept();
    master.write(answers.slice(0, at));
    await settle();
    master.write(answers.slice(at));
    await settle();
    expect(link.state).toBe('connected');
    expect(loaded).toBe(SNAPSHOT);
    const { rest } = commands.told.at(-1) as { rest: string };
    // Bytes that arrive later are read by the applier.
    expect('*1'.startsWith(rest)).toBe(true);
    loaded = '';
  }
});

test('a replica with a replication offset asks for a partial resync', async () => {
  position = { id: ID, offset: 41 };
  await master.shakeHands();
  expect(master.connections[0]!.received).toMatch(/PSYNC\r\n\$40\r\na{40}\r\n\$2\r\n42\r\n$/);
  await master.say(`+CONTINUE\r\n*1\r\n`);
  expect(link.state).toBe('connected');
  expect(commands.told).toEqual([{ resumed: undefined, rest: '*1\r\n' }]);
});

test('a replica makes up a replication ID for a master without PSYNC', async () => {
  await master.shakeHands();
  await master.say('-ERR unknown command\r\n', `$${SNAPSHOT.length}\r\n${SNAPSHOT}`);
  expect(master.connections[0]!.received).toMatch(/SYNC\r\n$/);
  expect(commands.told).toEqual([{ begun: { id: 'c'.repeat(40), offset: 0, db: 3 }, rest: '' }]);
});

test('a replica reconnects at once when an established link is lost', async () => {
  await master.shakeHands();
  await master.say(`+FULLRESYNC ${ID} 0\r\n$1\r\nx`);
  commands.lose();
  expect(link.state).toBe('connecting');
  expect(master.connections).toHaveLength(2);
  expect(link.downSinceMs).toBe(clock.monotonicNow());
});

describe('a replica reconnects within a second when the master', () => {
  const begun = `+PONG\r\n+OK\r\n+OK\r\n+OK\r\n`;
  test.each([
    ['is not there', undefined],
    ['hangs up at once', ''],
    ['answers with rubbish', 'HTTP/1.1 400 Bad Request\r\n'],
    ['sends no line at all', 'x'.repeat(5000)],
    ['loads its own data', '-LOADING Redis is loading the dataset in memory\r\n'],
    ['hangs up in the middle of an answer', '+PO'],
    ['hangs up before the snapshot', `${begun}+FULLRESYNC ${ID} 0\r\n`],
    ['can not make one', `${begun}+FULLRESYNC ${ID} 0\r\n-ERR no fork\r\n`],
    ['hangs up in the middle of it', `${begun}+FULLRESYNC ${ID} 0\r\n$100\r\nREDIS`],
  ])('%s', async (_what, answer) => {
    if (answer !== undefined) await master.accept();
    if (answer) await master.say(answer);
    master.hangUp();
    await settle();
    expect(link.state).toBe('connect');
    expect(master.connections).toHaveLength(1);
    expect(commands.told).toEqual([]);
    await wait(1000);
    expect(master.connections).toHaveLength(2);
    expect(link.state).toBe('connecting');
  });
});

/** Fails six full syncs in this way. @returns the seconds before each retry */
async function pausesAfter(fail: () => Promise<void>): Promise<number[]> {
  const pauses: number[] = [];
  for (let i = 0; i < 6; i++) {
    await master.shakeHands();
    const from = clock.monotonicNow();
    const { length } = master.connections;
    await fail();
    await until(() => master.connections.length > length, { step: () => wait(500) });
    pauses.push((clock.monotonicNow() - from) / 1000);
  }
  return pauses;
}

test('a replica that cannot load the RDB backs off, until it follows another master', async () => {
  outcome = { kind: 'failed', refusal: new SnapshotRefusal('unknown type', true) };
  const fail = () => master.say(`+FULLRESYNC ${ID} 0\r\n$1\r\nx`);
  expect(await pausesAfter(fail)).toEqual([1, 2, 4, 8, 16, 32]);
  await master.shakeHands();
  await fail();
  expect([link.syncError, link.retryInMs]).toEqual(['unknown type', 60_000]);
  link.follow({ host: 'other', port: 1 });
  await master.shakeHands();
  await fail();
  expect(link.retryInMs).toBe(1000);
});

test('a replica that fails to store the RDB retries every second', async () => {
  outcome = { kind: 'failed', refusal: new SnapshotRefusal('disk full') };
  const pauses = await pausesAfter(() => master.say(`+FULLRESYNC ${ID} 0\r\n$1\r\nx`));
  expect(pauses).toEqual([1, 1, 1, 1, 1, 1]);
});

test('a replica retries every second when full syncs are cut short', async () => {
  const pauses = await pausesAfter(async () => {
    await master.say(`+FULLRESYNC ${ID} 0\r\n$100\r\nREDIS`);
    master.hangUp();
    await settle();
  });
  expect(pauses).toEqual([1, 1, 1, 1, 1, 1]);
});

test('a replica reconnects at once when the link breaks right after each full sync', async () => {
  const pauses = await pausesAfter(async () => {
    await master.say(`+FULLRESYNC ${ID} 0\r\n$1\r\nx`);
    commands.lose();
  });
  expect(pauses).toEqual([0, 0, 0, 0, 0, 0]);
});

describe('repl-timeout drops a master that is silent', () => {
  beforeEach(() => config.force('repl-timeout', 5));

  test('while the replica connects', async () => {
    await wait(5100);
    expect(lines).toContain('Timeout connecting to the MASTER...');
    expect(master.connections[0]!.isGone).toBe(true);
  });

  test('during a full sync', async () => {
    await master.shakeHands();
    await master.say(`+FULLRESYNC ${ID} 0\r\n`);
    await wait(4000);
    // A newline is a keepalive.
    await master.say('\n');
    await wait(4000);
    expect(master.connections[0]!.isGone).toBe(false);
    await wait(1100);
    expect(master.connections[0]!.isGone).toBe(true);
  });

  test('on an established link', async () => {
    await master.shakeHands();
    await master.say(`+FULLRESYNC ${ID} 0\r\n$1\r\nx`);
    await wait(5100);
    expect(lines).toContain('MASTER timeout: no data nor PING received...');
    expect(master.connections).toHaveLength(2);
  });
});

test('following another master closes the old link, and leaving stops all reconnects', async () => {
  await master.shakeHands();
  link.follow({ host: 'other', port: 1 });
  await settle();
  expect(master.connections[0]!.isGone).toBe(true);
  expect(master.connections).toHaveLength(2);
  link.leave();
  await settle();
  expect(master.connections[1]!.isGone).toBe(true);
  await wait(2000);
  expect(master.connections).toHaveLength(2);
  expect(link.state).toBe('none');
});
