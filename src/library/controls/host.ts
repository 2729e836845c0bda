/**
 * A host: a subject with its control port, in this thread. `respd run`, the runner setups and `joinServer` each
 * have one. A host has one of three lifetimes:
 *
 * - Its owner closes it.
 * - The host of a shared directory closes when its last holder has left.
 * - One that RESPD CREATE has started also waits for its clients, so that a client that a test has left open
 *   sees no error.
 */
import { clearInterval, setInterval } from '../../platform/timers.js';
import { isOn, PORTS } from '../own-options.js';
import type { Descriptor, Plan, ServerAddresses } from '../remote/descriptor.js';
import type { RespdServer } from '../server-types.js';
import { nextTurn } from '../until.js';
import { controlCommand } from './command.js';
import type { ControlHost, Holder } from './control.js';
import { ControlPort } from './control-port.js';
import { Controller } from './controller.js';
import { Subject } from './subject.js';

const HOLDER_POLL_MS = 100;

/** @throws the errors of `createServer` */
export async function startHost(plan: Plan): Promise<Host> {
  const host = new Host(plan);
  await host.start();
  return host;
}

export class Host implements ControlHost {
  descriptor: Descriptor = undefined!;
  /** Called when the subject has shut down. */
  onClosed: () => void = () => {};
  private started: Controller | undefined = undefined;
  private readonly port = new ControlPort(this);
  private readonly holders = new Set<Holder>();
  /** Set if the host closes when its last holder has left. */
  private watch: NodeJS.Timeout | undefined = undefined;
  private stopping: Promise<void> | undefined = undefined;
  private readonly created = new Set<Host>();

  /** @param root the host that owns this one and its siblings, after RESPD CREATE */
  constructor(
    private readonly plan: Plan,
    private readonly root?: Host,
  ) {}

  get controller(): Controller {
    if (this.started === undefined) throw new Error('The server is still starting.');
    return this.started;
  }

  async start(): Promise<void> {
    const { plan, port } = this;
    const subject = await Subject.start(plan, plan.hasCommand ? [controlCommand(this, false)] : []);
    const { deployment } = subject;
    try {
      const hasData = plan.options.data !== undefined || plan.options.dataFile !== undefined;
      this.started = new Controller(subject, hasData ? subject.snapshot() : undefined);
      this.descriptor = {
        ...addressesOf(subject.servers[0]!),
        webUrl: subject.servers[0]!.webUrl,
        controlPort: await port.listen(),
        secret: port.secret,
        nodes: deployment?.nodes.map(({ host, name, port, server }) => ({
          ...addressesOf(server),
          host,
          name,
          port,
        })),
        addresses: deployment?.addresses,
        masterName: deployment && 'name' in deployment ? deployment.name : undefined,
      };
    } catch (error) {
      await subject.whole.close();
      throw error;
    }
  }

  /** @throws Error if saving fails */
  close(): Promise<void> {
    return this.stop().finally(() => this.port.close());
  }

  /** Closes the host as soon as these holders, and all later ones, have left. */
  closeAfter(...holders: Holder[]): void {
    for (const holder of holders) this.hold(holder);
    this.watch = setInterval(() => {
      // Nobody is left to be told of a failed save.
      if (!this.isHeld) this.close().catch(() => {});
    }, HOLDER_POLL_MS).unref();
  }

  hold(holder: Holder): void {
    if (this.stopping !== undefined) throw new Error('The server is shutting down.');
    this.holders.add(holder);
  }

  async release(holder: Holder): Promise<void> {
    this.holders.delete(holder);
    if (this.watch === undefined || this.isHeld) return;
    // The control port still has to send the reply, which leaves at the end of the next turn.
    await this.stop().finally(
      () =>
        void nextTurn()
          .then(nextTurn)
          .then(() => this.port.close()),
    );
  }

  async create(holder: Holder): Promise<Descriptor> {
    const { plan, root = this } = this;
    const exclusive =
      (['appendonly', 'save', 'unixsocket'] as const).find((name) => isOn(plan.options[name])) ??
      PORTS.find((name) => Number(plan.options[name]) > 0);
    if (exclusive !== undefined)
      throw new Error(`A second server cannot have the same ${exclusive}. Remove that option.`);
    const host = new Host(plan, root);
    await host.start();
    root.created.add(host);
    const { dataServers } = host.controller.subject;
    host.closeAfter(holder, {
      get closed() {
        return root.stopping !== undefined || !dataServers.some((server) => server.hasClients);
      },
    });
    return host.descriptor;
  }

  private get isHeld(): boolean {
    return [...this.holders].some(({ closed }) => !closed);
  }

  private stop(): Promise<void> {
    clearInterval(this.watch);
    this.root?.created.delete(this);
    this.stopping ??= Promise.all([...this.created].map((host) => host.close()))
      .then(() => this.controller.subject.whole.close())
      .finally(() => this.onClosed());
    return this.stopping;
  }
}

function addressesOf({ caFile, httpPort, port, tlsPort, url }: RespdServer): ServerAddresses {
  return { url, port, tlsPort, httpPort, caFile };
}
