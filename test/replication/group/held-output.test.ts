/** What the master of a synchronous group holds back until another member has acknowledged it. */
import { expect, test, vi } from 'vitest';
import { isDataCommand } from '../../../src/replication/group/data-commands.js';
import { group, servers } from './rig.js';

const LIBRARY = `"#!lua name=l\\nredis.register_function('f', function() return redis.call('INCR', 'n') end)"`;
/** It takes several time slices. */
const SLOW = `EVAL "redis.call('SET', 'a', 1) redis.call('PUBLISH', 'c', 'm') for i = 1, 20000 do redis.call('INCR', 'n') end return 7" 0`;
const MESSAGE = '["message" "c" "m"]';
const INVALIDATION = '>["invalidate" ["k"]]';

/** A script looks at the clock by real time, so on a loaded machine it would take any number of slices. */
const MAX_SLICES = 100;

/** Makes a script's slices short, and lets each take simulated time. */
async function pair() {
  const rig = await group(2);
  const { host, server } = rig.master;
  let slices = 0;
  vi.spyOn(server.scripting.calls, 'shouldYield').mockImplementation(() => {
    if (++slices > MAX_SLICES) return false;
    host.world.spentUs += 500;
    return true;
  });
  return rig;
}

test.each<[string, string[], unknown[]]>([
  ['a write', ['SET a 1'], ['+OK']],
  ['a write that changes nothing', ['SETNX k w'], [':0']],
  ['a read', ['GET k'], ['"v"']],
  ['an error', ['LPUSH k x'], [expect.stringMatching(/^-WRONGTYPE/)]],
  ['a pipeline', ['INCR n', 'PING', 'GET n', 'ECHO e'], [':1', '+PONG', '"1"', '"e"']],
  ['a script without commands', ['EVAL "return 1" 0'], [':1']],
  ['a script that reads', [`EVAL_RO "return redis.call('GET', 'k')" 0`], ['"v"']],
  ['a function', [`FUNCTION LOAD ${LIBRARY}`, 'FCALL f 0'], ['"l"', ':1']],
  ['a blocking command that times out', ['BLPOP q 0.01'], ['null-array']],
  ['a write and QUIT', ['SET a 1', 'QUIT'], ['+OK', '+OK']],
  ['a write and RESET', ['SET a 1', 'RESET'], ['+OK', '+RESET']],
  ['a write and WAIT', ['SET a 1', 'WAIT 0 0'], ['+OK', ':0']],
  ['a read and SUBSCRIBE', ['GET k', 'SUBSCRIBE c'], ['"v"', '["subscribe" "c" :1]']],
  ['a read and MONITOR', ['GET k', 'MONITOR'], ['"v"', '+OK']],
])('the replies to %s wait for the acknowledgment', async (_, lines, replies) => {
  const { master, pass, release, withhold } = await pair();
  withhold();
  const client = master.connect().send(...lines);
  await pass(0.3);
  expect(client.replies).toEqual([]);
  release();
  await pass(0.05);
  expect(client.replies).toEqual(replies);
  expect(client.isClosed).toBe(lines.includes('QUIT'));
});

test.each<[string, string[], string[], string]>([
  ['EXEC with a write', ['MULTI', 'INCR n'], ['EXEC'], '[:1]'],
  ['EXEC with a read', ['MULTI', 'GET k'], ['EXEC'], '["v"]'],
  ['EXEC with a script of several slices', ['MULTI', SLOW, 'GET a'], ['EXEC'], '[:7 "1"]'],
  ['an EXEC that WATCH aborts', ['WATCH k', 'DEL k', 'MULTI', 'GET k'], ['EXEC'], 'null-array'],
])('the reply to %s waits', async (_, before, lines, reply) => {
  const { master, pass, release, withhold } = await pair();
  const client = await master.prepared(...before);
  withhold();
  client.send(...lines);
  await pass(0.3);
  expect(client.replies).toEqual([]);
  release();
  await pass(0.05);
  expect(client.replies).toEqual([reply]);
});

test.each<[string, string[], string, string]>([
  ['BLPOP', ['BLPOP q 0'], 'RPUSH q x', '["q" "x"]'],
  ['XREAD', ['XREAD BLOCK 0 STREAMS s $'], 'XADD s 1-1 f v', '[["s" [["1-1" ["f" "v"]]]]]'],
  ['a message', ['SUBSCRIBE c'], 'PUBLISH c m', MESSAGE],
  ['a shard message', ['SSUBSCRIBE c'], 'SPUBLISH c m', '["smessage" "c" "m"]'],
  ['the message of a suspended script', ['SUBSCRIBE c'], SLOW, MESSAGE],
  [
    'a keyspace notification',
    ['CONFIG SET notify-keyspace-events KA', 'SUBSCRIBE __keyspace@0__:k'],
    'DEL k',
    '["message" "__keyspace@0__:k" "del"]',
  ],
  ['an invalidation', ['HELLO 3', 'CLIENT TRACKING ON', 'GET k'], 'SET k w', INVALIDATION],
  ['a broadcast invalidation', ['HELLO 3', 'CLIENT TRACKING ON BCAST'], 'SET k w', INVALIDATION],
  [
    'the invalidation of a flush',
    ['HELLO 3', 'CLIENT TRACKING ON'],
    'FLUSHALL',
    '>["invalidate" null]',
  ],
])(
  "%s shows another client's write only after the acknowledgment",
  async (_, lines, write, shown) => {
    const { master, pass, release, withhold } = await pair();
    const observer = master.connect().send(...lines);
    await pass(0.05);
    observer.replies.length = 0;
    withhold();
    master.connect().send(write);
    await pass(0.3);
    expect(observer.replies).toEqual([]);
    release();
    await pass(0.05);
    expect(observer.replies).toEqual([shown]);
  },
);

test('an acknowledgment that arrives while a script is suspended releases nothing of it', async () => {
  const { master, pass, release, until, withhold } = await pair();
  const subscriber = await master.prepared('SUBSCRIBE c');
  withhold();
  const earlier = master.connect().send('INCR e');
  await pass(0.01);
  const runner = master.connect().send(SLOW);
  await until(() => master.server.scripting.isSuspended);
  release();
  await until(() => earlier.replies.length > 0);
  expect(master.server.scripting.isSuspended).toBe(true);
  withhold();
  await pass(0.3);
  expect([runner.replies, subscriber.replies]).toEqual([[], []]);
  release();
  await pass(0.05);
  expect([runner.replies, subscriber.replies]).toEqual([[':7'], [MESSAGE]]);
});

test('a steady writer gets its earlier replies while later ones wait', async () => {
  const { master, network, pass, release, second, withhold } = await pair();
  const writer = master.connect();
  const stream = network.path(master.host, second.host);
  withhold();
  for (let i = 0; i < 4; i++) {
    stream.isCut = i >= 2;
    writer.send('INCR n');
    await pass(0.01);
  }
  release();
  await pass(0.1);
  expect(writer.replies).toEqual([':1', ':2']);
  stream.heal();
  await pass(0.1);
  expect(writer.replies).toEqual([':1', ':2', ':3', ':4']);
});

test('PING, INFO, MONITOR and a transaction without data commands do not wait', async () => {
  const { master, pass, withhold } = await pair();
  const monitor = await master.prepared('MONITOR');
  withhold();
  const writer = master.connect().send('SET a 1');
  await pass(0.01);
  expect(monitor.replies).toEqual([expect.stringContaining('"SET" "a" "1"')]);
  expect(await master.ask('PING')).toBe('+PONG');
  expect(await master.ask('INFO replication')).toContain('group_held_bytes:5\\r');
  expect(await master.ask('MULTI', 'PING', 'EXEC')).toBe('[+PONG]');
  expect(writer.replies).toEqual([]);
});

test('the end of a term closes the clients with held output, and no others', async () => {
  const { master, pass, release, second, withhold } = await pair();
  const [idle, subscriber] = [await master.prepared('GET k'), await master.prepared('SUBSCRIBE c')];
  withhold();
  const writer = master.connect().send('SET a 1', 'PUBLISH c m');
  await pass(0.01);
  await master.ask(`REPLICAOF ${second.host.address} 6379`);
  release();
  await pass(0.1);
  expect([writer, subscriber, idle].map(({ isClosed }) => isClosed)).toEqual([true, true, false]);
  expect([writer.replies, subscriber.replies]).toEqual([[], []]);
  expect(master.output).toContain('Closing 2 clients whose output was not confirmed in that term.');
});

/** A command may be listed here only if it neither shows nor changes keys, or if the design excepts it. */
const OTHER_COMMANDS = `
  acl asking auth backup bgrewriteaof bgsave client command commandlog config debug discard echo exec
  failover ft.config hello hotkeys info lastsave latency module monitor multi pfselftest ping psubscribe
  psync publish pubsub punsubscribe quit readonly readwrite replconf replicaof reset role save script
  select shutdown slaveof slowlog spublish ssubscribe subscribe sunsubscribe sync time unsubscribe unwatch
  wait waitaof watch
  bless|get bless|scan
  function|dump function|kill function|list function|stats
  himport|discard himport|discardall himport|prepare
  memory|doctor memory|malloc-stats memory|purge memory|stats`;

test('every command is a data command, or is listed as another', async () => {
  const { master } = await servers(['']);
  // A member is never in cluster mode.
  const commands = master.server.commands.all.filter(({ fullName }) => fullName !== 'cluster');
  const others = commands.flatMap((command) => {
    const subcommands = [...command.ownSubcommands()];
    if (!subcommands.some(isDataCommand)) return isDataCommand(command) ? [] : [command];
    return subcommands.filter((each) => !isDataCommand(each) && !each.fullName.endsWith('|help'));
  });
  expect(others.map(({ fullName }) => fullName).sort()).toEqual(
    OTHER_COMMANDS.match(/\S+/g)!.sort(),
  );
});
