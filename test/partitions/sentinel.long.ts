/**
 * A master, its replica and three Sentinels under network faults. `leader` is the Sentinel that is
 * asked for planned failovers. Each scenario ends with `Rig.verify`.
 */
import { describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { lacks } from '../support/requirements.js';
import { PORT } from './host.js';
import { PRIVATE_NETWORK, packets } from './network.js';
import { KEEPS_HISTORY, Rig, SERVER_LINES } from './rig.js';

const opened = new Opened();

const KEY = 'list';
const PLANNED_FAILOVER = 'SENTINEL FAILOVER m COORDINATED';

/** Waits until there is one master, and every Sentinel names it and finds it healthy. */
async function agreed(rig: Rig): Promise<void> {
  const check = async () => {
    const roles = await Promise.all(rig.servers.map((server) => server.text('ROLE')));
    const masters = rig.servers.filter((_, i) => roles[i].startsWith('master'));
    expect(masters.map(({ ip }) => ip)).toHaveLength(1);
    const healthy = new RegExp(` ip ${masters[0].ip} .* flags master `);
    for (const sentinel of rig.except(...rig.servers)) {
      expect(await sentinel.text('SENTINEL MASTER m')).toMatch(healthy);
    }
    return true;
  };
  await expect.poll(check, { interval: 200 }).toBe(true);
}

async function startGroup(lines: readonly string[]) {
  const rig = await Rig.open(opened, [KEY]);
  const master = rig.add([...SERVER_LINES, ...lines]);
  const replica = rig.add([...SERVER_LINES, ...lines, `replicaof ${master.ip} ${PORT}`]);
  await master.start();
  await replica.start();
  await rig.startWriters();
  const config = [
    `sentinel monitor m ${master.ip} ${PORT} 2`,
    'sentinel down-after-milliseconds m 2000',
    'sentinel failover-timeout m 5000',
  ];
  const sentinels = [rig.add(config), rig.add(config), rig.add(config)];
  await Promise.all(sentinels.map((sentinel) => sentinel.start()));
  for (const sentinel of sentinels) {
    await sentinel.until('SENTINEL SENTINELS m', /( flags sentinel .*){2}/);
    await sentinel.until('SENTINEL REPLICAS m', 'master-link-status ok');
  }
  const { network, writers } = rig;
  const [leader] = sentinels;

  /** Starts a planned failover, with a cut from when the master connects to its successor. */
  const interruptHandover = async (cut: string[]) => {
    network.dropAt(`${packets([master], [replica])} tcp dport ${PORT}`, 'lost', cut);
    await leader.until(PLANNED_FAILOVER, '+OK');
    await network.triggered();
  };
  return { master, replica, sentinels, leader, rig, network, writers, interruptHandover };
}

type Group = Awaited<ReturnType<typeof startGroup>>;

function scenario(title: string, lines: string[], run: (group: Group) => Promise<void>): void {
  test(title, async () => {
    const group = await startGroup(lines);
    await run(group);
    await group.rig.verify(() => agreed(group.rig));
  });
}

describe.skipIf(lacks(PRIVATE_NETWORK))('Sentinels keep the writes and recover from', () => {
  scenario('a master in a minority', [], async ({ leader, master, replica, rig }) => {
    rig.replaced.add(master);
    rig.network.drop(rig.around(master, leader));
    await rig.writers.next('acknowledged', KEY, replica);
    rig.network.heal();
  });

  scenario('a master that restarts empty', [KEEPS_HISTORY], async ({ master, rig, sentinels }) => {
    // The master must be back before anyone misses it.
    for (const sentinel of sentinels) {
      await sentinel.until('SENTINEL SET m down-after-milliseconds 20000', '+OK');
    }
    rig.replaced.add(master);
    await master.close();
    await master.start();
    await rig.writers.next('confirmed', KEY, ...rig.servers);
  });

  scenario('a planned failover whose leader is cut off', [], async (group) => {
    const { leader, network, replica, rig, sentinels } = group;
    await group.interruptHandover(rig.around(leader));
    await sentinels[1].until('SENTINEL MASTER m', ` ip ${replica.ip} `);
    network.heal();
  });

  scenario('a planned failover that loses its successor and its leader', [], async (group) => {
    const { leader, replica, rig } = group;
    await group.interruptHandover(rig.around(replica, leader));
    await rig.powerOff(replica);
    await rig.powerOff(leader);
  });

  scenario('a planned failback to a master that has just returned', [], async (group) => {
    const { leader, master, network, replica, rig, sentinels, writers } = group;
    rig.replaced.add(master);
    network.drop(rig.around(master));
    for (const each of sentinels) await each.until('SENTINEL MASTER m', ` ip ${replica.ip} `);
    await writers.next('acknowledged', KEY, replica);
    const failBack = async () => {
      await leader.text(PLANNED_FAILOVER);
      await leader.until('SENTINEL MASTER m', / flags (?!\S*failover_in_progress)/);
      return leader.text('SENTINEL MASTER m');
    };
    // The first attempt finds the former master not yet demoted, and the current one silent.
    await master.until('ACL SETUSER default -slaveof -replicaof', '+OK');
    network.heal();
    await leader.until('SENTINEL REPLICAS m', / flags slave .* info-refresh \d{1,3} /);
    network.drop([packets([leader], [replica])]);
    await failBack();
    network.heal();
    await master.until('ACL SETUSER default +@all', '+OK');
    await expect.poll(failBack, { interval: 200 }).toMatch(` ip ${master.ip} `);
  });
});
