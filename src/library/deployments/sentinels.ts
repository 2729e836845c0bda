/** `createSentinels`: a master, its replicas and the Sentinels that monitor them, in this process. */
import type { Group } from '../../sentinel/state/group.js';
import type { ServerContext } from '../embedded-boot.js';
import { keepAwake } from '../keep-awake.js';
import { expect, type StartOptions } from '../own-options.js';
import { prepare } from '../preparation.js';
import { summarizeAs } from '../summaries.js';
import { until } from '../until.js';
import {
  addressesOf,
  DEFAULT_TIMEOUT_MS,
  Deployment,
  expectCount,
  refusalOf,
} from './deployment.js';
import type { Member } from './member.js';
import {
  expectTwoMembers,
  groupOptions,
  groupSizeOf,
  isInGroup,
  whyGroupIsUnsettled,
} from './synchronous.js';
import type { CreateSentinelsOptions, RespdNode, RespdSentinels } from './types.js';

interface Plan {
  readonly name: string;
  readonly sentinels: number;
  readonly replicas: number;
  readonly quorum: number;
  readonly downAfterMs: number;
  /** The number of members of the synchronous group, which are the first nodes; 0 without one. */
  readonly groupSize: number;
}

/** Shorter periods than the defaults (see SENTINEL DEBUG), so that a test need not wait 10 s for the next INFO. */
const PERIODS = {
  'info-period': 250,
  'ping-period': 250,
  'ask-period': 250,
  'publish-period': 250,
};
/** `failover-timeout`, as a multiple of `down-after-milliseconds`. */
const FAILOVER_TIMEOUT = 3;
const MIN_FAILOVER_TIMEOUT_MS = 3000;
/** The least timeouts while `failover()` retries. They bound the election and the handover. */
const RETRY_TIMEOUTS_MS = { 'down-after-milliseconds': 10_000, 'failover-timeout': 30_000 };
/** The options that also apply to the Sentinels. */
const SHARED =
  /^(bind|clock|emulate|redis-version|keepsProcess|log.*|port|protected-mode|random|startMs|tls-.*)$/;

/**
 * Starts a master, its replicas and Sentinels in this process. Resolves when the replicas are in sync and
 * every Sentinel knows all other nodes.
 * @throws the errors of `createServer`, or Error if the nodes are not ready after 30 seconds
 */
export function createSentinels(options: CreateSentinelsOptions = {}): Promise<RespdSentinels> {
  return keepAwake(() => startSentinels(options, {}));
}

export async function startSentinels(
  options: CreateSentinelsOptions,
  context: ServerContext,
): Promise<LocalSentinels> {
  const { commands, start } = await prepare('createSentinels', options);
  const { name = 'mymaster', sentinels = 3, replicas = 2, synchronous = false, ...others } = start;
  const {
    quorum = (sentinels >> 1) + 1,
    'down-after-milliseconds': downAfterMs = 1000,
    ...common
  } = others;
  expectCount('sentinels', sentinels, 1);
  expectCount('replicas', replicas, 0);
  expectCount('quorum', quorum, 1);
  expectCount('down-after-milliseconds', downAfterMs, 1);
  expect('name', typeof name === 'string', 'a string');
  return new LocalSentinels(common, context, {
    name,
    sentinels,
    replicas,
    quorum,
    downAfterMs,
    groupSize: groupSizeOf(synchronous, replicas),
  }).start(commands);
}

export class LocalSentinels extends Deployment implements RespdSentinels {
  readonly name: string;
  readonly sentinels: Member[] = [];
  /** Whether `reset` makes the first node the master again, because REDIS_URL names it. */
  failsBack = false;
  protected readonly timeoutMs: number;

  constructor(
    options: StartOptions,
    context: ServerContext,
    private readonly plan: Plan,
  ) {
    super(options, context, 1 + plan.replicas + plan.sentinels);
    this.name = plan.name;
    this.timeoutMs = plan.downAfterMs;
    summarizeAs(this, 'RespdSentinels', () => ({
      name: this.name,
      nodes: this.nodes.map((node) => node.summary),
    }));
  }

  protected async build(): Promise<void> {
    const { options, plan, sentinels } = this;
    const own = (index: number) => groupOptions(index, plan.groupSize);
    if (plan.groupSize > 0) options['synchronous-timeout'] ??= plan.downAfterMs;
    const master = await this.addFirst('sentinels', own(0));
    const replicaof = { host: master.host, port: master.port };
    for (let i = 1; i <= plan.replicas; i++)
      await this.add(`node ${i}`, { ...options, ...own(i), replicaof });
    const shared = Object.fromEntries(
      Object.entries(options).filter(([name]) => SHARED.test(name)),
    );
    for (let i = 0; i < plan.sentinels; i++)
      sentinels.push(await this.add(`sentinel ${i}`, shared, true));
    const lines = this.directives(master).map((words, i) => ({
      words,
      line: i + 1,
      text: `sentinel ${words[0]}`,
    }));
    for (const { core } of sentinels) {
      Object.assign(core.sentinel!.state.view.periods, PERIODS);
      core.sentinel!.configure(lines);
    }
    // A master without a term would refuse the other replicas, and they retry only when time has passed.
    for (const { server } of this.nodes.slice(0, plan.groupSize)) server.begin();
    const { replication } = master.core;
    await until(
      () => (replication.isPassive ? replication.member!.waitReason : undefined),
      DEFAULT_TIMEOUT_MS,
    );
    for (const { server } of this.nodes.slice(plan.groupSize)) server.begin();
  }

  /** The Sentinels' configuration. It lists every node, so that no discovery is needed. */
  private directives(master: Member): string[][] {
    const { downAfterMs, name, quorum, replicas } = this.plan;
    const { masterauth, masteruser } = master.core.config.values;
    const others = this.nodes
      .slice(1)
      .map(({ host, core, port, role }) =>
        role === 'sentinel'
          ? ['known-sentinel', host, port, core.runId]
          : ['known-replica', host, port],
      );
    return [
      ['monitor', master.host, master.port, quorum],
      ['down-after-milliseconds', downAfterMs],
      ['failover-timeout', Math.max(FAILOVER_TIMEOUT * downAfterMs, MIN_FAILOVER_TIMEOUT_MS)],
      ['parallel-syncs', replicas + 1],
      ['auth-user', masteruser],
      ['auth-pass', masterauth],
      ...others,
    ].map(([directive, ...values]) => [directive, name, ...values].map(String));
  }

  get addresses(): { host: string; port: number }[] {
    return addressesOf(this.sentinels);
  }

  get master(): Member {
    const [newest] = this.sentinels.map(groupOf).sort((a, b) => b.configEpoch - a.configEpoch);
    return this.nodes.find(({ port }) => port === newest!.currentMaster.address.port)!;
  }

  get masters(): Member[] {
    return [this.master];
  }

  get replicas(): Member[] {
    const { master } = this;
    return this.nodes.filter((node) => node.role !== 'sentinel' && node !== master);
  }

  /** Also runs the work that would otherwise wait for the next cron tick. */
  protected override unmetConditionAtStart(): string | undefined {
    const { master, replicas, sentinels } = this;
    master.core.replication.fullSyncs.startIfReady();
    if (replicas.every((node) => node.follows(master))) {
      for (const { core } of sentinels) core.sentinel!.state.tick();
    }
    return super.unmetConditionAtStart();
  }

  protected unmetCondition(side: readonly Member[]): string | undefined {
    const { master } = this;
    expectTwoMembers(master, side);
    const nodes = side.filter((node) => !(isInGroup(node) && master.unreachable.has(node)));
    if (!nodes.includes(master) || master.role !== 'master')
      return `no replica was promoted for ${master.name}`;
    const ofGroup = whyGroupIsUnsettled(master, nodes);
    if (ofGroup !== undefined) return ofGroup;
    for (const node of nodes) {
      if (node.role === 'sentinel') {
        const unknown = nodes.find((other) => other !== node && !knows(groupOf(node), other));
        if (unknown !== undefined) return `${node.name} has a stale view of ${unknown.name}`;
      } else if (node !== master && !node.follows(master))
        return `${node.name} does not follow ${master.name}`;
    }
    return undefined;
  }

  /** Fails back to the first node, by letting the Sentinels choose no other. */
  protected async resetTopology(): Promise<void> {
    const [first] = this.nodes;
    if (!this.failsBack || this.master === first) return;
    const others = this.replicas.filter((node) => node !== first);
    const priorities = others.map(({ core }) => core.config.values['replica-priority']);
    const announce = (wanted: readonly number[]) => {
      for (const [i, { core }] of others.entries())
        core.config.force('replica-priority', wanted[i]!);
      return this.until(() => {
        const known = this.sentinels.flatMap((sentinel) => [...groupOf(sentinel).servers]);
        const stale = others.find(({ port }, i) =>
          known.some(
            ({ address, report }) => address.port === port && report.priority !== wanted[i],
          ),
        );
        return stale && `a Sentinel has a stale priority of ${stale.name}`;
      });
    };
    try {
      await announce(priorities.map(() => 0));
      await this.failover();
    } finally {
      await announce(priorities);
    }
  }

  async failover(): Promise<RespdNode> {
    const { mainSide, master, name } = this;
    const leader = mainSide.find(({ role }) => role === 'sentinel');
    if (leader === undefined) throw new Error('No Sentinel is running.');
    const mayBePromoted = (node: Member) =>
      mainSide.includes(node) && node.core.config.values['replica-priority'] !== 0;
    if (!this.replicas.some(mayBePromoted))
      throw new Error('NOGOODSLAVE No suitable replica to promote');
    expectTwoMembers(master, mainSide);
    const { admin, view } = leader.core.sentinel!.state;
    let attempts = 0;
    let restores: (() => void)[] = [];
    const begin = () => {
      const isCoordinated = mainSide.includes(master);
      view.wake();
      admin.failover(groupOf(leader), isCoordinated ? 'coordinated' : 'forced');
      // A machine that was too slow for the first attempt is too slow for another with the same timeouts.
      if (isCoordinated && ++attempts === 2)
        restores = mainSide.filter(({ role }) => role === 'sentinel').map(extendTimeouts);
    };
    try {
      await this.until(() => {
        if (this.master !== master) return this.unmetCondition(this.mainSide);
        // On an overloaded machine, an attempt can time out, or find a node SDOWN for a moment.
        const isBusy = mainSide.some((node) => node.role === 'sentinel' && groupOf(node).failover);
        const refusal = isBusy ? undefined : refusalOf(begin);
        return `${name} still has the same master${refusal ? `: ${refusal}` : ''}`;
      });
    } finally {
      for (const restore of restores) restore();
    }
    return this.master;
  }
}

function groupOf({ core }: Member): Group {
  return [...core.sentinel!.state.view.groups.values()][0]!;
}

/** Raises a Sentinel's timeouts to RETRY_TIMEOUTS_MS. @returns a function that restores them */
function extendTimeouts(sentinel: Member): () => void {
  const { options } = groupOf(sentinel);
  const names = Object.keys(RETRY_TIMEOUTS_MS) as (keyof typeof RETRY_TIMEOUTS_MS)[];
  const before = Object.fromEntries(names.map((name) => [name, options[name]]));
  for (const name of names) options[name] = Math.max(options[name], RETRY_TIMEOUTS_MS[name]);
  return () => Object.assign(options, before);
}

/** Whether a Sentinel can reach the node and knows its current role. */
function knows({ failover, peers, servers }: Group, { port, role }: Member): boolean {
  const known = [...servers, ...peers].find(({ address }) => address.port === port);
  if (!known?.isWorking || failover !== undefined) return false;
  if (known.kind === 'sentinel') return true;
  const { info, kind, report } = known;
  return (
    info !== undefined &&
    report.role === kind &&
    (kind === 'master') === (role === 'master') &&
    report.linkDownMs === 0
  );
}
