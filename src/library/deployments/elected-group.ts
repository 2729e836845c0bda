/** `createGroup`: three members that elect their master, in this process, behind one address. */
import { ConfigError } from '../../server/config/config-error.js';
import { ELECTING_SIZE } from '../../server/config/types/group.js';
import { addressText } from '../../text/host-port.js';
import type { ServerContext } from '../embedded-boot.js';
import { FORM_DEFAULTS } from '../form-defaults.js';
import { keepAwake } from '../keep-awake.js';
import { expect, type StartOptions } from '../own-options.js';
import { prepare } from '../preparation.js';
import { summarizeAs } from '../summaries.js';
import { until } from '../until.js';
import { Balancer } from './balancer.js';
import { addressesOf, DEFAULT_TIMEOUT_MS, Deployment, refusalOf } from './deployment.js';
import type { Member } from './member.js';
import { expectTwoMembers, whyGroupIsUnsettled } from './synchronous.js';
import type { CreateGroupOptions, RespdGroup, RespdNode } from './types.js';

const DEFAULT_NAME = 'mymaster';
const TIMEOUT = 'synchronous-failover-timeout';

/**
 * Starts a synchronous group of three members in this process. Resolves when they have elected a master, and
 * both others acknowledge its writes.
 * @throws the errors of `createServer`, or Error if the members are not ready after 30 seconds
 */
export function createGroup(options: CreateGroupOptions = {}): Promise<RespdGroup> {
  return keepAwake(() => startGroup(options, {}));
}

export async function startGroup(
  options: CreateGroupOptions,
  context: ServerContext,
): Promise<LocalGroup> {
  const { commands, start } = await prepare('createGroup', options);
  const { name = DEFAULT_NAME, ...common } = start;
  expect('name', typeof name === 'string', 'a string');
  return new LocalGroup({ ...FORM_DEFAULTS.embeddedGroup, ...common }, context, name).start(
    commands,
  );
}

export class LocalGroup extends Deployment implements RespdGroup {
  url = '';
  port = 0;
  protected timeoutMs = 0;
  private balancer: Balancer | undefined = undefined;
  private lastMaster: Member | undefined = undefined;

  constructor(
    options: StartOptions,
    context: ServerContext,
    readonly name: string,
  ) {
    super(options, context, ELECTING_SIZE);
    summarizeAs(this, 'RespdGroup', () => ({
      name: this.name,
      port: this.port,
      nodes: this.nodes.map((node) => node.summary),
    }));
  }

  /** The list needs the ports that the system chooses, so each server starts once without it. */
  protected async build(): Promise<void> {
    const { name, nodes, options } = this;
    const directive = options['tls-port'] ? 'tls-port' : 'port';
    const fixedPort = Number(options[directive]) || 0;
    if (fixedPort > 0) options[directive] = fixedPort + 1;
    const { core, host } = await this.addFirst('sentinels');
    if (core.network.groupPort === 0)
      throw new ConfigError('CONFLICT', "the group's url leads to this port", {
        directive: 'synchronous-port',
      });
    this.timeoutMs = core.config.values[TIMEOUT];
    this.balancer = new Balancer(core.log, () => this.entrance?.core.network.groupPort);
    await this.balancer.listen(host, fixedPort);
    this.port = this.balancer.port;
    this.url = nodes[0]!.server.groupUrl.replace(/\d+$/, `${this.port}`);
    while (nodes.length < ELECTING_SIZE) await this.add(`node ${nodes.length}`, options);
    const members = nodes.map(({ host, port }) => addressText(host, port));
    await Promise.all(nodes.map(({ server }) => server.kill()));
    for (const [at, { server }] of nodes.entries()) {
      const seat = { name, seat: at + 1, size: ELECTING_SIZE };
      server.amend({ 'synchronous-members': members });
      if (name !== DEFAULT_NAME) server.amend({ 'synchronous-group': seat });
      await server.restart({ data: false });
    }
    await this.patiently(() => until(() => this.unmetConditionAtStart(), DEFAULT_TIMEOUT_MS));
  }

  /** Lifts the failover timeout. All TLS handshakes share one thread, so with little CPU they would outlast it. */
  private async patiently(work: () => Promise<void>): Promise<void> {
    const configs = this.nodes.map(({ core }) => core.config);
    const before = configs.map(({ values }) => values[TIMEOUT]);
    for (const config of configs) config.force(TIMEOUT, DEFAULT_TIMEOUT_MS);
    try {
      await work();
    } finally {
      for (const [i, config] of configs.entries()) config.force(TIMEOUT, before[i]!);
    }
  }

  /** Another member is preferred to the master, because it closes its connections when the master is frozen. */
  private get entrance(): Member | undefined {
    const { mainSide, master } = this;
    const open = mainSide.filter(({ core }) => core.network.groupPort !== 0);
    const others = open.filter((node) => node !== master && !node.unreachable.has(master));
    return others[0] ?? open.find(isInService) ?? open[0];
  }

  override async close(): Promise<void> {
    await Promise.all([this.balancer?.close(), super.close()]);
  }

  get addresses(): { host: string; port: number }[] {
    return addressesOf(this.nodes);
  }

  get master(): Member {
    const masters = this.nodes.filter((node) => node.state !== 'killed' && termOf(node) > 0);
    this.lastMaster = masters.sort((a, b) => termOf(b) - termOf(a))[0] ?? this.lastMaster;
    return this.lastMaster ?? this.nodes[0]!;
  }

  get masters(): Member[] {
    return [this.master];
  }

  get replicas(): Member[] {
    const { master } = this;
    return this.nodes.filter((node) => node !== master);
  }

  /** Also runs the work that would otherwise wait for the next tick. */
  protected override unmetConditionAtStart(): string | undefined {
    this.master.core.replication.fullSyncs.startIfReady();
    for (const { core } of this.nodes) core.replication.election!.check();
    return super.unmetConditionAtStart();
  }

  protected unmetCondition(side: readonly Member[]): string | undefined {
    const { master } = this;
    expectTwoMembers(master, side);
    if (!side.includes(master) || termOf(master) === 0) {
      const reasons = side.map(({ core }) => core.replication.election?.waitReason);
      return `no master was elected. ${reasons.find(Boolean) ?? ''}`;
    }
    const nodes = side.filter((node) => !master.unreachable.has(node));
    const late = nodes.find(
      (node) =>
        !isInService(node) ||
        node.core.network.groupPort === 0 ||
        node.core.replication.election!.port.route!.term !== termOf(master),
    );
    return whyGroupIsUnsettled(master, nodes) ?? (late && `${late.name} is not in service`);
  }

  /** `url` leads to any master. */
  protected async resetTopology(): Promise<void> {}

  async failover(): Promise<RespdNode> {
    const { master } = this;
    const options = { isForced: false, target: undefined, timeoutMs: undefined };
    const handOver = () => {
      const unmet = this.unmetCondition(this.mainSide);
      if (unmet !== undefined || this.master !== master) return unmet;
      const { failover } = master.core.replication;
      const refusal = refusalOf(() => failover.begin(options));
      master.core.turn.schedule();
      return `${master.name} is still the master${refusal ? `: ${refusal}` : ''}`;
    };
    await this.settled();
    if (this.master === master) await this.patiently(() => this.until(handOver));
    return this.master;
  }
}

function termOf({ core }: Member): number {
  return core.replication.member?.asMaster?.rules.term ?? 0;
}

function isInService({ core }: Member): boolean {
  return core.replication.election?.isInService === true;
}
