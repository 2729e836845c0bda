/** The HTTP port of a synchronous group's members. */
import { expect, it } from 'vitest';
import { createGroup } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { ask, Visitor } from './visitor.js';

const opened = new Opened();
/** A request that waited for the group would outlast the test. */
const start = opened.starter({ 'http-port': 'any', 'synchronous-timeout': 600_000 });

async function groupMetrics({ server }): Promise<string[]> {
  return (await ask(server.httpPort, '/metrics')).text.match(/(?<=^redis_)group_.*/gm) ?? [];
}

it('has the metrics of a group on its members', async () => {
  const master = await start({ 'synchronous-group': 'orders 1 3' });
  const replicaof = `127.0.0.1 ${master.port}`;
  const second = await start({ 'synchronous-group': 'orders 2 3', replicaof });
  const third = await start({ 'synchronous-group': 'orders 3 3', replicaof });
  await expect.poll(() => master.field('group_acknowledging_members')).toBe(2);
  await master.run('SET k v');
  await third.server.close();
  await expect.poll(() => master.field('group_acknowledging_members')).toBe(1);
  const term = await master.field('group_term');
  const own = ['group_size 3', `group_data_term ${term}`, 'group_intact 1', 'group_durable 0'];
  expect(await groupMetrics(master)).toEqual([
    ...own,
    `group_term ${term}`,
    'group_serving 1',
    'group_acknowledging_members 1',
    'group_held_bytes 0',
    'group_waits_total 1',
    `group_wait_usec_total ${await master.field('group_wait_usec')}`,
    'group_closed_clients_total 0',
    'group_info{name="orders",seat="1"} 1',
    'group_member_state{seat="2",state="acknowledging"} 1',
    'group_member_state{seat="3",state="absent"} 1',
    'group_member_intact{seat="2"} 1',
    'group_member_intact{seat="3"} 0',
  ]);
  expect(await groupMetrics(second)).toEqual([...own, 'group_info{name="orders",seat="2"} 1']);
});

it('has them as 0 while the mode is off, although INFO does not', async () => {
  const node = await start({ dir: opened.folder(), 'synchronous-group': 'orders 1 3' });
  const unlabeled = (await groupMetrics(node)).filter((line) => !line.includes('{'));
  expect(unlabeled).toContain('group_durable 1');
  await node.send('CONFIG', 'SET', 'synchronous-group', '');
  const ofElection = ['master_seat', 'in_service', 'heard_members', 'forwarded_clients'];
  const names = [
    ...unlabeled.map((line) => line.split(' ')[0]),
    ...ofElection.map((name) => `group_${name}`),
  ];
  expect((await groupMetrics(node)).sort()).toEqual(names.map((name) => `${name} 0`).sort());
  expect((await node.info()).match(/group_\S*/g)).toEqual(['group_in_config_file:0']);
});

it('shows on each member of an electing group whether it is in service', async () => {
  const group = opened.keep(await createGroup({ 'http-port': 'any', clock: 'manual' }));
  const [, second, third] = group.nodes;
  const health = async ({ server }) => (await ask(server.httpPort, '/health')).status;
  expect(await Promise.all(group.nodes.map(health))).toEqual([200, 200, 200]);
  await group.cut([third]);
  await group.advance(1500);
  expect(await Promise.all(group.nodes.map(health))).toEqual([200, 200, 503]);
  for (const [node, value] of [
    [second, 1],
    [third, 0],
  ] as const)
    for (const name of ['master_seat', 'in_service', 'heard_members'])
      expect(await groupMetrics(node)).toContain(`group_${name} ${value}`);
});

it('keeps the session of the web UI on a master that hands over', async () => {
  const options = { 'http-port': 'any', clock: 'manual', data: { k: 1 } } as const;
  const group = opened.keep(await createGroup(options));
  const visitor = new Visitor(group.master.server.httpPort);
  await visitor.ask('session');
  await visitor.ask('overview');
  await group.failover();
  expect((await visitor.ask('overview')).json.info.replication.role).toBe('slave');
  expect((await visitor.ask('keys')).status).toBe(200);
});

it('stays healthy on a master that does not serve, so that its members can reach it', async () => {
  const master = await start({ 'synchronous-group': 'orders 1 3' });
  for (const path of ['/health', '/health/live'])
    expect((await ask(master.server.httpPort, path)).status).toBe(200);
  expect(await master.ask('PING')).toBe('+PONG');
  expect(await groupMetrics(master)).toContain('group_serving 0');
});

it('refuses to read keys on such a master, so that the status does not wait for them', async () => {
  const { server } = await start({ 'synchronous-group': 'orders 1 3' });
  const visitor = new Visitor(server.httpPort);
  await visitor.ask('session');
  expect(await visitor.ask('keys')).toMatchObject({
    status: 503,
    text: expect.stringContaining('does not serve'),
  });
  for (const route of ['overview', 'clients', 'cluster-slowlog', 'databases', 'channels'])
    expect((await visitor.ask(route)).status, route).toBe(200);
  const { findings, survival } = (await visitor.ask('doctor')).json;
  expect([findings[0].id, survival]).toEqual([
    'group-down',
    expect.stringContaining('its master does not serve'),
  ]);
});
