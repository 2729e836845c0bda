/** What the doctor says of a synchronous group whose members have simulated machines and disks. */
import { describe, expect, test } from 'vitest';
import { reportText } from '../../src/cli/doctor/report-text.js';
import { examine } from '../../src/doctor/examine.js';
import { group, type Machine, NO_AOF, servers } from '../replication/group/rig.js';
import { SERVER_PORT } from '../simulation/whole-server.js';
import { look, read } from './simulated.js';

const GROUP = 'The synchronous group orders';
const BOTH = `${GROUP} survives one lost machine, and a power cut of all.`;
const ONLY_MACHINE = `${GROUP} survives one lost machine. It may not survive a power cut of all`;
const ONLY_POWER = `${GROUP} survives a power cut of all. It may not survive one lost machine`;

const survival = async (...args: Parameters<typeof read>) => (await look(...args)).survival;

describe('what it survives', () => {
  test('the defaults have no finding, whichever member is read first', async () => {
    const rig = await group(3);
    for (const machines of [rig.all, rig.all.toReversed()])
      expect(reportText(await look(rig, machines))).toBe(
        `OK: no findings. 3 nodes checked. ${BOTH}\n`,
      );
  });

  test('nothing is said without a group', async () => {
    expect(await look(await servers(['']))).not.toHaveProperty('survival');
  });

  test('nothing is assumed of members that were not read', async () => {
    const rig = await group(3);
    expect(await survival(rig, [rig.master])).toBe(
      `${GROUP} survives one lost machine. Whether it survives a power cut of all is unknown (seat 2 was not read, seat 3 was not read).`,
    );
    expect(await survival(rig, [rig.second, rig.third])).toBe(
      'What the synchronous group orders survives is unknown (its master was not read).',
    );
  });

  test('a group of two', async () => {
    expect(await survival(await group(2))).toBe(
      `${ONLY_POWER} (it needs both of its members to serve).`,
    );
  });

  test('members without an AOF', async () => {
    expect(await survival(await group(3, NO_AOF))).toBe(
      `${ONLY_MACHINE} (seat 1 is not durable, seat 2 is not durable, seat 3 is not durable).`,
    );
  });

  test('members of 0.10.0', async () => {
    const rig = await group(3, { appendfsync: 'everysec' });
    const report = await look(rig, rig.all, (info) => info.replace(/^group_(id|durable):.*/gm, ''));
    expect(report.survival).toContain(`${ONLY_MACHINE} (seat 1 runs respd 0.10,`);
    expect(report.findings).toMatchObject(Array(3).fill({ id: 'group-not-durable' }));
  });

  test.each([
    [3, 'master'],
    [3, 'second'],
    [2, 'master'],
    [2, 'second'],
  ] as const)('a group of %i does survive a power cut with a weak %s', async (size, which) => {
    const rig = await group(size);
    await rig[which].ask('CONFIG SET appendfsync no');
    await rig.master.ask(...Array(50).fill('INCR n'));
    expect(await survival(rig)).toMatch(/survives [^.]*a power cut of all\./);
    for (const machine of rig.all) machine.dies(false);
    for (const machine of rig.all) await machine.restart(() => machine.disk.crash());
    await rig.master.shows('group_serving', '1');
    expect(await rig.master.ask('GET n')).toBe('"50"');
  });

  test('absent members', async () => {
    const rig = await group(3);
    const { master, second, third } = rig;
    third.dies(false);
    await master.shows('group_member3', 'state=absent');
    expect(await survival(rig, [master, second])).toBe(`${ONLY_POWER} (seat 3 is absent).`);
    await second.ask('CONFIG SET appendfsync everysec');
    expect(await survival(rig, [master, second])).toBe(
      `${GROUP} may not survive one lost machine (seat 3 is absent), or a power cut of all (seat 2 is not durable, seat 3 is absent).`,
    );
    second.dies(false);
    await master.shows('group_serving', '0');
    const report = await look(rig, [master]);
    expect(report.survival).toBe(`${GROUP} may not survive a fault (its master does not serve).`);
    expect(report.findings[0].cure).toMatch(/empty server with its seat\. That may lose/);
  });

  test('a member that lags', async () => {
    const rig = await group(3);
    rig.third.disk.isHung = true;
    await rig.master.ask('INCR n');
    await rig.master.shows('group_acknowledging_members', '1');
    expect(await survival(rig)).toBe(`${ONLY_POWER} (seat 3 is lagging).`);
  });

  test('AOFs that a restart would not find', async () => {
    const rig = await group(3);
    const move = (info: string) => info.replace('aof_health:ok', 'aof_health:moved');
    expect(await survival(rig, rig.all, move)).toContain(`${ONLY_MACHINE} (seat 1 has a disk`);
  });

  test.each(['master', 'second', 'loopback'])('seat 3 on the host of the %s', async (which) => {
    const rig = await group(3);
    const host = rig[which]?.host.address ?? '127.0.0.1';
    const move = (info: string) => info.replace(/(?<=group_member3:.*ip=)[^,]+/, host);
    expect(await survival(rig, rig.all, move)).toBe(
      `${GROUP} survives one lost member, and a power cut of all. It may not survive one lost machine (members share a host).`,
    );
  });

  test('members of a master outside the group', async () => {
    const rig = await servers(['', 'orders 2 3', 'orders 3 3']);
    expect(await survival(rig)).toBe(
      `${GROUP} may not survive a fault (a member follows a master outside it).`,
    );
  });

  test('each of two groups of one name', async () => {
    const rig = await group(3);
    const rename = (info: string) => info.replace(/group_id:\w+/, 'group_id:b');
    const all = [...(await read(rig)), ...(await read(rig, [rig.third], rename))];
    expect(examine(all).survival).toMatch(
      /^The .* with the ID \w{16} survives one .*\. What .* with the ID b survives is unknown/,
    );
  });
});

describe('findings', () => {
  async function findingsAfter(line: string, on = (rig: Rig): Machine[] => [rig.third]) {
    const rig = await group(3);
    for (const machine of on(rig)) expect(await machine.ask(line)).toBe('+OK');
    return (await look(rig)).findings;
  }

  test.each(['appendonly no', 'appendfsync everysec', 'no-appendfsync-on-rewrite yes'])(
    '%s',
    async (setting) => {
      expect(await findingsAfter(`CONFIG SET ${setting}`)).toMatchObject([
        { id: 'group-not-durable', severity: 'warning', figures: { setting } },
      ]);
    },
  );

  test.each([
    ['maxmemory-policy allkeys-lru', 0],
    ['maxmemory 100mb', 0],
    ['maxmemory 100mb maxmemory-policy volatile-lru', 3],
  ])('a policy evicts only with a limit: %s', async (settings, count) => {
    const findings = await findingsAfter(`CONFIG SET ${settings}`, ({ all }) => all);
    expect(findings.filter(({ id }) => id === 'group-evicts')).toHaveLength(count);
  });

  test('settings that differ', async () => {
    const [finding, ...others] = await findingsAfter('CONFIG SET timeout 60 replica-priority 5');
    expect([finding.id, others]).toEqual(['group-settings-differ', []]);
    expect(finding.message).toMatch(/: timeout is '60' here and '0' there\.$/);
  });

  test('memory limits differ only by more than those of machines of one type', async () => {
    const rig = await group(3);
    for (const [i, size] of ['100mb', '101mb', '200mb'].entries())
      await rig.all[i].ask(`CONFIG SET maxmemory ${size}`);
    expect((await look(rig)).findings).toMatchObject([
      { node: `${rig.third.host.address}:${SERVER_PORT}`, figures: { names: 'maxmemory' } },
    ]);
  });

  test('users that differ are named, without their passwords', async () => {
    const findings = await findingsAfter('ACL SETUSER app on >secret');
    expect(findings).toMatchObject([
      { id: 'users-differ', severity: 'warning', figures: { names: 'app' } },
    ]);
    expect(JSON.stringify(findings)).not.toMatch(/secret|[0-9a-f]{64}/);
  });

  test('a master whose fsync hangs', async () => {
    const rig = await group(3, { 'synchronous-timeout': 1000 });
    const { master, second, third } = rig;
    master.disk.isHung = true;
    master.connect().send('INCR n');
    await rig.pass(1.5);
    expect((await look(rig)).findings).toMatchObject([
      { id: 'disk-refuses', cure: expect.stringContaining('when the fsync ends') },
      { id: 'group-down', cure: expect.stringMatching(/^Check this master's disk.*NO ONE/) },
    ]);
    await second.ask('REPLICAOF NO ONE');
    await third.ask(`REPLICAOF ${second.host.address} ${SERVER_PORT}`);
    expect(await second.ask('GET k')).toBe('"v"');
  });
});
