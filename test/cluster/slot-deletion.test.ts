/** TRIMSLOTS and CLUSTER FLUSHSLOT, and the slot migration commands in Redis's and Valkey's AOF. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { ask, encodeCommand, run, text } from '../support/resp-client.js';
import { Nodes } from './nodes.js';

const opened = new Opened();
/** The slots of the hash tags {b} and {c}. */
const [B, C] = [3300, 7365];
const ID = 'a'.repeat(40);

/** Options for a server that starts with these commands in its AOF. */
function withAof(...commands: (string | string[])[]) {
  const dir = opened.folder();
  const requests = commands.map((one) => (typeof one === 'string' ? one.split(' ') : one));
  writeFileSync(join(dir, 'appendonly.aof'), Buffer.concat(requests.map(encodeCommand)));
  return { dir, appendonly: true };
}

test('CLUSTER FLUSHSLOT empties a slot in all databases, on the replica too', async () => {
  const nodes = new Nodes(opened);
  const options = { 'cluster-databases': 2 };
  const [master] = await nodes.masters(1, () => options);
  const replica = await nodes.replicaOf(master, options);
  await run(master.client, 'SELECT 1', 'SET {b}1 v', 'SELECT 0', 'SET {b}0 v', 'SET {c} v');
  await nodes.until(replica, 'DBSIZE', ':2');
  expect(await master.ask(`CLUSTER FLUSHSLOT ${B} NOW`)).toBe('-ERR syntax error');
  expect(await replica.ask(`CLUSTER FLUSHSLOT ${B}`)).toMatch(/^-READONLY/);
  expect(await master.ask(`CLUSTER FLUSHSLOT ${B} ASYNC`)).toBe('+OK');
  await nodes.until(replica, 'DBSIZE', ':1');
  for (const node of [master, replica]) {
    expect(await node.text('KEYS *')).toBe('{c}');
    expect(await node.text('INFO keyspace')).not.toContain('db1');
  }
  expect(await replica.text('INFO commandstats')).toContain('cmdstat_del:calls=2,');
});

test('TRIMSLOTS from a client deletes only slots that the node does not serve', async () => {
  const [node] = await new Nodes(opened).masters(1, () => ({
    'cluster-require-full-coverage': false,
  }));
  await run(node.client, 'SET {b} v', 'SET {c} v', `CLUSTER DELSLOTS ${B}`);
  expect(await node.ask(`TRIMSLOTS RANGES 2 ${B} ${B} ${C} ${C}`)).toBe(
    `-ERR the slot ${C} is served by this node`,
  );
  expect(await node.ask(`TRIMSLOTS RANGES 2 ${B} ${B}`)).toBe('-ERR invalid number of ranges');
  expect(await node.ask('DBSIZE')).toBe(':2');
  expect(await node.ask(`TRIMSLOTS RANGES 1 ${B} ${B}`)).toBe('+OK');
  expect(await node.text('KEYS *')).toBe('{c}');
});

test.each([`TRIMSLOTS RANGES 1 0 ${B}`, `CLUSTER FLUSHSLOT ${B}`])(
  'a standalone server replays %s, but refuses it from a client',
  async (command) => {
    const aof = withAof('RPUSH {b} old', 'SET {c} v', command, 'RPUSH {b} new');
    const client = await opened.client(await opened.server(aof));
    expect(await text(client, 'LRANGE {b} 0 -1')).toBe('new');
    expect(await ask(client, command)).toBe('-ERR This instance has cluster support disabled');
    expect(await ask(client, 'DBSIZE')).toBe(':2');
  },
);

const task = (name: string, state: string, slot: number) => [
  ...['CLUSTER', 'SYNCSLOTS', 'CONF', 'ASM-TASK'],
  `${name}:${ID}:${ID}:import:${state}:1-2 ${slot}-${slot}`,
];
const establish = (name: string, slot: number) =>
  `CLUSTER SYNCSLOTS ESTABLISH SOURCE ${ID} NAME ${name} SLOTSRANGE 1 2 ${slot} ${slot}`;

test.each([
  ['Redis', task('x', 'connecting', C), task('x', 'completed', C), task('y', 'connecting', B)],
  ['Valkey', establish('x', C), 'CLUSTER SYNCSLOTS FINISH STATE SUCCESS NAME x', establish('y', B)],
])("a master deletes the keys of %s's unfinished import", async (_, begin, finish, unfinished) => {
  const node = await new Nodes(opened).start(
    withAof(begin, 'CLUSTER SYNCSLOTS ACK', 'SET {c} v', finish, unfinished, 'SET {b} v'),
  );
  expect(await node.text('KEYS *')).toBe('{c}');
  expect(node.log.join('\n')).not.toContain('CRITICAL');
});
