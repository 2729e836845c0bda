/**
 * A master that sends malformed data or stops at any point: the replica survives and syncs again.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Keyspace } from '../../../src/keyspace/keyspace.js';
import { FakeMaster } from '../../support/fake-master.js';
import { writeRdb } from '../../support/rdb-file.js';
import { seeded } from '../../support/seeded.js';
import { until } from '../../support/wait.js';
import { WaitingRig } from '../../support/waiting-rig.js';

const ROUNDS = 60;
const MARK = 'f'.repeat(40);

let dir: string;
let rig: WaitingRig;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'respd-rubbish-'));
});

afterEach(async () => {
  await rig.close();
  rmSync(dir, { recursive: true, force: true });
});

/** Everything that a master sends, from the handshake to a few commands. */
function conversation(isAsked: boolean): Buffer {
  const keyspace = new Keyspace({ databases: 16, random: () => 0.5 });
  for (let i = 0; i < 20; i++) {
    const name = Buffer.from(`key:${i}`);
    keyspace.databases[i % 3]!.addString(name, 0, name.length, 0, name, 0, name.length);
  }
  return Buffer.concat([
    Buffer.from(
      `+PONG\r\n${'+OK\r\n'.repeat(isAsked ? 4 : 3)}+FULLRESYNC ${'a'.repeat(40)} 7\r\n$EOF:${MARK}\r\n`,
    ),
    writeRdb(keyspace, { compresses: false }),
    Buffer.from(`${MARK}*1\r\n$4\r\nping\r\n*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n`),
  ]);
}

test.each(['disabled', 'swapdb', 'on-empty-db'] as const)(
  'a replica recovers from corrupt and truncated syncs with repl-diskless-load %s',
  async (way) => {
    const random = seeded(20_261_221);
    const master = new FakeMaster();
    rig = new WaitingRig({ dir, save: [], 'repl-diskless-load': way }, { dial: master.dial });
    rig.server.begin();
    const client = rig.connect();
    await rig.ask(client, 'REPLICAOF master 6379');
    const right = () => conversation(rig.server.replication.guard.question() !== undefined);
    for (let round = 0; round < ROUNDS; round++) {
      const { length } = master.connections;
      await master.accept();
      const bytes = right();
      for (let i = random(3); i > 0; i--) {
        bytes[random(bytes.length)] = random(256);
      }
      const cut = random(bytes.length + 1);
      await master.say(bytes.subarray(0, cut), bytes.subarray(cut, cut + 100));
      master.hangUp();
      // Wait for the next attempt, however long the backoff has become.
      await until(() => master.connections.length > length, { step: () => rig.advance(1000) });
      expect(await rig.ask(client, 'PING')).toBe('+PONG');
    }
    await master.accept();
    await master.say(right());
    await until(() => rig.server.replication.master?.state === 'connected');
    expect(await rig.ask(client, 'GET a', 'DBSIZE')).toBe('$1 1 :8');
    expect(readdirSync(dir).filter((name) => name.startsWith('temp-'))).toEqual([]);
  },
);
