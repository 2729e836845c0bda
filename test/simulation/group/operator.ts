/**
 * The operator of a group, who promotes and repoints servers over a network without faults, and restarts
 * them. Any member may be promoted at any time. Only the loss of data is limited, to what the promise covers.
 */
import type { Command } from '../../linearizability/operation.js';
import type { Reply } from '../../support/resp-client.js';
import type { Fault } from '../faults.js';
import { SERVER_PORT } from '../ports.js';
import type { Draws } from '../random.js';
import type { WholeServer } from '../whole-server.js';
import type { Host } from '../world.js';
import type { Machine } from './machine.js';
import type { Script } from './script.js';

export type Crash = 'kill' | 'power' | 'wipe' | 'damage';

const PATIENCE_MS = 1000;
/** The longest delay until a server learns of a new master, in ms. */
const RUMOURS_MS = [1, 300, 2000];
/** The chance that a server's configuration file follows a REPLICAOF. */
const REWRITES = 0.7;
const PORT = `${SERVER_PORT}`;

export class Operator {
  /** The latest choice, of which other servers may not know. */
  master: Machine;
  readonly draws: Draws;

  /** @param machines the members, and then any replica outside the group */
  constructor(
    private readonly script: Script,
    readonly host: Host,
    readonly members: readonly Machine[],
    readonly machines: readonly Machine[],
  ) {
    this.draws = script.world.draws('operator');
    this.master = members[0];
  }

  async send({ host }: WholeServer, ...commands: Command[]): Promise<Reply[] | undefined> {
    const { script } = this;
    script.world.milestone(host, `is told: ${commands.join('; ').slice(0, 60)}`);
    const connection = script.connect(this.host, host);
    const replies = await script.send(connection, commands, PATIENCE_MS);
    connection.close();
    return replies;
  }

  async isServedBy(master: Machine): Promise<boolean> {
    if (!master.isServing) return false;
    const [reply] = (await this.send(master, ['INCR', 'probe'])) ?? [];
    return reply?.kind === 'integer';
  }

  others(machine: Machine): Machine[] {
    return this.members.filter((member) => member !== machine);
  }

  // ---- roles

  /** Makes `machine` follow `master`, or be a master if it is that one. */
  async point(machine: Machine, master: Machine): Promise<void> {
    const host = master === machine ? undefined : master.host;
    if (this.draws.chance(REWRITES)) machine.master = host;
    await this.send(machine, ['REPLICAOF', ...(host ? [host.address, PORT] : ['NO', 'ONE'])]);
  }

  /** Promotes a member at once, and tells `followers`. */
  async promote(master: Machine, ...followers: Machine[]): Promise<void> {
    this.master = master;
    await this.point(master, master);
    await Promise.all(followers.map((follower) => this.point(follower, master)));
  }

  /** Tells every server of the master, each after its own delay. */
  spread(): void {
    const { draws, machines, script } = this;
    const longestMs = draws.pick(RUMOURS_MS);
    for (const machine of machines)
      script.spawn(script.sleep(draws.fraction() * longestMs).then(() => this.correct(machine)));
  }

  /** Tells a server of the master, unless it knows. */
  async correct(machine: Machine): Promise<void> {
    if (!machine.isReady) return;
    const { config, replication } = machine.server;
    const wanted = machine === this.master ? undefined : this.master.host.address;
    if (config.values.replicaof?.host === wanted) return;
    if (replication.failover.state !== 'no-failover')
      await this.send(machine, ['FAILOVER', 'ABORT']);
    await this.point(machine, this.master);
  }

  async failOver(target: Machine, isForced: boolean): Promise<void> {
    const timeout = ['TIMEOUT', `${this.draws.between(1, 300)}`, ...(isForced ? ['FORCE'] : [])];
    const command = ['FAILOVER', 'TO', target.host.address, PORT, ...timeout];
    const [reply] = (await this.send(this.master, command)) ?? [];
    if (reply?.kind !== 'status') return;
    this.master = target;
    await this.script.sleep(this.draws.below(400));
    this.spread();
  }

  /** Changes `appendfsync`, perhaps also in the configuration file. */
  async setPolicy(machine: Machine, appendfsync: 'always' | 'everysec'): Promise<void> {
    if (this.draws.chance(REWRITES)) Object.assign(machine.directives, { appendfsync });
    await this.send(machine, ['CONFIG', 'SET', 'appendfsync', appendfsync]);
  }

  /** The faults of one server that need no choice of a master. @returns undefined for any other */
  inflict(machine: Machine, { forMs, kind, size }: Fault): Promise<void> | undefined {
    if (kind === 'policy') return this.setPolicy(machine, size < 0.5 ? 'always' : 'everysec');
    if (kind === 'stop') return this.shutDown(machine, size < 0.5);
    if (kind === 'restart') this.replace(machine, 'wipe', forMs);
    else if (kind === 'damage') this.replace(machine, 'damage', forMs);
    else if (kind === 'blackout') this.blackOut(forMs);
    else if (kind === 'eio') {
      const operations = this.draws.pick([/^(write|rename)$/, /^sync/]);
      if (machine.isReady) machine.disk.errors = { operations, chance: size };
    } else return undefined;
    return Promise.resolve();
  }

  // ---- restarts

  /** Whether the promise covers a restart. With `appendfsync always`, it covers any that keeps the disk. */
  mayRestart(machine: Machine, losesDisk: boolean): boolean {
    if (!this.members.includes(machine) || (machine.isOnDisk && !losesDisk)) return true;
    return this.others(machine).every(({ isIntact }) => isIntact);
  }

  /** @returns false if the server is down, or the promise does not cover this */
  crash(machine: Machine, how: Crash): boolean {
    if (!machine.isUp || !this.mayRestart(machine, how === 'wipe' || how === 'damage'))
      return false;
    machine.dies(how === 'power');
    if (how === 'wipe') machine.wipe();
    if (how === 'damage') machine.damage(this.draws);
    return true;
  }

  /** Restarts a server on an empty disk, or a damaged one. */
  replace(machine: Machine, how: Crash, afterMs: number): void {
    if (this.crash(machine, how)) machine.startsAfter(afterMs);
  }

  /** Cuts the power of all members. Each is back within `ms`. */
  blackOut(ms: number): void {
    for (const member of this.draws.shuffled(this.members))
      if (this.crash(member, 'power')) member.startsAfter(this.draws.below(ms) + 1);
  }

  async shutDown(machine: Machine, isHasty: boolean): Promise<void> {
    if (!machine.isReady || machine.isDoomed || !this.mayRestart(machine, false)) return;
    machine.isDoomed = true;
    const { life } = machine.host;
    const refusal = await this.send(machine, isHasty ? ['SHUTDOWN', 'NOW'] : ['SHUTDOWN']);
    const { host, server } = machine;
    const hasEnded = () => host.life !== life;
    if (refusal === undefined) {
      // A server that was asleep may not have got the command.
      await this.script.until(hasEnded, (host.busyUntilUs - host.world.nowUs) / 1000 + PATIENCE_MS);
      await this.script.until(() => hasEnded() || !server.lifecycle.isShutdownPending, 60_000);
    }
    machine.isDoomed = false;
  }
}
