/** Replicas as the master sees them: REPLCONF, partial resync, WAIT and the replication cron. */
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { History } from '../../../src/replication/history.js';
import { whyFullSync } from '../../../src/replication/master/resync.js';
import { Backlog } from '../../../src/replication/stream/backlog.js';
import { ReplicationStream } from '../../../src/replication/stream/stream.js';
import { silentLog } from '../../../src/server/log/silent-log.js';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

let rig: WaitingRig;
let client: RigClient;

beforeEach(() => {
  rig = new WaitingRig({ save: [], 'enable-debug-command': 'yes' });
  client = rig.connect();
});

afterEach(() => rig.close());

function info(field: string): string | undefined {
  return rig.info('replication', field);
}

/** Attaches a replica that is fully caught up. */
async function attach(options = 'capa psync2 listening-port 7001'): Promise<RigClient> {
  const { history, stream } = rig.server.replication;
  stream.open();
  const replica = rig.connect();
  expect(await rig.ask(replica, `REPLCONF ${options}`)).toBe('+OK');
  const answer = await rig.ask(replica, `PSYNC ${history.id} ${history.offset + 1}`);
  expect(answer).toMatch(/^\+CONTINUE( [0-9a-f]{40})?$/);
  return replica;
}

describe('REPLCONF', () => {
  test("records a replica's options, and ignores unknown capabilities", async () => {
    const answers = await rig.ask(
      client,
      'REPLCONF listening-port 1 ip-address here capa eof capa dual-channel version 8.0.1',
      'REPLCONF rdb-only 1 rdb-filter-only functions set-cluster-node-id abc',
      'REPLCONF',
    );
    expect(answers).toBe('+OK +OK +OK');
    const [one] = [...rig.server.clients.all()];
    expect(rig.server.replication.replicas.optionsOf(one!)).toEqual({
      port: 1,
      address: 'here',
      capabilities: { eof: true, psync2: false, respd: false },
      version: '8.0.1',
      nodeId: 'abc',
      rdbOnly: true,
      filter: 'functions',
    });
  });

  test.each([
    ['REPLCONF capa', '-ERR syntax error'],
    ['REPLCONF no-option 1', '-ERR Unrecognized REPLCONF option: no-option'],
    ['REPLCONF listening-port x', '-ERR value is not an integer or out of range'],
    ['REPLCONF rdb-filter-only keys', '-ERR Unsupported rdb-filter-only option: keys'],
    ['PSYNC ? x', '-ERR value is not an integer or out of range'],
    ['REPLCONF ack 12', ''],
  ])('answers %s with "%s"', async (request, answer) => {
    expect(await rig.ask(client, request)).toBe(answer);
    expect(info('connected_slaves')).toBe('0');
  });
});

describe('a replica that sends PSYNC', () => {
  test('counts for neither WAIT nor min-replicas-to-write until its full sync is over', async () => {
    const replica = rig.connect();
    await rig.ask(replica, 'REPLCONF capa eof');
    await rig.ask(replica, 'PSYNC ? -1', 'REPLCONF ACK 1000');
    expect(info('slave0')).toContain('state=wait_bgsave');
    expect(await rig.ask(client, 'WAIT 0 0')).toBe(':0');
    await rig.ask(client, 'CONFIG SET min-replicas-to-write 1');
    expect(await rig.ask(client, 'SET k v')).toMatch(/^-NOREPLICAS/);
  });

  test('starts a new history if there was no backlog to record earlier writes', async () => {
    const id = info('master_replid');
    await rig.ask(client, 'SET k v', 'REPLCONF capa eof');
    await rig.ask(client, 'PSYNC ? -1');
    expect(info('master_replid')).not.toBe(id);
  });

  test('gets the missed writes from the backlog, and then new ones', async () => {
    const { history, stream } = rig.server.replication;
    stream.open();
    await rig.ask(client, 'SET a 1');
    const from = history.offset + 1;
    await rig.ask(client, 'SET b 2');
    const replica = rig.connect();
    await rig.ask(replica, 'REPLCONF capa psync2 listening-port 7001');
    const answer = await rig.ask(replica, `PSYNC ${history.id.toUpperCase()} ${from}`);
    expect(answer).toBe(`+CONTINUE ${history.id} *3 $3 SET $1 b $1 2`);
    await rig.ask(client, 'SET c 3');
    expect(replica.taken()).toBe('*3 $3 SET $1 c $1 3');
    expect(info('slave0')).toBe('ip=stream,port=7001,state=online,offset=0,lag=0');
    await rig.ask(replica, `REPLCONF ACK ${history.offset}`);
    await rig.advance(3000);
    expect(info('slave0')).toBe(`ip=stream,port=7001,state=online,offset=${history.offset},lag=3`);
    expect(rig.info('stats', 'sync_partial_ok')).toBe('1');
  });

  test('makes progress while it accepts the stream, and not by its ACKs alone', async () => {
    const connection = await attach();
    const [replica] = rig.server.replication.replicas.all();
    await rig.ask(client, 'SET a 1');
    await rig.advance(2000);
    expect(replica.makesProgress).toBe(true);
    await rig.ask(connection, 'REPLCONF ACK 1');
    await rig.advance(1);
    expect(replica.makesProgress).toBe(false);
  });

  test('makes progress before its first ACK only while it sends newlines', async () => {
    const connection = await attach();
    const [replica] = rig.server.replication.replicas.all();
    await rig.advance(2001);
    expect(replica.makesProgress).toBe(false);
    await rig.ask(connection, '');
    expect(replica.makesProgress).toBe(true);
  });

  test('is disconnected if it sends a command that has a reply', async () => {
    const replica = await attach('listening-port 1');
    await rig.ask(replica, 'PSYNC ? -1');
    expect(replica.isEnded).toBe(false);
    expect(await rig.ask(replica, 'PING')).toBe('');
    expect(replica.isEnded).toBe(true);
    expect(info('connected_slaves')).toBe('0');
  });

  test.each([
    [['SET a 1']],
    [['MULTI', 'SET a 1', 'EXEC']],
    [["EVAL \"redis.call('SET','a',1)\" 0"]],
  ])('cannot write once it is online: %j', async (requests) => {
    const replica = await attach();
    await rig.ask(replica, ...requests);
    expect(replica.isEnded).toBe(true);
    expect(await rig.ask(client, 'EXISTS a')).toBe(':0');
  });

  test('has a bad offset or a keyspace command logged as a warning', async () => {
    const warnings: string[] = [];
    const log = { ...silentLog, warning: (text: string) => void warnings.push(text) };
    const other = new WaitingRig({ save: [] }, { log });
    const replica = other.connect();
    await other.ask(replica, 'PSYNC id soon');
    await other.ask(replica, 'PSYNC ? -1');
    await other.ask(replica, 'GET a');
    other.close();
    // The worker that saved for it is killed, and may have ended by now.
    expect(warnings.filter((line) => !line.startsWith('Background saving terminated'))).toEqual([
      expect.stringMatching(/^Replica \S+ asks for synchronization but with a wrong offset$/),
      "== CRITICAL == This master is sending an error to its replica: 'ERR Replica can't interact with the " +
        "keyspace' after processing the command 'get'",
      expect.stringContaining("Replica generated a reply to command 'get', disconnecting it: "),
    ]);
  });

  test('delays a shutdown only if it is missing writes', async () => {
    await rig.ask(client, 'PSYNC ? -1');
    const { lastAcks } = rig.server.replication;
    expect(lastAcks.areInSync).toBe(true);
    await rig.ask(rig.connect(), 'SET a 1');
    expect(lastAcks.areInSync).toBe(false);
  });

  test('is refused while it has pending output', async () => {
    const { history, stream } = rig.server.replication;
    stream.open();
    expect(await rig.ask(client, 'PING', `PSYNC ${history.id} 1`)).toBe(
      '+PONG -ERR SYNC and PSYNC are invalid with pending output',
    );
  });

  test('has the client type replica', async () => {
    const replica = await attach();
    expect(await rig.ask(client, 'CLIENT LIST TYPE replica')).toContain('flags=S');
    expect(await rig.ask(client, 'CLIENT KILL TYPE slave')).toBe(':1');
    expect(replica.isEnded).toBe(true);
  });
});

test('a partial resync is accepted only for a shared replication ID and an offset in the backlog', async () => {
  const bytes = Buffer.alloc(20_000);
  const ids = ['a', 'b', 'c'].map((letter) => letter.repeat(40));
  await fc.assert(
    fc.property(
      fc.nat(100_000),
      fc.array(fc.nat(bytes.length), { maxLength: 8 }),
      fc.nat(8),
      fc.constantFrom('?', ...ids),
      fc.nat(300_000),
      (start, writes, promotedAt, id, asked) => {
        const history = new History(() => ids[1]!);
        history.adopt(ids[0]!, start);
        const backlog = new Backlog(16 * 1024);
        const stream = new ReplicationStream({
          history,
          backlog,
          propagation: { sequence: 0, feed() {} },
        });
        stream.open();
        // The last offset that was written under the old replication ID.
        let sharedEnd = start;
        for (const [i, size] of writes.entries()) {
          if (i === promotedAt) history.shift();
          stream.raw(bytes, 0, size);
          if (i < promotedAt) sharedEnd = history.offset;
        }
        const isPromoted = promotedAt < writes.length;
        const knownUpTo = id === history.id ? history.offset : id === ids[0] ? sharedEnd : -1;
        const isRight =
          (isPromoted || id !== ids[1]) &&
          asked <= knownUpTo + 1 &&
          asked >= backlog.firstOffset &&
          knownUpTo >= 0;
        expect(whyFullSync(stream, id, asked) === undefined).toBe(isRight);
      },
    ),
    { seed: 3, numRuns: 500 },
  );
});

describe('a client blocked in WAIT or WAITAOF', () => {
  const GETACK = '*3 $8 REPLCONF $6 GETACK $1 *';

  test('is unblocked once replicas acknowledge its own last write, regardless of later writes', async () => {
    const replica = await attach();
    await rig.ask(client, 'SET a 1');
    const { offset } = rig.server.replication.history;
    await rig.ask(rig.connect(), 'SET b 2');
    replica.taken();
    expect(await rig.ask(client, 'WAIT 1 0')).toBe('');
    expect(replica.taken()).toBe(GETACK);
    await rig.ask(replica, `REPLCONF ACK ${offset - 1}`);
    expect(client.taken()).toBe('');
    await rig.ask(replica, `REPLCONF ACK ${offset} FACK ${offset - 1}`);
    expect(client.taken()).toBe(':1');
    expect(await rig.ask(client, 'WAITAOF 0 1 0')).toBe('');
    await rig.ask(replica, `REPLCONF ACK ${offset} FACK ${offset}`);
    expect(client.taken()).toBe('*2 :0 :1');
  });

  test("gets its answer and its pipeline's next reply in one write", async () => {
    const replica = await attach();
    const writes = () => Number(rig.info('stats', 'total_writes_processed'));
    expect(await rig.ask(client, 'SET a 1', 'WAIT 1 0', 'GET a')).toBe('+OK');
    const before = writes();
    await rig.ask(replica, `REPLCONF ACK ${rig.server.replication.history.offset}`);
    expect([client.taken(), writes() - before]).toEqual([':1 $1 1', 1]);
  });

  test('gets the number of acknowledging replicas when it times out', async () => {
    const replica = await attach();
    await rig.ask(client, 'SET a 1');
    await rig.ask(replica, `REPLCONF ACK ${rig.server.replication.history.offset}`);
    await rig.ask(client, 'WAIT 2 500');
    await rig.advance(501);
    expect(client.taken()).toBe(':1');
  });
});

describe('the replication cron', () => {
  const PING = '*1 $4 ping';

  beforeEach(() => rig.server.begin());

  test('pings replicas, and disconnects one that is silent for repl-timeout', async () => {
    await rig.ask(client, 'CONFIG SET repl-ping-replica-period 2 repl-timeout 5');
    const replica = await attach();
    await rig.advance(1000);
    await rig.advance(1000);
    expect(replica.taken()).toBe(PING);
    for (let second = 0; second < 9; second++) {
      replica.send('');
      await rig.advance(1000);
    }
    expect(replica.isEnded).toBe(false);
    for (let second = 0; second < 7; second++) await rig.advance(1000);
    expect(replica.isEnded).toBe(true);
  });

  test('refuses writes once too few replicas are within min-replicas-max-lag', async () => {
    await rig.ask(client, 'CONFIG SET min-replicas-to-write 1 min-replicas-max-lag 2');
    expect(await rig.ask(client, 'SET k v')).toMatch(/^-NOREPLICAS /);
    await attach();
    expect(await rig.ask(client, 'SET k v')).toBe('+OK');
    expect(info('min_slaves_good_slaves')).toBe('1');
    for (let second = 0; second < 4; second++) await rig.advance(1000);
    expect(await rig.ask(client, 'SET k v')).toMatch(/^-NOREPLICAS /);
  });

  test('frees the backlog after repl-backlog-ttl without replicas', async () => {
    await rig.ask(client, 'CONFIG SET repl-backlog-ttl 3');
    const replica = await attach();
    const before = info('master_replid');
    replica.hangUp();
    await rig.settle();
    await rig.advance(2000);
    expect(info('repl_backlog_active')).toBe('1');
    await rig.advance(1000);
    await rig.advance(1000);
    expect(info('repl_backlog_active')).toBe('0');
    expect(info('master_replid')).not.toBe(before);
  });
});

test('DEBUG REPLICATE sends a command only to replicas, and DEBUG CHANGE-REPL-ID changes the replication ID', async () => {
  const replica = await attach();
  expect(await rig.ask(client, 'DEBUG REPLICATE set k v')).toBe('+OK');
  expect(replica.taken()).toBe('*3 $3 set $1 k $1 v');
  expect(await rig.ask(client, 'EXISTS k')).toBe(':0');
  const before = info('master_replid');
  await rig.ask(client, 'DEBUG CHANGE-REPL-ID');
  expect(info('master_replid')).not.toBe(before);
});

test('a replica adds nothing to the stream that it relays', async () => {
  const replica = await attach();
  rig.server.replication.stream.setRelay(true);
  const before = info('master_repl_offset');
  rig.server.replication.replicas.askForAcks();
  await rig.ask(client, 'DEBUG REPLICATE set k v');
  expect(replica.taken()).toBe('');
  expect(info('master_repl_offset')).toBe(before);
});
