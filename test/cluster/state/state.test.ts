// @slow
/** Cluster decisions, case by case: state machines on a simulated clock and network. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { NodeFlag, type Packet } from '../../../src/cluster/bus/packet.js';
import { mirrorSetslot } from '../../../src/cluster/state/open-slots.js';
import { TIMEOUT_MS } from '../../simulation/cluster/layout.js';
import { Group, speakAsRedis70 } from '../../simulation/cluster/states/group.js';
import { disorder, lackOfService } from '../../simulation/cluster/states/liveness.js';
import type { Machine } from '../../simulation/cluster/states/machine.js';
import type { Wire } from '../../simulation/cluster/states/wires.js';
import { zoneRepair } from '../../simulation/cluster/states/zone.js';
import { BUS_PORT, SERVER_PORT } from '../../simulation/ports.js';
import { World } from '../../simulation/world.js';

type Six = [Machine, Machine, Machine, Machine, Machine, Machine];

/** Masters a, b and c, and a replica of each. Slot 0 is a's. */
function cluster(seed = 1) {
  const group = new Group(new World(seed), 6, 3);
  onTestFinished(() => expect(group.world.failure).toBeUndefined());
  const reach = (amiss: typeof disorder) => {
    group.runUntil(() => amiss(group) === undefined, 5 * TIMEOUT_MS);
    expect(amiss(group)).toBeUndefined();
  };
  group.start();
  reach(disorder);
  const [a, b, c, ra, rb, rc] = group.machines as Six;
  return {
    group,
    a,
    b,
    c,
    ra,
    rb,
    rc,
    agree: () => reach(disorder),
    serve: () => reach(lackOfService),
  };
}

function cut(
  { network }: Group,
  { host }: Machine,
  others: readonly Machine[],
  isCut = true,
): void {
  for (const other of others) {
    network.path(host, other.host).isCut = isCut;
    network.path(other.host, host).isCut = isCut;
  }
}

/** The PONG that this node would send now. */
function pongOf(machine: Machine): Packet {
  const header = machine.state['messages']['header']();
  return machine.detached({ type: 'pong', header, gossip: [], extensions: {} });
}

function deliver(packet: Packet, to: Machine): void {
  to.receive(packet, to.view.nodes.get(packet.header.sender)!.inbound as Wire);
}

function open(source: Machine, target: Machine): void {
  target.command('SETSLOT', (admin) => admin.import(0, source.id));
  source.command('SETSLOT', (admin) => admin.migrate(0, target.id));
}

describe('a ballot for slot 0', () => {
  function take(target: Machine, source: Machine) {
    const onSettled = vi.fn();
    const rival = target.view.nodes.get(source.id);
    const taker = { mayTake: () => target.view.slots.ownerOf(0) === rival, onTaken() {} };
    const proposal = { ranges: [{ from: 0, to: 0 }], rival, taker, onSettled };
    target.command('TAKE', () => target.state.ballots.open(proposal));
    return onSettled;
  }

  it('is settled by a majority without the source, also if a master is Redis', () => {
    const { a, b, c, group } = cluster();
    speakAsRedis70(c);
    cut(group, b, [a]);
    const onSettled = take(b, a);
    group.run(50);
    expect(onSettled).toHaveBeenCalledOnce();
    expect(c.view.slots.ownerOf(0).id).toBe(b.id);
    expect(c.view.currentEpoch).toBeGreaterThan(b.view.myself.configEpoch);
  });

  it('takes no epoch in a minority', () => {
    const { a, b, c, group } = cluster();
    const { configEpoch } = b.view.myself;
    cut(group, b, [a, c]);
    take(b, a);
    group.run(500);
    expect([b.owns(0), b.view.myself.configEpoch]).toEqual([false, configEpoch]);
  });

  it('waits for the result of a vote about the source', () => {
    const { a, b, c, group, ra } = cluster();
    for (const voter of [a, c]) group.network.path(voter.host, ra.host).isCut = true;
    cut(group, ra, [b]);
    ra.command('FAILOVER', (admin) => admin.failover('force'));
    group.run(50);
    take(b, a);
    group.run(500);
    expect(b.owns(0)).toBe(false);
  });

  it('learns from the others that the source has been replaced', () => {
    const { a, b, group, ra } = cluster();
    cut(group, b, [a, ra]);
    ra.command('FAILOVER', (admin) => admin.failover('force'));
    group.run(50);
    expect(b.view.slots.ownerOf(0).id).toBe(a.id);
    take(b, a);
    group.run(50);
    expect(b.view.slots.ownerOf(0).id).toBe(ra.id);
  });
});

describe('cluster nodes', () => {
  it('form a cluster by MEET, with distinct config epochs', () => {
    const { a, agree, b, group } = cluster();
    for (const machine of group.machines) machine.command('RESET', (admin) => admin.reset(true));
    a.command('ADDSLOTS', (admin) => admin.addSlots([...Array(16384).keys()]));
    for (const { ip } of group.machines)
      b.command('MEET', (admin) => admin.meet(ip, SERVER_PORT, BUS_PORT));
    // A node that had no slots before is up without a delay.
    expect(a.view.isUp).toBe(true);
    agree();
  });

  it('do not fail over a new master because it was marked FAIL as a replica', () => {
    const { a, agree, group, ra } = cluster();
    const inbound = a.view.nodes.get(ra.id)!.inbound as Wire;
    cut(group, a, group.machines);
    group.runUntil(() => ra.view.myself.isMaster, 5 * TIMEOUT_MS);
    // Stale failure reports from other nodes can make the partitioned node mark it FAIL.
    a.state['failures'].markFail(a.view.nodes.get(ra.id)!);
    a.receive(pongOf(ra), inbound);
    a.state['failures'].clearFailureIfNeeded(a.view.myself.master!);
    expect(a.view.myself.master!.isWorking).toBe(true);
    cut(group, a, group.machines, false);
    agree();
    group.runUntil(() => false, 3 * TIMEOUT_MS);
    expect([a.view.myself.isMaster, ra.view.myself.isMaster]).toEqual([false, true]);
  });

  it('abandon an unanswered handshake after the node timeout', () => {
    const { a, group } = cluster();
    a.command('MEET', (admin) => admin.meet('10.0.9.9', SERVER_PORT, BUS_PORT));
    expect(a.view.nodes.size).toBe(7);
    group.run(TIMEOUT_MS + 100);
    expect(a.view.nodes.size).toBe(6);
  });

  it.each([
    ['new addresses', (i: number) => `10.0.1.${i}`],
    ["each other's addresses", (i: number) => `10.0.0.${6 - i}`],
  ])('find each other when all restart with %s', (_, address) => {
    const { agree, group } = cluster();
    group.machines.forEach((machine, i) => {
      machine.dies(false);
      machine.ip = address(i);
    });
    group.start();
    agree();
  });

  it('neither save nodes.conf nor report a change while nothing changes', () => {
    const { a, b, group } = cluster();
    open(a, b);
    group.run(100);
    const spies = group.machines.flatMap((each) => [
      vi.spyOn(each, 'save'),
      vi.spyOn(each, 'changed'),
    ]);
    group.run(5 * TIMEOUT_MS);
    for (const spy of spies) expect(spy).not.toHaveBeenCalled();
  });

  it('ignore an epoch that is too large to increment', () => {
    const { a, b } = cluster();
    const pong = pongOf(b);
    deliver({ ...pong, header: { ...pong.header, currentEpoch: Number.MAX_SAFE_INTEGER } }, a);
    expect(a.view.currentEpoch).toBe(3);
  });

  it('break the cycle when two replicate each other', () => {
    const { a, agree, ra, rb } = cluster();
    for (const each of [ra, rb]) {
      each.command('RESET', (admin) => admin.reset(false));
      each.command('MEET', (admin) => admin.meet(a.ip, SERVER_PORT, BUS_PORT));
    }
    agree();
    expect(ra.command('REPLICATE', (admin) => admin.replicate(rb.id))).toBe(true);
    expect(rb.command('REPLICATE', (admin) => admin.replicate(ra.id))).toBe(true);
    agree();
  });
});

describe('a master', () => {
  it('that is killed is replaced within the node timeout and two ticks', () => {
    const { a, group, ra } = cluster();
    a.dies(false);
    expect(group.runUntil(() => ra.acceptsWrites, TIMEOUT_MS + 200)).toBe(true);
  });

  it.each([1, 2, 3, 4, 5])(
    "that is partitioned stops accepting writes within half a node timeout of its replica's promotion (seed %i)",
    (seed) => {
      const { a, group, ra } = cluster(seed);
      group.run(seed * 190);
      cut(group, a, group.machines);
      expect(group.runUntil(() => ra.acceptsWrites, 2 * TIMEOUT_MS)).toBe(true);
      group.run(TIMEOUT_MS / 2 - 100);
      expect(a.acceptsWrites).toBe(false);
    },
  );

  it('is marked PFAIL even if no connection to it is ever established', () => {
    const { a, b, group } = cluster();
    a.dies(true);
    b.dies(false);
    b.start();
    group.run(TIMEOUT_MS + 300);
    expect(b.view.nodes.get(a.id)!.isWorking).toBe(false);
  });

  it('is replaced if a new node answers at its address', () => {
    const { a, group, ra } = cluster();
    a.dies(false);
    a.disk.text = '';
    a.start();
    expect(group.runUntil(() => ra.acceptsWrites, 2 * TIMEOUT_MS)).toBe(true);
  });

  it('is not replaced by a replica with nofailover, and other nodes see that flag', () => {
    const { a, b, group, ra } = cluster();
    Object.assign(ra.settings, { neverFailsOver: true });
    a.dies(false);
    expect(group.runUntil(() => ra.acceptsWrites, 4 * TIMEOUT_MS)).toBe(false);
    expect(b.view.nodes.get(ra.id)!.is(NodeFlag.NoFailover)).toBe(true);
  });

  it('stays replaced when stale packets arrive', () => {
    const { a, agree, b, ra } = cluster();
    const late = [pongOf(ra), pongOf(a)];
    ra.command('FAILOVER', (admin) => admin.failover('plain'));
    agree();
    for (const packet of late) deliver(packet, b);
    expect(b.view.slots.owners[0]!.id).toBe(ra.id);
  });

  it('and its promoted replica do not count as two votes', () => {
    const { a, b, group, ra, rb } = cluster();
    cut(group, ra, group.machines);
    ra.command('FAILOVER', (admin) => admin.failover('force'));
    const vote = (voter: Machine) => {
      deliver(
        {
          type: 'auth-ack',
          header: { ...pongOf(voter).header, currentEpoch: ra.view.currentEpoch },
        },
        ra,
      );
    };
    vote(b);
    rb.view.currentEpoch += 5;
    rb.command('FAILOVER', (admin) => admin.failover('takeover'));
    vote(rb);
    expect(ra.view.shardMaster.id).toBe(a.id);
  });

  it('takes its slots back from a dead master that claimed them with the same epoch', () => {
    const { a, b, c, group, ra, serve } = cluster();
    cut(group, ra, [a, c]);
    ra.command('FAILOVER', (admin) => admin.failover('takeover'));
    a.command('BUMPEPOCH', (admin) => admin.bumpEpoch());
    group.runUntil(() => b.view.slots.owners[0]!.id === ra.id, TIMEOUT_MS);
    ra.dies(true);
    serve();
  });

  it('takes no slot, epoch or role, and grants no vote, that it cannot save', () => {
    const { a, b, c, group, ra, rb } = cluster();
    open(a, b);
    for (const { disk } of [b, c, rb]) disk.freeBytes = 0;
    expect(b.takesSlots([0, 1], 7)).toBe(false);
    expect(b.command('SETSLOT', (admin) => admin.assign(0, b.id))).toBe(false);
    expect(b.command('BUMPEPOCH', (admin) => admin.bumpEpoch())).toBe(false);
    expect(rb.command('FAILOVER', (admin) => admin.failover('takeover'))).toBe(false);
    ra.command('FAILOVER', (admin) => admin.failover('force'));
    group.run(TIMEOUT_MS);
    expect([a.owns(0), b.view.myself.configEpoch, b.view.slots.importing.size]).toEqual([
      true,
      2,
      1,
    ]);
    expect(disorder(group)).toBeUndefined();
  });
});

describe('slots', () => {
  it("stay migrating and importing across failovers at both ends, and are not in a replica's nodes.conf", () => {
    const { a, agree, b, ra, rb } = cluster();
    open(a, b);
    for (const replica of [ra, rb]) {
      replica.command('FAILOVER', (admin) => admin.failover('plain'));
      agree();
    }
    expect(ra.disk.text).toContain(`[0->-${rb.id}]`);
    expect(rb.disk.text).toContain(`[0-<-${ra.id}]`);
    expect(a.disk.text + b.disk.text).not.toContain('[');
  });

  it('in migration are announced only to respd replicas', () => {
    const { a, b, group, ra, rb } = cluster();
    speakAsRedis70(ra);
    group.run(2 * TIMEOUT_MS);
    open(a, b);
    group.run(10);
    expect([ra.view.slots.hasOpen, rb.view.slots.hasOpen]).toEqual([false, true]);
  });

  it('that a third master takes are not claimed by the importing node', () => {
    const { a, agree, b, c } = cluster();
    open(a, b);
    c.takesSlots([0], 10);
    agree();
    expect([c.owns(0), c.view.myself.configEpoch]).toEqual([true, 11]);
  });

  it('that are deleted and added again are no longer marked unclaimed', () => {
    const { a, b } = cluster();
    a.command('DELSLOTS', (admin) => admin.deleteSlots([0]));
    deliver(pongOf(a), b);
    expect([...b.view.slots.unclaimed]).toEqual([0]);
    a.command('ADDSLOTS', (admin) => admin.addSlots([0]));
    deliver(pongOf(a), b);
    expect([...b.view.slots.unclaimed]).toEqual([]);
  });

  it('that hold keys are claimed at startup if unassigned, and otherwise set to importing', () => {
    const { a, b } = cluster();
    b.keys.add(0).add(1);
    b.command('DELSLOTS', (admin) => admin.deleteSlots([0]));
    b.command('start', (admin) => admin.adoptKeys());
    expect([b.owns(0), b.view.slots.importing.get(1)?.id]).toEqual([true, a.id]);
  });
});

describe('the probe of a master', () => {
  it('is confirmed by a PONG to a later PING', () => {
    const { group, ra } = cluster();
    const onConfirmed = vi.fn();
    ra.state.probeMaster(ra.nowMs, onConfirmed);
    group.run(100);
    expect(onConfirmed).toHaveBeenCalledOnce();
  });

  it('is not confirmed by a PONG that the master sent before it died', () => {
    const { a, group, ra } = cluster();
    const way = group.network.path(a.host, ra.host);
    way.isCut = true;
    ra.state.probeMaster(ra.nowMs, () => {});
    group.run(100);
    a.dies(true);
    const onConfirmed = vi.fn();
    ra.state.probeMaster(ra.nowMs, onConfirmed);
    way.heal();
    group.run(100);
    expect(ra.nowMs - ra.view.shardMaster.pongReceivedMs).toBeLessThanOrEqual(100);
    expect(onConfirmed).not.toHaveBeenCalled();
  });

  it('is not confirmed by a master that has changed its client port', () => {
    const { a, group, ra } = cluster();
    Object.assign(a.settings.announced, { port: SERVER_PORT + 1 });
    const onConfirmed = vi.fn();
    ra.state.probeMaster(ra.nowMs, onConfirmed);
    group.run(10);
    expect(onConfirmed).not.toHaveBeenCalled();
  });
});

describe('two masters that claim a slot under one epoch', () => {
  /** @returns both masters, the one with the smaller ID first */
  function tie({ a, b }: { a: Machine; b: Machine }): Machine[] {
    for (const master of [a, b]) master.takesSlots([0], 0);
    return [a, b].sort((x, y) => (x.id < y.id ? -1 : 1));
  }

  it('leave it to the one that can save, also after the other disk is repaired', () => {
    const all = cluster();
    const [smaller, greater] = tie(all) as [Machine, Machine];
    smaller.disk.staysFull = true;
    all.group.run(TIMEOUT_MS / 2);
    expect([smaller.owns(0), smaller.serves(0), greater.serves(0)]).toEqual([true, false, true]);
    all.group.run(2 * TIMEOUT_MS);
    smaller.disk.staysFull = false;
    all.agree();
    expect(greater.serves(0)).toBe(true);
  });

  it('both stop serving it while neither can save', () => {
    const all = cluster();
    const pair = tie(all);
    for (const { disk } of pair) disk.staysFull = true;
    all.group.run(3 * TIMEOUT_MS);
    expect(pair.map((master) => master.serves(0))).toEqual([false, false]);
    for (const { disk } of pair) disk.staysFull = false;
    all.agree();
  });

  it('break the tie through a third node if they cannot reach each other', () => {
    const all = cluster();
    cut(all.group, all.a, [all.b]);
    const pair = tie(all);
    all.group.run(4 * TIMEOUT_MS);
    expect(pair.filter((master) => master.serves(0))).toHaveLength(1);
  });
});

describe('as upstream has corrected it,', () => {
  it('the epoch that breaks a tie is announced at once (Redis 14504)', () => {
    const { a, b, group } = cluster();
    const [lower, higher] = a.id < b.id ? [a, b] : [b, a];
    for (const each of [a, b]) each.command('BUMPEPOCH', () => each.view.takeEpoch(9));
    deliver(pongOf(higher), lower);
    group.run(20);
    const { configEpoch } = lower.view.myself;
    const known = group.machines.map(({ view }) => view.nodes.get(lower.id).configEpoch);
    expect(configEpoch).toBeGreaterThan(9);
    expect(known).toEqual(Array(6).fill(configEpoch));
  });

  it("a replica that has missed its master's last epoch is elected (Valkey 2178)", () => {
    const { a, b, c, group, ra } = cluster();
    a.command('BUMPEPOCH', () => a.view.takeEpoch(9));
    for (const voter of [b, c]) deliver(pongOf(a), voter);
    a.dies(true);
    expect(group.runUntil(() => ra.acceptsWrites, 10 * TIMEOUT_MS)).toBe(true);
  });

  it('the report of a master without slots does not count toward FAIL (Valkey 634)', () => {
    const { a, agree, b, c, group, ra } = cluster();
    ra.command('RESET', (admin) => admin.reset(false));
    ra.command('MEET', (admin) => admin.meet(a.ip, SERVER_PORT, BUS_PORT));
    agree();
    b.dies(false);
    c.dies(false);
    group.run(3 * TIMEOUT_MS);
    const suspect = a.view.nodes.get(b.id)!;
    expect([suspect.isWorking, suspect.is(NodeFlag.Fail)]).toEqual([false, false]);
  });

  it("a failover is learned from the old master's PONG alone (Redis 13055)", () => {
    const { a, b, group, ra } = cluster();
    cut(group, b, group.machines);
    ra.command('FAILOVER', (admin) => admin.failover('takeover'));
    group.runUntil(() => !a.view.myself.isMaster, TIMEOUT_MS);
    deliver(pongOf(a), b);
    expect(b.view.slots.ownerOf(0)!.id).toBe(ra.id);
  });

  it('a MEET that was lost with its link is repeated (Valkey 461)', () => {
    const { a, b, group } = cluster();
    for (const each of group.machines) each.command('RESET', (admin) => admin.reset(true));
    const deafness = vi.spyOn(b, 'receive').mockImplementation(() => {});
    a.command('MEET', (admin) => admin.meet(b.ip, SERVER_PORT, BUS_PORT));
    group.run(TIMEOUT_MS / 4);
    expect(deafness.mock.calls.map(([{ type }]) => type)).toContain('meet');
    deafness.mockRestore();
    b.dies(false);
    b.start();
    expect(group.runUntil(() => b.view.nodes.has(a.id), TIMEOUT_MS)).toBe(true);
  });

  it('a second replica follows through two failovers in a row (Redis 15530, Valkey 782, 573)', () => {
    const { a, agree, b, group, ra, rb } = cluster();
    rb.command('REPLICATE', (admin) => admin.replicate(a.id));
    for (const { settings } of group.machines) Object.assign(settings, { allowsMigration: false });
    agree();
    for (const next of [ra, a]) {
      next.command('FAILOVER', (admin) => admin.failover('force'));
      expect(group.runUntil(() => next.acceptsWrites, TIMEOUT_MS)).toBe(true);
      agree();
      expect(rb.view.myself.master!.id).toBe(next.id);
      expect(b.view.nodes.get(rb.id)!.shardId).toBe(next.view.myself.shardId);
    }
  });

  it("a replica follows its master's last slot, although SETSLOT came first (Valkey 981)", () => {
    const { a, agree, b, ra } = cluster();
    const slots = [...Array(16384).keys()].filter(
      (slot) => a.view.slots.ownerOf(slot) === a.view.myself,
    );
    ra.command('SETSLOT', () => {
      for (const slot of slots) mirrorSetslot(ra.view, slot, 'NODE', b.id);
    });
    b.takesSlots(slots, a.view.currentEpoch);
    agree();
    expect(ra.view.myself.master!.id).toBe(b.id);
  });
});

describe('elections', () => {
  function large(seed: number) {
    const group = new Group(new World(seed), 10, 5);
    group.start();
    group.run(2 * TIMEOUT_MS);
    return group;
  }

  it.each([1, 2, 3])('repair the loss of a zone within 2.5 node timeouts (seed %i)', (seed) => {
    expect(zoneRepair(24, TIMEOUT_MS, seed).timeouts).toBeLessThan(2.5);
  });

  it.each([1, 2, 3])('of several shards in one epoch are repeated at once (seed %i)', (seed) => {
    const group = large(seed);
    const replicas = group.machines.slice(5);
    for (const replica of replicas) replica.command('FAILOVER', (admin) => admin.failover('force'));
    group.run(TIMEOUT_MS / 2);
    expect(replicas.filter(({ view }) => !view.myself.isVoter)).toHaveLength(0);
  });

  it('leave time for further TAKEOVERs after the one that restores the majority', () => {
    const group = large(1);
    for (const master of group.machines.slice(0, 3)) master.dies(false);
    group.run(2 * TIMEOUT_MS);
    const [first, ...others] = group.machines.slice(5, 8);
    first.command('TAKEOVER', (admin) => admin.failover('takeover'));
    group.run(400);
    expect(others.map(({ view }) => view.myself.isMaster)).toEqual([false, false]);
    group.run(TIMEOUT_MS / 2);
    expect(others.map(({ view }) => view.myself.isMaster)).toEqual([true, true]);
  });
});

it('A dead node is dialed less and less often, and at once when it is back', () => {
  const { a, group, rb } = cluster();
  rb.dies(false);
  group.run(30_000);
  const connect = vi.spyOn(a, 'connect');
  group.run(30_000);
  expect(connect).toHaveBeenCalledTimes(10);
  rb.start();
  group.run(400);
  expect(disorder(group)).toBeUndefined();
});

it('a replica that gets an old FAIL message does not make the others fail its master', () => {
  const { a, group, ra } = cluster();
  ra.command('FAIL', () => ra.state.failures.markFail(ra.view.nodes.get(a.id)));
  group.runUntil(() => ra.view.myself.isMaster, 3 * TIMEOUT_MS);
  expect([a, ra].map(({ view }) => view.myself.isMaster)).toEqual([true, false]);
});
