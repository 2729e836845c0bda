/**
 * A server or deployment with its control port, in this thread. `respd run`, the runner setups and
 * `joinServer` each have one. It has one of three lifetimes:
 *
 * - Its owner closes it.
 * - That of a shared folder closes after its last lease. If a user was interrupted, its workers may
 *   still be shutting down, so their connections are served for up to DRAIN_MS.
 * - One that RESPD CREATE has started waits for its clients without a limit, so that a client that a
 *   test has left open sees no error.
 */
import { performance } from 'node:perf_hooks';
import type { RespdGroup } from '../../library/deployments/types.js';
import type { ServerContext } from '../../library/embedded-boot.js';
import { keepAwake } from '../../library/keep-awake.js';
import { PORTS, writerOf } from '../../library/own-options.js';
import type { RespdServer } from '../../library/server-types.js';
import { nextTurn, until } from '../../library/until.js';
import { clearInterval, setInterval } from '../../platform/timers.js';
import {
  type Descriptor,
  DRAIN_MS,
  type Plan,
  type RunServer,
  type ServerAddresses,
} from '../remote/descriptor.js';
import { controlCommand } from './command.js';
import type { ControlOwner, Lease } from './control.js';
import { ControlPort } from './control-port.js';
import type { Controller } from './controller.js';
import { startTarget } from './start-target.js';

const LEASE_POLL_MS = 100;
/** Users that got the same signal as the server have this long to release it after their commands end. */
const RELEASE_MS = 5000;

/** @throws the errors of `createServer` */
export function startControlled(
  plan: Plan,
  context: ServerContext = {},
): Promise<ControlledServer> {
  return keepAwake(() => new ControlledServer(plan, context).start());
}

export class ControlledServer implements ControlOwner, RunServer {
  descriptor: Descriptor = undefined!;
  /** Called when the server has shut down. */
  onClosed: () => void = () => {};
  private started: Controller | undefined = undefined;
  private readonly port = new ControlPort(this);
  private readonly leases = new Set<Lease>();
  /** Set if the server closes after its last lease. */
  private watch: NodeJS.Timeout | undefined = undefined;
  private drainEndMs = 0;
  private stopping: Promise<void> | undefined = undefined;
  private readonly created = new Set<ControlledServer>();
  private createdCount = 0;

  /** @param root the owner of this server and its siblings, after RESPD CREATE */
  constructor(
    private readonly plan: Plan,
    private readonly context: ServerContext,
    private readonly root?: ControlledServer,
  ) {}

  get controller(): Controller {
    if (this.started === undefined) throw new Error('The server is still starting.');
    return this.started;
  }

  async start(): Promise<this> {
    const { context, plan, port } = this;
    const commands = plan.hasCommand ? [controlCommand(this, false)] : [];
    this.started = await startTarget(plan, { ...context, commands });
    const { deployment, servers, target } = this.started;
    try {
      this.descriptor = {
        ...addressesOf(servers[0]!),
        ...(deployment && 'url' in deployment && groupAddresses(deployment)),
        webUrl: servers[0]!.webUrl,
        clock: plan.options.clock,
        controlPort: await port.listen(),
        secret: port.secret,
        nodes: deployment?.nodes.map(({ host, name, port, server }) => ({
          ...addressesOf(server),
          groupUrl: server.groupUrl,
          host,
          name,
          port,
        })),
        addresses: deployment?.addresses,
        masterName: deployment && 'name' in deployment ? deployment.name : undefined,
      };
      return this;
    } catch (error) {
      await target.close();
      throw error;
    }
  }

  /** @throws Error if saving fails */
  close(): Promise<void> {
    return this.stop().finally(() => this.port.close());
  }

  /** Each RESPD CREATE counts as one. */
  async connections(): Promise<number> {
    return this.controller.servers.reduce((sum, one) => sum + one.connections, this.createdCount);
  }

  /** Closes the server after this lease and all later ones. */
  closeAfter(first: Lease): void {
    this.leases.add(first);
    this.watch = setInterval(() => {
      // Nobody is left to be told of a failed save.
      if (!this.isHeld() && !this.isDraining) this.close().catch(() => {});
    }, LEASE_POLL_MS).unref();
  }

  async hold(lease: Lease): Promise<void> {
    if (this.stopping !== undefined) throw new Error('The server is shutting down.');
    this.leases.add(lease);
    if (!this.plan.isShared) return;
    // If it cannot come back, closing lets the new user start another.
    await this.controller.servers[0]!.undoShutdown().catch(() => this.close());
  }

  /** @param own the lease of a user, who need not wait while others hold the server */
  drain(own?: Lease): Promise<void> {
    this.drainEndMs = performance.now() + DRAIN_MS;
    const waits = () => !(own && this.isHeld(own)) && this.isDraining;
    return until(() => (waits() ? 'draining' : undefined), Number.POSITIVE_INFINITY);
  }

  async isDrained(own?: Lease): Promise<boolean> {
    return (own !== undefined && this.isHeld(own)) || !this.hasClients;
  }

  /** Closes the server once its clients have left, or after DRAIN_MS. The last user's release closes it sooner. */
  async closeWhenIdle(): Promise<void> {
    const waitWhile = (isBusy: () => boolean, limitMs: number) => {
      const endMs = performance.now() + limitMs;
      const waits = () => !this.stopping && isBusy() && performance.now() < endMs;
      return until(() => (waits() ? 'serving' : undefined), Number.POSITIVE_INFINITY);
    };
    await waitWhile(() => this.hasClients, DRAIN_MS);
    await waitWhile(() => this.isHeld(), RELEASE_MS);
    if (this.stopping === undefined) await this.close();
  }

  async release(lease: Lease): Promise<void> {
    this.leases.delete(lease);
    if (this.watch === undefined || this.isHeld() || this.isDraining) return;
    // The control port still has to send the reply, which leaves at the end of the next turn.
    await this.stop().finally(
      () =>
        void nextTurn()
          .then(nextTurn)
          .then(() => this.port.close()),
    );
  }

  /** Starts another server with the same options, on free ports. */
  async create(lease: Lease): Promise<Descriptor> {
    const { context, plan, root = this } = this;
    const options = { ...plan.options, 'cluster-port': undefined };
    const exclusive = writerOf(options) ?? (options.unixsocket && 'unixsocket');
    if (exclusive)
      throw new Error(`A second server cannot have the same ${exclusive}. Remove that option.`);
    for (const name of PORTS) if (Number(options[name]) > 0) options[name] = 'any';
    const server = await new ControlledServer({ ...plan, options }, context, root).start();
    root.created.add(server);
    root.createdCount++;
    server.closeAfter(lease);
    if (root.stopping !== undefined) await server.close();
    return server.descriptor;
  }

  /** Also drops the leases of users that have ended without a release, and starts to drain for them. */
  private isHeld(except?: Lease): boolean {
    const { leases } = this;
    for (const lease of leases)
      if (lease.closed && leases.delete(lease)) this.drainEndMs = performance.now() + DRAIN_MS;
    return [...leases].some((lease) => lease !== except);
  }

  private get isDraining(): boolean {
    return (this.root !== undefined || performance.now() <= this.drainEndMs) && this.hasClients;
  }

  private get hasClients(): boolean {
    const servers = [this, ...this.created].flatMap(({ controller }) => controller.dataServers);
    return servers.some(({ hasClients }) => hasClients);
  }

  private stop(): Promise<void> {
    clearInterval(this.watch);
    this.root?.created.delete(this);
    this.stopping ??= Promise.all([...this.created].map((server) => server.close()))
      .then(() => this.closeTarget())
      .finally(() => this.onClosed());
    return this.stopping;
  }

  /** A teardown may delete the folder first. Nothing is to be saved then. */
  private closeTarget(): Promise<void> {
    const { servers, target } = this.controller;
    const isGone = this.plan.isShared !== undefined && servers[0]!.core.directory.isDeleted;
    return isGone ? servers[0]!.destroy() : target.close();
  }
}

function groupAddresses({ port, url }: RespdGroup): Partial<Descriptor> {
  return { isGroup: true, url, port, tlsPort: url.startsWith('rediss:') ? port : 0 };
}

function addressesOf({ caFile, httpPort, port, tlsPort, url }: RespdServer): ServerAddresses {
  return { url, port, tlsPort, httpPort, caFile };
}
