/** The bytes of the replication stream, and that `offset` counts them. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { History } from '../../../src/replication/history.js';
import { Backlog } from '../../../src/replication/stream/backlog.js';
import { ReplicationStream } from '../../../src/replication/stream/stream.js';
import { Args } from '../../../src/resp/args.js';
import { PropagateTo } from '../../../src/server/api/propagation.js';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

let rig: WaitingRig;
let client: RigClient;
let stream: ReplicationStream;

beforeEach(() => {
  rig = new WaitingRig({ save: [] });
  client = rig.connect();
  const { propagation } = rig.server;
  const history = new History(() => rig.server.randomHex(20));
  stream = new ReplicationStream({ history, backlog: new Backlog(16 * 1024), propagation });
});

afterEach(() => rig.close());

/** Returns the backlog's commands without RESP framing. */
function words(from = stream.backlog.firstOffset): string {
  const chunks: Buffer[] = [];
  stream.backlog.readFrom(from).writeTo({
    hasRoom: true,
    write(buf, start, end) {
      chunks.push(Buffer.from(buf.subarray(start, end)));
      return end;
    },
  });
  const text = Buffer.concat(chunks).toString('latin1');
  expect(text.length).toBe(stream.history.offset + 1 - from);
  return text.replace(/\*\d+\r\n/g, '|').replace(/\$\d+\r\n([^\r]*)\r\n/g, '$1 ');
}

test('the replication stream holds the writes made while it is open', async () => {
  await rig.ask(client, 'SET before 1');
  expect(stream.history.offset).toBe(0);
  stream.open();
  await rig.ask(client, 'SET k v', 'GET k', 'SELECT 3', 'MULTI', 'INCR n', 'INCR n', 'EXEC');
  expect(words()).toBe('|SELECT 0 |SET k v |MULTI |SELECT 3 |INCR n |INCR n |EXEC ');
  const from = stream.history.offset + 1;
  stream.forgetDatabase();
  await rig.ask(client, `SET long ${'x'.repeat(40_000)}`);
  expect(words(from)).toBe(`|SELECT 3 |SET long ${'x'.repeat(40_000)} `);
  stream.close();
  await rig.ask(client, 'SET after 1');
  expect(stream.backlog.length).toBe(0);
});

test("a relayed stream holds only the master's bytes, and no local writes", async () => {
  stream.setRelay(true);
  stream.open();
  await rig.ask(client, 'SET own 1');
  const ping = Buffer.from('*1\r\n$4\r\nPING\r\n');
  stream.raw(ping, 0, ping.length);
  expect(() => stream.append(ping)).toThrow('appends nothing');
  expect(() => stream.request(Args.from(['PING']))).toThrow('appends nothing');
  expect(words()).toBe('|PING ');
});

test('without a backlog the offset advances by one per command propagated to the AOF', async () => {
  const log = { target: PropagateTo.Aof, command() {}, multi() {}, exec() {} };
  rig.server.propagation.feed(log, true);
  await rig.ask(client, 'SET a 1', 'SET a 2');
  stream.countUnseen();
  expect(stream.history.offset).toBe(2);
  await rig.ask(client, 'SET a 3');
  stream.open();
  expect([stream.history.offset, stream.backlog.endOffset]).toEqual([3, 4]);
  await rig.ask(client, 'SET a 4');
  stream.countUnseen();
  expect(words()).toBe('|SELECT 0 |SET a 4 ');
});
