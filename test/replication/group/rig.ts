/** A synchronous group on the simulated clock and network, whose acknowledgments a test can withhold. */
import type { Duplex } from 'node:stream';
import { expect } from 'vitest';
import type { DirectiveOptions } from '../../../src/server/config/directives/index.js';
import type { Network } from '../../simulation/network.js';
import { SERVER_PORT, WholeServer } from '../../simulation/whole-server.js';
import type { Host } from '../../simulation/world.js';
import { infoField } from '../../support/info.js';
import { encodeCommand, ReplyDecoder, showReply, wordsOf } from '../../support/resp-client.js';
import { simulation } from '../simulated.js';

const STEP_SECONDS = 0.005;
const PATIENCE_SECONDS = 30;

/** A member with these directives loses its data in a restart, unless it has saved. */
export const NO_AOF = { appendonly: false } as const;

/** Records what arrives, so that a test can also show that nothing has. */
class Connection {
  isClosed = false;
  readonly replies: string[] = [];

  constructor(readonly stream: Duplex) {
    const decoder = new ReplyDecoder();
    stream.on('data', (chunk: Buffer) => {
      for (const { reply } of decoder.push(chunk)) this.replies.push(showReply(reply));
    });
    stream.on('error', () => {});
    stream.on('close', () => (this.isClosed = true));
  }

  /** Sends the lines in one write. */
  send(...lines: string[]): this {
    this.stream.write(Buffer.concat(lines.map((line) => encodeCommand(wordsOf(line)))));
    return this;
  }
}

export class Machine extends WholeServer {
  output = '';

  constructor(
    network: Network,
    host: Host,
    directives: DirectiveOptions,
    private readonly client: Host,
    private readonly until: (isMet: () => unknown) => Promise<void>,
  ) {
    super(network, host, directives);
    this.onLog = (line) => (this.output += `${line}\n`);
  }

  get info(): string {
    return this.server.info.render([]);
  }

  field(name: string): string | undefined {
    return infoField(this.info, name);
  }

  connect(port = SERVER_PORT): Connection {
    return new Connection(this.network.connect(this.client, this.host.name, port, () => {}));
  }

  /** A new connection that has got the replies to these lines, and forgotten them. */
  async prepared(...lines: string[]): Promise<Connection> {
    const connection = await this.answered(lines);
    connection.replies.length = 0;
    return connection;
  }

  /** @returns the last reply */
  ask(...lines: string[]): Promise<string | undefined> {
    return this.askOn(SERVER_PORT, ...lines);
  }

  async askOn(port: number, ...lines: string[]): Promise<string | undefined> {
    const { replies, stream } = await this.answered(lines, port);
    stream.destroy();
    return replies[lines.length - 1];
  }

  shows(name: string, value: string): Promise<void> {
    return this.until(() => this.isReady && this.field(name) === value);
  }

  logs(text: string): Promise<void> {
    return this.until(() => this.output.includes(text));
  }

  /** Kills the process, and starts another. @param between may change its files */
  async restart(between = () => {}): Promise<void> {
    this.dies(false);
    between();
    this.output = '';
    this.start();
    await this.until(() => this.isReady);
  }

  wipe(): void {
    for (const path of this.disk.paths()) this.disk.delete(path);
  }

  async answered(lines: string[], port = SERVER_PORT): Promise<Connection> {
    const connection = this.connect(port).send(...lines);
    await this.until(() => connection.replies.length >= lines.length || connection.isClosed);
    return connection;
  }
}

/** Starts a server for each value of `synchronous-group`. The first is the master of the others. */
export function servers(seats: string[], directives: DirectiveOptions = {}) {
  return machines(
    seats.map((seat) => ({ 'synchronous-group': seat, ...directives })),
    true,
  );
}

/** Starts a server with each of these configurations. */
export async function machines(configs: DirectiveOptions[], followFirst = false) {
  const { hosts, network, pass, world } = simulation(configs.length);
  const client = world.hosts.at(-1)!;
  client.isUp = true;
  async function until(isMet: () => unknown): Promise<void> {
    for (let steps = 0; !isMet(); steps++) {
      if (world.failure !== undefined) throw world.failure;
      if (steps * STEP_SECONDS > PATIENCE_SECONDS)
        expect.fail(
          `Gave up waiting for ${isMet}\n${all.map(({ output }) => output.slice(-1500)).join('\n')}`,
        );
      await pass(STEP_SECONDS);
    }
  }
  const all = hosts.map((host, i) => {
    const own = {
      'enable-debug-command': 'yes',
      'replica-announce-port': SERVER_PORT,
    } as const;
    const machine = new Machine(network, host, { ...own, ...configs[i] }, client, until);
    if (i > 0 && followFirst) machine.master = hosts[0];
    machine.start();
    return machine;
  });
  await until(() => all.every(({ isReady }) => isReady));
  const [master, second, third] = all;
  const paths = hosts.slice(1).map((host) => network.path(host, master.host));
  return {
    ...{ all, master, network, pass, second, third, until },
    /** Holds back what the replicas send to the master. */
    withhold: () => paths.forEach((path) => void (path.isCut = true)),
    release: () => paths.forEach((path) => void path.heal()),
  };
}

/** A group that serves, with the key `k` on all members. */
export async function group(size: 2 | 3, directives: DirectiveOptions = {}) {
  const seats = Array.from({ length: size }, (_, i) => `orders ${i + 1} ${size}`);
  const rig = await servers(seats, directives);
  await rig.master.shows('group_acknowledging_members', `${size - 1}`);
  expect(await rig.master.ask('SET k v')).toBe('+OK');
  await rig.pass(0.01);
  return rig;
}

export const MEMBERS = { 'synchronous-members': '10.0.0.1 10.0.0.2 10.0.0.3' } as const;

/** Three members that have elected the first, with the key `k` on all. */
export async function elected(directives: DirectiveOptions = {}) {
  const rig = await machines([1, 2, 3].map(() => ({ ...MEMBERS, ...directives })));
  await rig.master.shows('group_acknowledging_members', '2');
  const login = directives.requirepass ? [`AUTH ${directives.requirepass}`] : [];
  expect(await rig.master.ask(...login, 'SET k v')).toBe('+OK');
  await rig.pass(0.2);
  const { all, network } = rig;
  const pathsOf = ({ host }: Machine, others: Machine[]) =>
    others.flatMap((other) => [network.path(host, other.host), network.path(other.host, host)]);
  return {
    ...rig,
    /** @returns a function that heals the partition */
    cut(one: Machine, others = all.filter((other) => other !== one)) {
      const paths = pathsOf(one, others);
      for (const path of paths) path.isCut = true;
      return () => paths.forEach((path) => void path.heal());
    },
    /** The simulated time that `task` takes, in ms. */
    async time(task: () => Promise<unknown>) {
      const beganUs = network.world.nowUs;
      await task();
      return (network.world.nowUs - beganUs) / 1000;
    },
  };
}
