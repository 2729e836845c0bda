/** What clients of a replica may do, and how a role change affects the replication ID. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { FakeMaster, ID, START } from '../../support/fake-master.js';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

const READ_ONLY = "-READONLY You can't write against a read only replica.";
const ABORTED = '-EXECABORT Transaction discarded because of';

let rig: WaitingRig;
let client: RigClient;
beforeEach(() => {
  rig = new WaitingRig();
  client = rig.connect();
});
afterEach(() => rig.close());

function ask(...requests: string[]): Promise<string> {
  return rig.ask(client, ...requests);
}

/** A replica that is in sync with a master that has set `a`. */
async function follow(): Promise<FakeMaster> {
  rig.server.replication.role.follow();
  const master = FakeMaster.begin(rig);
  master.send('SET a 1');
  await rig.settle();
  return master;
}

test('a replica refuses writes with -READONLY, unless replica-read-only is off', async () => {
  const master = await follow();
  expect(await ask('GET a', 'SET a 2', 'PUBLISH c m', 'PING')).toBe(`$1 1 ${READ_ONLY} :0 +PONG`);
  expect(await ask('FUNCTION FLUSH', 'XGROUP CREATE s g $ MKSTREAM')).toBe(
    `${READ_ONLY} ${READ_ONLY}`,
  );
  master.send('SET a 3');
  expect(await ask('GET a', 'CONFIG SET replica-read-only no', 'SET a 2')).toBe('$1 3 +OK +OK');
  expect(await ask('CONFIG SET replica-read-only yes', 'SET a 2')).toBe(`+OK ${READ_ONLY}`);
});

test('a script on a read-only replica may read but not write', async () => {
  await follow();
  expect(await ask(`EVAL "return redis.call('GET', 'a')" 0`)).toBe('$1 1');
  expect(await ask(`EVAL "return redis.call('SET', 'a', 2)" 0`)).toMatch(
    /^-READONLY You can't write/,
  );
  expect(await ask(`EVAL_RO "#!lua\\nreturn 1" 0`)).toBe(READ_ONLY);
  expect(await ask(`EVAL "#!lua flags=no-writes\\nreturn 1" 0`)).toBe(':1');
});

test('EXEC is refused if the server has become a replica since the commands were queued', async () => {
  expect(await ask('SET a 1', 'MULTI', 'INCR a', 'GET a')).toBe('+OK +OK +QUEUED +QUEUED');
  await follow();
  expect(await ask('EXEC', 'GET a')).toBe(`${ABORTED}: ${READ_ONLY.slice(1)} $1 1`);
});

test('with replica-serve-stale-data no, most commands get -MASTERDOWN while the link is down', async () => {
  await ask('CONFIG SET replica-serve-stale-data no', 'SET a 1');
  expect(await ask('MULTI', 'GET a')).toBe('+OK +QUEUED');
  rig.server.replication.role.follow();
  const down = "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
  expect(await ask('EXEC', 'GET a', 'PING', 'ECHO x')).toBe(
    `${ABORTED}: ${down} -${down} -${down} $1 x`,
  );
  expect(await ask(`EVAL "return redis.call('GET', 'a')" 0`)).toBe(`-${down}`);
  const script = '#!lua flags=allow-stale,no-writes\\nreturn redis.call';
  expect(await ask(`EVAL "${script}('ECHO', 'x')" 0`)).toBe('$1 x');
  expect(await ask(`EVAL "${script}('GET', 'a')" 0`)).toMatch(
    /not execute the command on a stale replica/,
  );
  const master = await follow();
  expect(await ask('GET a')).toBe('$1 1');
  master.hangUp();
  await rig.settle();
  expect(await ask('GET a', 'CONFIG SET replica-serve-stale-data yes', 'GET a')).toBe(
    `-${down} +OK $1 1`,
  );
});

test('an empty replica replies -LOADING until its first sync', async () => {
  rig.server.replication.role.follow();
  expect(await ask('PING', 'GET a')).toMatch(/^\+PONG -LOADING This replica has no data yet/);
  expect(await ask(`EVAL "return redis.call('GET', 'a')" 0`)).toMatch(/^-LOADING/);
  const master = FakeMaster.begin(rig);
  expect(await ask('GET a')).toBe('$-1');
  master.hangUp();
  await rig.settle();
  expect(await ask('GET a')).toBe('$-1');
  rig.server.replication.role.lead();
  expect(await ask('SET a 1')).toBe('+OK');
});

test('a replica replies -LOADING again once it has lost both its data and its replication offset', async () => {
  const master = await follow();
  master.hangUp();
  await rig.settle();
  expect(await ask('GET a')).toBe('$1 1');
  rig.server.replication.applier.forgetPosition();
  expect(await ask('GET a')).toBe('$1 1');
  for (const db of rig.server.keyspace.databases) db.clear();
  expect(await ask('GET a')).toMatch(/^-LOADING This replica has no data yet/);
});

test('a replica serves its own data until the first sync', async () => {
  await ask('SET b 1');
  rig.server.replication.role.follow();
  expect(await ask('GET b', 'GET a')).toBe('$1 1 $-1');
});

test('becoming a replica unblocks blocked clients with an error and disconnects them', async () => {
  const waiting = rig.connect();
  waiting.send('BLPOP l 0');
  await rig.settle();
  rig.server.replication.role.follow();
  await rig.settle();
  expect(waiting.taken()).toMatch(/^-UNBLOCKED force unblock/);
  expect(waiting.isEnded).toBe(true);
  expect(rig.info('commandstats', 'cmdstat_blpop')).toMatch(/failed_calls=1$/);
});

test('promotion creates a new replication ID, and the old one is valid up to the current offset', async () => {
  const master = await follow();
  const { applier, history, role } = rig.server.replication;
  role.lead();
  expect([history.id2, history.end2]).toEqual([ID, START + master.sent + 1]);
  expect(history.id).not.toBe(ID);
  expect(applier.position).toBeUndefined();
  expect(await ask('INCR a')).toBe(':2');
});

test('a demoted master asks for a partial resync from its own replication ID and offset', async () => {
  await ask('SET a 1');
  const { applier, history, role } = rig.server.replication;
  role.follow();
  expect(applier.position).toMatchObject({ id: history.id, offset: history.offset });
});
