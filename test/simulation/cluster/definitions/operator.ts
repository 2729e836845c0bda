/** The operator: adds nodes that have a past, moves slots to them, resets nodes, restores backups and reuses addresses. */
import { SLOT_COUNT, slotOfName } from '../../../../src/keyspace/key-slot.js';
import type { Fault } from '../../faults.js';
import { BUS_PORT, SERVER_PORT } from '../../ports.js';
import type { Draws } from '../../random.js';
import type { World } from '../../world.js';
import type { Caller } from '../servers/caller.js';
import { ALIAS, createCommand, FOREIGN, NAMES, PREFIXES, STABLE, TAGS } from './data.js';
import type { History } from './history.js';
import type { SearchNode } from './search-node.js';

/** The longest wait between adding a node and giving it a slot. */
const JOIN_MS = 1500;
const MEET_MS = 300;
const RETRY_MS = 50;
const ALL_SLOTS = `CLUSTER ADDSLOTSRANGE 0 ${SLOT_COUNT - 1}`;

export class Operator {
  readonly counts = {
    joins: 0,
    resets: 0,
    pastsWithSlots: 0,
    pastsWithPeers: 0,
    pastsInClusters: 0,
    restores: 0,
    rollbacks: 0,
    reuses: 0,
  };
  /** The time of the last step that has been scheduled. */
  busyUntilUs = 0;
  private readonly backups = new Map<SearchNode, Map<string, Buffer>>();
  private backupUs = 0;
  private isSpareUnknown = true;

  /** @param stranger a node outside the cluster, with which the spare node may have a past */
  constructor(
    private readonly world: World,
    private readonly nodes: readonly SearchNode[],
    private readonly stranger: SearchNode,
    private readonly shards: readonly (readonly SearchNode[])[],
    private readonly history: History,
    private readonly newCaller: () => Caller,
  ) {
    stranger.isDetached = true;
  }

  /** The nodes that are meant to be in the cluster. */
  get members(): readonly SearchNode[] {
    return this.stranger.isDetached ? this.nodes : [...this.nodes, this.stranger];
  }

  act({ a, atMs, b, forMs, kind, size }: Fault): void {
    const { counts, nodes, shards, world } = this;
    const node = nodes[a]!;
    if (kind === 'backup') this.backUp();
    else if (kind === 'restore') this.restore(shards[a % shards.length]!, forMs);
    else if (kind === 'join')
      this.join(node.isServing ? nodes.at(-1)! : node, world.draws(`join at ${atMs}`));
    else if (kind === 'reshard') this.reshard(world.draws(`reshard at ${atMs}`));
    else if (kind === 'failover') {
      const replica = nodes.find(({ view }) => !view.myself.isMaster);
      if (replica !== undefined)
        this.order(replica, [`CLUSTER FAILOVER${size < 0.5 ? '' : ' FORCE'}`]);
    } else if (kind === 'reuse') {
      nodes[b]!.takesAddressOf(node, forMs);
      counts.reuses++;
    } else {
      const gapMs = size < 0.5 ? 0 : size * 500;
      for (const [i, shard] of shards.entries())
        this.after(i * gapMs, () => this.restore(shard, 1));
      counts.rollbacks++;
    }
  }

  backUp(): void {
    this.backupUs = this.world.nowUs;
    for (const node of this.shards.flat()) {
      const { disk } = node;
      this.backups.set(
        node,
        new Map(disk.paths().map((path) => [path, Buffer.from(disk.get(path)!)])),
      );
    }
  }

  /** Introduces the nodes that do not know each other's address, as after a restore or a reset. */
  introduce(): void {
    this.isSpareUnknown = false;
    const ready = this.members.filter((node) => node.isReady && !node.isDetached);
    for (const node of ready) {
      const knows = (one: SearchNode, { host, view }: SearchNode) =>
        one.view.nodes.get(view.myself.id)?.ip === host.address;
      const strangers = ready.filter((other) => other !== node && !knows(other, node));
      this.order(node, strangers.map(meetCommand));
    }
  }

  /** Lets the clients use a node while it knows the owners of all slots. */
  admit(node: SearchNode): void {
    node.isOutside = node.isDetached || node.view.slots.assigned < SLOT_COUNT;
  }

  private restore(shard: readonly SearchNode[], downMs: number): void {
    for (const node of shard) {
      const { disk } = node;
      node.dies(false);
      node.host.hasPower = true;
      this.world.milestone(node.host, 'is RESTORED');
      for (const path of disk.paths()) disk.remove(path);
      disk.crash((count) => count);
      for (const [path, content] of this.backups.get(node)!) disk.put(path, content);
      node.keys.clear();
      node.startsAfter(downMs);
    }
    for (const request of this.history.requests)
      if (request.endedUs > this.backupUs) request.restores++;
    this.counts.restores++;
  }

  /** Adds the spare node if it is outside, and moves a slot with keys to it. */
  private reshard(draws: Draws): void {
    const spare = this.nodes.at(-1)!;
    const slot = slotOfName(draws.pick(TAGS));
    if (spare.isOutside) this.join(spare, draws);
    this.after(spare.isOutside ? draws.below(JOIN_MS) : 0, () => {
      const source = this.nodes.find((node) => node.owns(slot));
      if (source === undefined || spare.isOutside) return;
      this.order(source, [
        `CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE ${spare.view.myself.id}`,
      ]);
    });
  }

  private join(node: SearchNode, draws: Draws): void {
    const { counts, history, nodes } = this;
    const isInUse = history.requests.some(
      (each) => each.node === node && history.isRunning(each, node),
    );
    if (!node.isReady || node.isServing || isInUse || node.isDetached) return;
    // A replica whose master does not serve may have the shard's only data.
    const { master } = node.view.myself;
    if (
      master &&
      !nodes.some(
        ({ isReady, isServing, view }) => isReady && isServing && view.myself.id === master.id,
      )
    )
      return;
    const {
      all,
      myself: { id },
    } = node.view;
    // A backup would bring back an ID that the others have banned.
    const isHard = !this.backups.has(node) && draws.chance(0.5);
    const reset = all.length > 1 ? [`CLUSTER RESET ${isHard ? 'HARD' : 'SOFT'}`] : [];
    const others = this.members.filter((other) => other !== node);
    node.isDetached = true;
    this.admit(node);
    this.order(node, reset, () => {
      if (node.view.myself.id !== id)
        for (const other of others) this.order(other, [`CLUSTER FORGET ${id}`]);
      const meet = () => {
        node.isDetached = false;
        this.order(node, [meetCommand(draws.pick(nodes.filter((other) => other !== node)))]);
      };
      if (node.view.all.length > 1) return meet();
      counts[reset.length > 0 ? 'resets' : 'joins']++;
      this.useElsewhere(node, draws, () => this.after(draws.pick([0, 0, 700]), meet));
    });
  }

  /** Gives a node a past: on its own, with all slots, beside another fresh node, or in another cluster. */
  private useElsewhere(node: SearchNode, draws: Draws, then: () => void): void {
    const { counts, stranger } = this;
    // A node that the cluster may still know would take the slots over, as in Redis.
    const isUnknown = node === this.nodes.at(-1) && this.isSpareUnknown;
    if (isUnknown) this.isSpareUnknown = false;
    const hasSlots = isUnknown && draws.chance(0.5);
    const hasPeer = isUnknown && stranger.isReady && draws.chance(0.5);
    const past = [...drawPast(draws), ...(draws.chance(0.2) ? ['FLUSHALL'] : [])];
    const setup = [...(hasSlots ? [ALL_SLOTS] : []), ...(hasPeer ? [meetCommand(stranger)] : [])];
    if (hasSlots) counts[hasPeer ? 'pastsInClusters' : 'pastsWithSlots']++;
    else if (hasPeer) counts.pastsWithPeers++;
    const leave = () => {
      if (hasSlots) return this.release(node, then);
      // Two nodes that know each other join together.
      if (hasPeer) stranger.isDetached = false;
      then();
    };
    this.order(node, setup, () =>
      this.after(hasPeer ? MEET_MS : 0, () => this.order(node, past, leave)),
    );
  }

  /** Frees a node of its slots and of the stranger, without CLUSTER RESET. */
  private release(node: SearchNode, then: () => void): void {
    const { stranger } = this;
    const { all, myself } = node.view;
    const peers = all.filter((other) => other !== myself);
    if (node.isReady && peers.length === 0 && myself.slotCount === 0) {
      then();
      return;
    }
    const forget = peers.map(({ id }) => `CLUSTER FORGET ${id}`);
    this.order(stranger, ['CLUSTER RESET HARD'], () =>
      this.order(node, [...forget, 'CLUSTER FLUSHSLOTS', 'CLUSTER SAVECONFIG'], () =>
        this.after(RETRY_MS, () => this.release(node, then)),
      ),
    );
  }

  /** Sends commands one after the other. */
  private order(
    node: SearchNode,
    commands: readonly string[],
    then: () => void = () => {},
    caller: Caller = this.newCaller(),
  ): void {
    const [command, ...rest] = commands;
    if (command === undefined || !node.isReady) {
      then();
      return;
    }
    this.world.milestone(node.host, `is sent by the operator ${command}`);
    caller.call(node.host.address, command.split(' '), () => this.order(node, rest, then, caller));
  }

  private after(ms: number, run: () => void): void {
    const { atUs } = this.world.after(ms * 1000, undefined, 'operator', run);
    this.busyUntilUs = Math.max(this.busyUntilUs, atUs);
  }
}

function meetCommand({ host }: SearchNode): string {
  return `CLUSTER MEET ${host.address} ${SERVER_PORT} ${BUS_PORT}`;
}

/** What a node does elsewhere, mostly with the names and prefixes that the cluster uses. */
function drawPast(draws: Draws): string[] {
  return [STABLE, ...NAMES, 'own'].flatMap((name) => {
    const drop = `FT.DROPINDEX ${name} DD`;
    const create = createCommand(
      name,
      draws.pick([STABLE, ...PREFIXES]),
      FOREIGN,
      draws.chance(0.3),
    );
    const alter = `FT.ALTER ${name} SCHEMA ADD ${FOREIGN} TAG`;
    return draws.pick([
      [],
      [],
      [create, drop],
      [drop, create],
      [alter],
      [create, `FT.ALIASUPDATE ${ALIAS} ${name}`],
    ]);
  });
}
