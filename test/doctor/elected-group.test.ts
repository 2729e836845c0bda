/** What the doctor says of a group that elects its master. Each test follows the cure, and expects health after it. */
import { expect, test } from 'vitest';
import { reportText } from '../../src/cli/doctor/report-text.js';
import { examine } from '../../src/doctor/examine.js';
import { createGroup } from '../../src/index.js';
import { elected, group, MEMBERS, machines } from '../replication/group/rig.js';
import { Opened } from '../support/opened.js';
import { report } from './harness.js';
import { look, type Rig, read } from './simulated.js';

const opened = new Opened();
const LIST = '10.0.0.1:6379 10.0.0.2:6379 10.0.0.3:6379';
const HEALTHY =
  /^OK: no findings\. 3 nodes checked\. The synchronous group \w+ survives one lost machine, and a power cut of all\.\n$/;

/** Expects exactly these findings, and no advice that is meant for other groups. */
async function findings(rig: Rig, some: Rig['all'], ...ids: string[]) {
  const found = await look(rig, some);
  expect(found.findings.map(({ id }) => id)).toEqual(ids);
  expect(reportText(found)).not.toMatch(/Sentinel|REPLICAOF|synchronous-group|undefined|\?:0/i);
  return { ...found.findings[0], survival: found.survival };
}

const commandIn = (cure: string) => /`(CONFIG SET[^`]*)`/.exec(cure)![1];

async function expectCured(rig: Rig, ...ignored: string[]) {
  await rig.until(() =>
    rig.all.every((one) => one.isReady && one.field('group_in_service') === '1'),
  );
  await rig.pass(1);
  const found = examine(await read(rig), ['no-password', ...ignored]);
  expect(reportText(found)).toMatch(ignored.length > 0 ? /^OK: no findings/ : HEALTHY);
}

test('a healthy group has no finding on any member, also when idle or after a failover', async () => {
  const rig = await elected();
  for (const step of [() => {}, () => rig.pass(15), () => rig.master.ask('FAILOVER')]) {
    await step();
    await rig.pass(0.5);
    await expectCured(rig);
    for (const one of rig.all) await findings(rig, [one]);
  }
});

test('a missing member, and then two', async () => {
  const rig = await elected();
  const { master, second, third } = rig;
  master.dies(false);
  await second.shows('group_serving', '1');
  await rig.pass(0.5);
  for (const some of [[second], [third], [third, second]])
    expect((await findings(rig, some, 'group-at-risk')).message).toContain(
      'Seat 1 (10.0.0.1:6379) is missing',
    );
  second.dies(false);
  await rig.pass(0.5);
  expect(await findings(rig, [third], 'group-down')).toMatchObject({
    message: expect.stringContaining('needs two intact members'),
    survival: expect.stringContaining('no master was found'),
  });
  second.start();
  master.wipe();
  master.start();
  await expectCured(rig);
});

test('the last resort', async () => {
  const rig = await elected();
  for (const one of [rig.master, rig.second]) one.dies(false);
  await rig.pass(0.5);
  const { cure } = await findings(rig, [rig.third], 'group-down');
  expect(await rig.third.ask(commandIn(cure), 'APPEND k w')).toBe(':2');
});

test('a master that is cut off is a missing member of a group that serves', async () => {
  const rig = await elected();
  const heal = rig.cut(rig.master);
  await rig.pass(5);
  const { node, survival } = await findings(rig, rig.all, 'group-at-risk');
  expect(node).toBe('10.0.0.2:6379');
  expect(survival).toContain('may not survive one lost machine (seat 1 is missing)');
  await findings(rig, [rig.master], 'group-down');
  heal();
  await expectCured(rig);
});

test('two replicas that do not hear each other', async () => {
  const rig = await elected();
  const heal = rig.cut(rig.second, [rig.third]);
  await rig.pass(3);
  const { survival } = await findings(rig, rig.all, 'group-at-risk');
  expect(survival).toContain('may not survive one lost machine (seat 2 does not hear seat 3,');
  heal();
  await rig.pass(3);
  await expectCured(rig);
});

test('a stuck member', async () => {
  const rig = await elected();
  rig.third.disk.isHung = true;
  await rig.master.ask('INCR n');
  await rig.pass(3);
  for (const some of [[rig.master], [rig.second]])
    expect((await findings(rig, some, 'group-at-risk')).message).toContain('6379) is stuck');
  expect((await look(rig)).findings[0]).toMatchObject({
    severity: 'critical',
    node: '10.0.0.3:6379',
  });
});

test('a member that is not intact is no majority', async () => {
  const rig = await elected();
  const { master, second, third } = rig;
  await third.ask('CONFIG SET appendfsync everysec');
  await findings(rig, rig.all, 'group-not-durable');
  await master.ask('INCR n');
  await rig.pass(0.1);
  for (const one of rig.all) one.dies(false);
  for (const one of [second, third]) one.start();
  await rig.pass(3);
  const { message } = await findings(rig, [second, third], 'group-down', 'group-down');
  expect(message).toContain('Seat 3 is not intact');
  master.start();
  await expectCured(rig);
});

test.each([
  [
    'CONFIG SET synchronous-failover-timeout 5000',
    'CONFIG SET synchronous-failover-timeout 2000',
    'group-settings-differ',
  ],
  ['ACL SETUSER app on', 'ACL DELUSER app', 'users-differ'],
])('%s on one member', async (change, cure, id) => {
  const rig = await elected();
  await rig.third.ask(change);
  await findings(rig, rig.all, id);
  await rig.third.ask(cure);
  await expectCured(rig);
});

test('a successor that lacks a user would lock an application out', async () => {
  const rig = await elected();
  for (const one of [rig.master, rig.second]) await one.ask('ACL SETUSER app on');
  const { survival } = await findings(rig, rig.all, 'users-differ');
  expect(survival).toContain('may not survive one lost machine (seat 3 has other users)');
});

test('a password is added while the group serves', async () => {
  const rig = await elected({ 'protected-mode': false });
  const { cure } = examine(await read(rig)).findings.find(({ id }) => id === 'no-password')!;
  expect(cure).not.toContain('Sentinel');
  for (const [, command] of cure.matchAll(/`(CONFIG SET[^`]*)`/g))
    for (const one of rig.all) expect(await one.ask(command)).toBe('+OK');
  rig.master.dies(false);
  await rig.second.shows('group_serving', '1');
  expect(await rig.second.ask('AUTH PASSWORD', 'APPEND k w')).toBe(':2');
});

test('another list, which a restart would forget', async () => {
  const rig = await elected();
  await rig.third.ask('CONFIG SET synchronous-members "10.0.0.1 10.0.0.2:7000 10.0.0.3"');
  await rig.pass(1);
  await findings(rig, rig.all, 'group-at-risk', 'group-members-differ', 'group-not-configured');
  await rig.third.ask(`CONFIG SET synchronous-members "${LIST}"`);
  await rig.pass(1);
  expect((await findings(rig, rig.all, 'group-not-configured')).cure).toContain(LIST);
  await rig.third.restart();
  await expectCured(rig);
});

test('a survivor that has left, which a restart would forget', async () => {
  const rig = await elected();
  for (const one of [rig.master, rig.second]) one.dies(false);
  await rig.pass(0.5);
  expect(await rig.third.ask('CONFIG SET synchronous-members ""')).toBe('+OK');
  const [{ id, message }, ...others] = (await look(rig, [rig.third])).findings;
  expect([id, others]).toEqual(['group-not-configured', []]);
  expect(message).toContain('would start again as a member');
});

test('two members that return after the third has left', async () => {
  const rig = await elected();
  const { master, second, third } = rig;
  for (const one of [second, third]) one.dies(false);
  await rig.pass(0.5);
  expect(await master.ask('CONFIG SET synchronous-members ""')).toBe('+OK');
  for (const one of [second, third]) one.start();
  await second.shows('group_in_service', '1');
  await third.shows('group_in_service', '1');
  const { cure, message } = await findings(rig, [second, third], 'group-at-risk');
  expect(message).toContain('Seat 1 (10.0.0.1:6379) is no member, and may take writes of its own');
  expect(cure).toContain('move its data aside');
  await master.restart(() => master.wipe());
  await expectCured(rig);
});

test('a new group with a server that is not in its own list', async () => {
  const rig = await machines([
    MEMBERS,
    MEMBERS,
    { 'synchronous-members': '10.0.0.1 10.0.0.2 10.0.0.2:7000' },
  ]);
  await rig.pass(1);
  expect((await findings(rig, [rig.third], 'group-down')).message).toContain('has no seat');
  expect((await findings(rig, [rig.master], 'group-down')).cure).not.toContain('lost');
  await rig.third.restart(() => Object.assign(rig.third.directives, MEMBERS));
  await expectCured(rig);
});

test('a single server that is being converted', async () => {
  const rig = await machines([{ save: '60 1' }, MEMBERS, MEMBERS]);
  await rig.second.logs('Following seat 1');
  expect(await findings(rig, [rig.second], 'group-down')).toMatchObject({ severity: 'warning' });
  for (const one of [rig.second, rig.third]) await one.shows('master_link_status', 'up');
  const { cure, node, severity } = await findings(rig, rig.all, 'group-down');
  expect([node, severity]).toEqual(['10.0.0.1:6379', 'warning']);
  expect(await rig.master.ask(commandIn(cure))).toBe('+OK');
  await expectCured(rig, 'group-not-configured');
});

test('a group in which one member does not elect yet', async () => {
  const rig = await group(3);
  for (const one of [rig.master, rig.second])
    await one.ask(`CONFIG SET synchronous-members "${LIST}"`);
  await rig.pass(1);
  const { cure } = await findings(
    rig,
    rig.all,
    'group-at-risk',
    ...Array(2).fill('group-not-configured'),
  );
  expect(await rig.third.ask(commandIn(cure))).toBe('+OK');
  await expectCured(rig, 'group-not-configured');
});

test('every port of every member leads the doctor to all three', async () => {
  const all = opened.keep(
    await createGroup({ clock: 'manual', requirepass: 'pw', masterauth: '' }),
  );
  const args = ['-a', 'pw', '--ignore', 'group-not-durable', '--ignore', 'slow-commands'];
  const addresses = all.nodes.map(({ port }) => `127.0.0.1:${port}`);
  const look = async (port: number) => {
    const { findings, nodes, skipped } = await report({ port }, ...args);
    return [nodes.map(({ address }) => address).sort(), findings.map(({ id }) => id), skipped];
  };
  for (const { port, server } of all.nodes)
    for (const each of [port, Number(new URL(server.groupUrl).port)])
      expect(await look(each)).toEqual([addresses.toSorted(), [], []]);
  await all.kill(all.nodes[0]);
  await all.settled();
  expect(await look(all.nodes[2].port)).toEqual([addresses.slice(1).sort(), ['group-at-risk'], []]);
});
