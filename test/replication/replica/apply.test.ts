/**
 * A replica applies its master's replication stream, which the test writes over an in-memory
 * connection.
 */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { encodeRequest } from '../../../src/resp/encode-request.js';
import { ServerGate } from '../../../src/server/execution/gate.js';
import { FakeMaster, ID, START } from '../../support/fake-master.js';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

let rig: WaitingRig;
let client: RigClient;
let master: FakeMaster;
/** Why the link was lost. */
let why: string;

beforeEach(async () => {
  rig = new WaitingRig();
  client = rig.connect();
  rig.server.replication.stream.setRelay(true);
  rig.server.replication.stream.open();
  master = FakeMaster.begin(rig);
  why = '';
  rig.server.replication.applier.onLost = (text) => {
    why = text;
  };
  await rig.settle();
});
afterEach(() => rig.close());

async function send(...requests: string[]): Promise<void> {
  master.send(...requests);
  await rig.settle();
}

function offset(): number {
  return rig.server.replication.history.offset;
}

test("the master's commands are applied in their database, and every byte advances the offset", async () => {
  await send('SELECT 3', 'SET a 1', 'INCR a', 'PING', 'SELECT 0', 'SET a x');
  expect(await rig.ask(client, 'GET a', 'SELECT 3', 'GET a')).toBe('$1 x +OK $1 2');
  expect(offset()).toBe(START + master.sent);
});

test('the replication stream has the same effect wherever it is split', async () => {
  const stream = Buffer.concat([
    encodeRequest('RPUSH', 'l', 'a', 'b'),
    encodeRequest('MULTI'),
    encodeRequest('INCR', 'n'),
    encodeRequest('LPOP', 'l'),
    encodeRequest('EXEC'),
    encodeRequest('INCR', 'n'),
  ]);
  for (let at = 1; at < stream.length; at++) {
    master.write(stream.subarray(0, at));
    await rig.settle();
    master.write(stream.subarray(at));
    await rig.settle();
  }
  const rounds = stream.length - 1;
  expect(offset()).toBe(START + master.sent);
  expect(await rig.ask(client, 'GET n', 'LLEN l')).toContain(`${rounds * 2} :${rounds}`);
});

test('a transaction becomes visible, and advances the offset, only at EXEC', async () => {
  await send('SET a 1', 'MULTI', 'SET a 2');
  const whole = START + encodeRequest('SET', 'a', '1').length;
  expect(await rig.ask(client, 'GET a')).toBe('$1 1');
  expect(offset()).toBe(whole);
  await send('SET b 2');
  expect(await rig.ask(client, 'GET a', 'GET b')).toBe('$1 1 $-1');
  await send('EXEC');
  expect(await rig.ask(client, 'GET a', 'GET b')).toBe('$1 2 $1 2');
  expect(offset()).toBe(START + master.sent);
});

test('a transaction may be longer than a batch', async () => {
  const sets = Array.from({ length: 700 }, (_, i) => `SET k${i} ${i}`);
  await send('MULTI', ...sets, 'EXEC', 'SET last 1');
  expect(await rig.ask(client, 'DBSIZE')).toBe(':701');
  expect(offset()).toBe(START + master.sent);
});

test('when the link breaks, an incomplete transaction is dropped and the offset stays before it', async () => {
  await send('SET a 1');
  const place = START + master.sent;
  await send('MULTI', 'SET a 2');
  master.write(Buffer.from('*3\r\n$3\r\nSE'));
  master.hangUp();
  await rig.settle();
  expect(why).not.toBe('');
  expect(rig.server.replication.applier.position).toEqual({ id: ID, offset: place, db: 0 });
  master = FakeMaster.resume(rig);
  await send('SET b 1');
  expect(await rig.ask(client, 'GET a', 'GET b')).toBe('$1 1 $1 1');
});

test('the selected database survives a partial resync', async () => {
  await send('SELECT 5', 'SET a 1');
  master.hangUp();
  await rig.settle();
  master = FakeMaster.resume(rig);
  await send('SET b 1');
  expect(await rig.ask(client, 'SELECT 5', 'DBSIZE')).toBe('+OK :2');
});

test('a partial resync with a new replication ID keeps the old one as the secondary ID', async () => {
  await send('SET a 1');
  const { history } = rig.server.replication;
  master.hangUp();
  await rig.settle();
  const end = offset() + 1;
  master = FakeMaster.resume(rig, 'b'.repeat(40));
  expect([history.id, history.id2, history.end2]).toEqual(['b'.repeat(40), ID, end]);
});

test.each([
  ['an inline command', 'SET a 1\r\n'],
  ['no command', '*1\r\n+PING\r\n'],
  ['no command in a transaction', '*1\r\n$5\r\nMULTI\r\n*1\r\n$3\r\nSET\r\n*1\r\n!PING\r\n'],
])('%s in the stream drops the link and discards the replication offset', async (_name, bytes) => {
  master.write(Buffer.from(bytes));
  await rig.settle();
  expect(why).not.toBe('');
  expect(rig.server.replication.applier.position).toBeUndefined();
  expect(await rig.ask(client, 'DBSIZE')).toBe(':0');
});

test('REPLCONF GETACK is answered with the offset before it, and the periodic ACK includes it', async () => {
  master.acked();
  await send('SET a 1');
  const before = START + master.sent;
  await send('REPLCONF GETACK *');
  expect(master.acked()).toEqual([String(before)]);
  rig.server.replication.applier.acknowledge();
  await rig.settle();
  expect(master.acked()).toEqual([String(START + master.sent)]);
});

test("the master's commands still see keys that have expired", async () => {
  const past = rig.clock.now() - 1000;
  await send(`SET a 1 PXAT ${past}`, 'APPEND a 2', 'SET b 1', `PEXPIREAT b ${past}`, 'INCR b');
  const { databases } = rig.server.keyspace;
  expect(databases[0]!.size).toBe(2);
  await send('PERSIST a', 'PERSIST b');
  expect(await rig.ask(client, 'GET a', 'GET b')).toBe('$2 12 $1 2');
});

test("the master's commands never block, and bypass min-replicas-to-write and ACLs", async () => {
  await rig.ask(client, 'CONFIG SET min-replicas-to-write 3', 'ACL SETUSER default resetkeys');
  await send('BLPOP none 0', 'SET a 1');
  expect(rig.server.keyspace.databases[0]!.size).toBe(1);
});

test('a blocked client is served by a replicated write', async () => {
  const reader = rig.connect();
  reader.send('XREAD BLOCK 0 STREAMS s $');
  await rig.settle();
  await send('XADD s 1-1 a b', 'SET a 1');
  expect(reader.taken()).toContain('1-1');
  expect(offset()).toBe(START + master.sent);
});

test('the stream is buffered but not applied during CLIENT PAUSE', async () => {
  await rig.ask(client, 'CLIENT PAUSE 10000 WRITE');
  await send('SET a 1', 'SET b 1');
  expect(await rig.ask(client, 'DBSIZE')).toBe(':0');
  expect(offset()).toBe(START);
  expect(rig.server.replication.applier.readOffset).toBe(START + master.sent);
  await rig.ask(client, 'CLIENT UNPAUSE');
  expect(await rig.ask(client, 'DBSIZE')).toBe(':2');
  expect(offset()).toBe(START + master.sent);
});

test('a replicated command that fails counts as an unexpected error, and later ones still run', async () => {
  await send('fake-command-1', 'SET a 1', 'LPUSH a 1', 'GET', 'SET b 1');
  expect(await rig.ask(client, 'DBSIZE')).toBe(':2');
  expect(rig.server.stats.unexpectedErrorReplies).toBe(3);
});

test('a stream that resumes in a database out of range writes to no other database', async () => {
  const { applier } = rig.server.replication;
  applier.leave();
  applier.keepPosition(99);
  master = FakeMaster.resume(rig);
  await send('PING');
  expect(applier.position?.db).toBe(99);
  await send('SET a 1');
  expect(await rig.ask(client, 'DBSIZE')).toBe(':0');
  expect(applier.divergence.command).toBe('set');
});

test("the master's commands are counted in commandstats and propagated to the AOF", async () => {
  const seen: string[] = [];
  rig.server.propagation.feed(
    {
      target: 1,
      command: (db, args) => {
        const words = Array.from({ length: args.count }, (_, i) => args.text(i));
        seen.push(`${db} ${words.join(' ')}`);
      },
      multi: () => seen.push('multi'),
      exec: () => seen.push('exec'),
    },
    true,
  );
  await send('SET a 1', 'MULTI', 'SET b 1', 'SET c 1', 'EXEC', 'PING');
  expect(seen).toEqual(['0 SET a 1', 'multi', '0 SET b 1', '0 SET c 1', 'exec']);
  expect(rig.info('commandstats', 'cmdstat_set')).toMatch(/^calls=3,/);
  expect(rig.info('commandstats', 'cmdstat_exec')).toMatch(/^calls=1,/);
});

test('the master appears in CLIENT LIST, and is exempt from the query buffer and bulk length limits', async () => {
  await rig.ask(client, 'CONFIG SET client-query-buffer-limit 1mb proto-max-bulk-len 1mb');
  const value = Buffer.alloc(3 * 1024 * 1024, 'x');
  master.write(encodeRequest('SET', 'a', value));
  for (let i = 0; i < 100 && offset() === START; i++) await rig.settle();
  expect(await rig.ask(client, 'STRLEN a')).toBe(`:${value.length}`);
  expect(await rig.ask(client, 'CLIENT LIST TYPE master')).toMatch(/flags=M .*user=\(superuser\)/);
});

test('on disk errors a replica applies writes but stops advancing its ACK, unless replica-ignore-disk-write-errors is on', async () => {
  const { diskErrors } = rig.server.persistence;
  const { applier } = rig.server.replication;
  await send('SET a 1');
  applier.acknowledge();
  await rig.settle();
  const safe = START + master.sent;
  master.acked();
  diskErrors.refusal = 'MISCONF the disk is full';
  rig.server.gate.set(ServerGate.DiskFailing, true);
  await send('SET a 2');
  applier.acknowledge();
  expect(await rig.ask(client, 'GET a', 'SET b 1')).toBe('$1 2 -MISCONF the disk is full');
  expect(master.acked()).toEqual([String(safe)]);
  await rig.ask(client, 'CONFIG SET replica-ignore-disk-write-errors yes');
  applier.acknowledge();
  await rig.settle();
  expect(master.acked()).toEqual([String(START + master.sent)]);
});

test('a replica ignores maxmemory, unless replica-ignore-maxmemory is off', async () => {
  rig.server.replication.role.follow();
  await rig.ask(client, 'CONFIG SET maxmemory 1');
  await send('SET a 1', 'SET b 1');
  expect(rig.server.keyspace.databases[0]!.size).toBe(2);
  await rig.ask(client, 'CONFIG SET replica-ignore-maxmemory no');
  await send('SET c 1', 'DEL a');
  expect(rig.server.keyspace.databases[0]!.size).toBe(1);
  expect(rig.server.stats.unexpectedErrorReplies).toBe(1);
});

test('a script from a master before Redis 7 runs to the end before the next command', async () => {
  const script = "for i = 1, 3000000 do end redis.call('INCR', 'a')";
  master.write(encodeRequest('EVAL', script, '0'));
  master.write(encodeRequest('EVAL', script, '0'));
  await send('INCR a');
  expect(await rig.ask(client, 'GET a')).toBe('$1 3');
  expect(offset()).toBe(START + master.sent);
});

test('propagation-error-behavior panic-on-replicas crashes the replica on an error', async () => {
  const crash = vi.spyOn(rig.server.debug, 'crash').mockImplementation(() => {});
  await rig.ask(client, 'CONFIG SET propagation-error-behavior panic-on-replicas');
  await send('SET a');
  const message = expect.stringMatching(/an error to its master after .* 'set'$/);
  expect(crash.mock.calls).toEqual([[{ kind: 'panic', message }]]);
});
