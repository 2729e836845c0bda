/**
 * `createCluster`: a complete Redis Cluster in this process. Each node starts from a prepared nodes.conf, so
 * no CLUSTER MEET or slot assignment is needed.
 */
import { firstNodesFiles } from '../../cluster/bootstrap.js';
import type { ClusterNode } from '../../cluster/state/cluster-node.js';
import type { ClusterView } from '../../cluster/state/view.js';
import { keySlot } from '../../keyspace/key-slot.js';
import type { ServerContext } from '../embedded-boot.js';
import { FORM_DEFAULTS } from '../form-defaults.js';
import { keepAwake } from '../keep-awake.js';
import type { StartOptions } from '../own-options.js';
import { prepare } from '../preparation.js';
import { summarizeAs } from '../summaries.js';
import { addressesOf, Deployment, expectCount, refusalOf } from './deployment.js';
import type { Member } from './member.js';
import type { CreateClusterOptions, RespdCluster, RespdNode, SlotMove } from './types.js';

/**
 * Starts a cluster in this process. Resolves when every node reports `cluster_state:ok`, and every replica is
 * in sync and known to the other nodes.
 * @throws the errors of `createServer`, or Error if the cluster is not ready after 30 seconds
 */
export function createCluster(options: CreateClusterOptions = {}): Promise<RespdCluster> {
  return keepAwake(() => startCluster(options, {}));
}

export async function startCluster(
  options: CreateClusterOptions,
  context: ServerContext,
): Promise<LocalCluster> {
  const { commands, start } = await prepare('createCluster', options);
  const { masters = 3, replicas = masters === 1 ? 0 : 1, ...common } = start;
  expectCount('masters', masters, 1);
  expectCount('replicas', replicas, 0);
  return new LocalCluster(common, context, masters, masters * (1 + replicas)).start(commands);
}

export class LocalCluster extends Deployment implements RespdCluster {
  private readonly openMoves = new Set<SlotMove>();

  constructor(
    options: StartOptions,
    context: ServerContext,
    private readonly masterCount: number,
    private readonly nodeCount: number,
  ) {
    super(
      { ...FORM_DEFAULTS.embeddedCluster, ...options, 'cluster-enabled': true },
      context,
      nodeCount,
    );
    summarizeAs(this, 'RespdCluster', () => ({ nodes: this.nodes.map((node) => node.summary) }));
  }

  protected async build(): Promise<void> {
    await this.addFirst(this.nodeCount > this.masterCount ? 'replicas' : 'none');
    for (let i = 1; i < this.nodeCount; i++) await this.add(`node ${i}`, this.options);
    const planned = this.nodes.map((node) => ({ id: idOf(node), ip: node.host, ...node.ports }));
    const files = firstNodesFiles(planned, this.masterCount);
    for (const [i, node] of this.nodes.entries()) {
      node.core.cluster!.restore(files[i]);
      node.server.begin();
    }
  }

  get addresses(): { host: string; port: number }[] {
    return addressesOf(this.nodes);
  }

  protected get timeoutMs(): number {
    return this.view.settings.nodeTimeoutMs;
  }

  /** The view of the node that knows the highest config epoch, which is the most likely to be current. */
  private get view(): ClusterView {
    const views = [...this.mainSide, ...this.nodes].map(viewOf);
    const newest = ({ all }: ClusterView) => Math.max(...all.map(({ configEpoch }) => configEpoch));
    return views.sort((a, b) => newest(b) - newest(a))[0]!;
  }

  private memberOf(known: ClusterNode | undefined): Member | undefined {
    return this.nodes.find((node) => idOf(node) === known?.id);
  }

  get masters(): Member[] {
    return [...new Set(this.view.slots.owners)].flatMap((owner) => this.memberOf(owner) ?? []);
  }

  masterOf(key: string): Member {
    const master = this.memberOf(this.view.slots.owners[slotOf(key)]);
    if (master === undefined) throw new Error(`No node owns slot ${slotOf(key)}.`);
    return master;
  }

  replicasOf(master: RespdNode): Member[] {
    const id = idOf(this.member(master));
    return this.nodes.filter((node) => viewOf(node).myself.master?.id === id);
  }

  protected unmetCondition(nodes: readonly Member[]): string | undefined {
    for (const node of nodes) {
      const { all, isUp, myself } = viewOf(node);
      const lost = all.find((one) => one.isVoter && !nodes.some((other) => idOf(other) === one.id));
      if (lost !== undefined)
        return `no replica was promoted for ${this.memberOf(lost)?.name ?? lost.id}`;
      if (!isUp) return `${node.name} says that the cluster is down`;
      const master = this.memberOf(myself.master);
      if (master !== undefined && !node.follows(master))
        return `${node.name} has no link to its master`;
      const mistaken = nodes.find((other) => other !== node && !knows(other, myself));
      if (mistaken !== undefined) return `${mistaken.name} has a stale view of ${node.name}`;
    }
    return undefined;
  }

  async failover(master: RespdNode): Promise<RespdNode> {
    const { mainSide } = this;
    const successor = this.replicasOf(master).find((node) => mainSide.includes(node));
    if (successor === undefined) throw new Error(`${master.name} has no running replica.`);
    const force = mainSide.includes(this.member(master)) ? [] : ['FORCE'];
    const begin = () => successor.server.direct.run(['CLUSTER', 'FAILOVER', ...force]);
    await this.until(() => {
      if (successor.role === 'master') return undefined;
      // On an overloaded machine, an attempt can time out, or find the bus link down.
      const { state } = successor.core.cluster!;
      const refusal = state.isFailingOver ? undefined : refusalOf(begin);
      return `${successor.name} was not elected${refusal ? `: ${refusal}` : ''}`;
    });
    await this.settled();
    return successor;
  }

  async openSlot(key: string, wanted?: RespdNode): Promise<SlotMove> {
    const { masters } = this;
    const slot = slotOf(key);
    const source = this.masterOf(key);
    const target = this.member(wanted ?? masters[(masters.indexOf(source) + 1) % masters.length]!);
    if (target === source) throw new Error('Moving a slot requires at least two masters.');
    const setSlot = (at: Member, how: string, whom: Member) =>
      at.server.direct.run(['CLUSTER', 'SETSLOT', slot, how, idOf(whom)]);
    const { databases } = source.core.keyspace;
    setSlot(target, 'IMPORTING', source);
    setSlot(source, 'MIGRATING', target);
    const move: SlotMove = {
      move: async (...keys) => {
        const other = keys.find((one) => slotOf(one) !== slot);
        if (other !== undefined) throw new RangeError(`${other} is not in the slot of ${key}.`);
        for (const { index } of databases) {
          for (const one of keys) moveKey(Buffer.from(one), index, source, target);
        }
      },
      finish: async () => {
        this.openMoves.delete(move);
        const request = ['CLUSTER', 'GETKEYSINSLOT', slot, viewOf(source).facts.keysIn(slot)];
        for (const { index } of databases) {
          const names = source.server.direct.run(request, index) as Buffer[];
          for (const name of names) moveKey(name, index, source, target);
        }
        for (const node of [target, source]) setSlot(node, 'NODE', target);
        await this.settled();
      },
    };
    this.openMoves.add(move);
    return move;
  }

  protected async resetTopology(): Promise<void> {
    for (const move of this.openMoves) await move.finish();
  }
}

function moveKey(name: Buffer, db: number, source: Member, target: Member): void {
  const { direct } = source.server;
  const expiresMs = Math.max(0, direct.run(['PEXPIRETIME', name], db) as number);
  const payload = direct.run(['DUMP', name], db) as Buffer | null;
  if (payload === null) return;
  target.server.direct.run(['RESTORE', name, expiresMs, payload, 'ABSTTL'], db);
  for (const flag of direct.run(['BLESS', 'GET', name], db) as Buffer[])
    target.server.direct.run(['BLESS', 'SET', name, flag], db);
  direct.run(['DEL', name], db);
}

/** Whether `node` has an open bus link to `truth`, and sees its role and slots as `truth` itself does. */
function knows(node: Member, truth: ClusterNode): boolean {
  const known = viewOf(node).nodes.get(truth.id);
  if (!known?.isWorking || !known.link?.isOpen || known.master?.id !== truth.master?.id)
    return false;
  return truth.isMaster ? Buffer.compare(known.slots, truth.slots) === 0 : known.offset > 0;
}

function viewOf({ core }: Member): ClusterView {
  return core.cluster!.state.view;
}

function idOf(node: Member): string {
  return viewOf(node).myself.id;
}

function slotOf(key: string): number {
  const bytes = Buffer.from(key);
  return keySlot(bytes, 0, bytes.length);
}
