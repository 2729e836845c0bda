/**
 * Sequences of faults that chance would rarely produce. Each attacks one rule, and starts from a healthy
 * group of three with the master `m`. Random faults continue meanwhile, and the seed varies the details.
 */
import { transaction } from '../../linearizability/operation.js';
import type { Faults } from '../faults.js';
import { SERVER_PORT } from '../ports.js';
import type { Host } from '../world.js';
import type { Clients } from './clients.js';
import type { Machine, Step } from './machine.js';
import type { Crash, Operator } from './operator.js';
import type { Script } from './script.js';
import type { Stranger } from './stranger.js';

export interface StageParts {
  readonly clients: Clients;
  readonly faults: Faults;
  readonly operator: Operator;
  readonly script: Script;
  readonly stranger?: Stranger;
}

type Story = (stage: Stage, m: Machine, a: Machine, b: Machine) => Promise<void>;

/** How long a story waits for the group, and how long it lets clients work, in ms. */
const WAIT_MS = 1200;
const WORK_MS = 300;
const CRASHES: readonly Crash[] = ['kill', 'power', 'wipe', 'damage'];
/** The member in this seat has too few databases for `FOREIGN_WRITE`. */
export const SMALL_SEAT = 2;
const FOREIGN_WRITE = transaction([
  ['SELECT', '9'],
  ['SET', 'k', 'v'],
  ['DEL', 'k'],
]);

const STORIES: Readonly<Record<string, Story>> = {
  /** The only replica that has some writes restarts, and is asked to vouch for the one that lacks them. */
  async forgetfulWitness(stage, m, a, b) {
    const { draws } = stage.operator;
    stage.part(m, b);
    await stage.work();
    await stage.restart(a, draws.pick(CRASHES));
    if (draws.chance(0.5)) await stage.during('admit', a, stage.operator.point(a, m));
    stage.part(m, a);
    await stage.takeOver(b, a);
  },

  /** A deposed master has the greatest offset, and is promoted again before it has synced. */
  async longTail(stage, m, a, b) {
    const { operator, script } = stage;
    const mend = stage.part(m, a, b);
    script.spawn(operator.send(m, ['SET', 'tail', 'x'.repeat(20_000)]));
    await stage.takeOver(a, b);
    mend();
    if (operator.draws.chance(0.5)) await stage.during('admit', m, operator.point(m, a));
    stage.part(a, m, b);
    await stage.takeOver(m, b);
  },

  /** A member helps to depose a master, restarts, and returns to it. */
  async turncoat(stage, m, a, b) {
    const { clients, operator } = stage;
    const allowWrites = operator.draws.chance(0.5) ? clients.onlyRead(m) : () => {};
    await stage.work();
    stage.part(m, b);
    const mend = stage.part(m, a);
    await stage.takeOver(b, a);
    allowWrites();
    a.master = m.host;
    mend();
    await stage.restart(a, operator.draws.pick(CRASHES));
    await stage.work();
  },

  /** A join or an acceptance arrives after its sender has begun a term with a member that is now blank. */
  async lateMessage(stage, m, a, b) {
    const { operator } = stage;
    const mendFirst = stage.part(m, b);
    await stage.script.sleep(10);
    await operator.promote(a);
    await stage.during(operator.draws.pick(['join', 'accept']), b, operator.point(b, a));
    const mend = stage.part(a, b);
    mendFirst();
    await operator.promote(m, b);
    await stage.work();
    await stage.takeOver(b, m);
    m.master = a.host;
    if (operator.draws.chance(0.7)) await stage.restart(m, 'wipe');
    await stage.script.sleep(50);
    operator.master = a;
    mend();
    await stage.work();
  },

  /** A deposed master needs a full sync while a slow snapshot, taken for a backup, is being saved. */
  async slowSnapshot(stage, m, a, b) {
    const { operator, script } = stage;
    const mend = stage.part(m, a, b);
    await stage.takeOver(a, b);
    const delay = (us: number) =>
      operator.send(a, ['CONFIG', 'SET', 'rdb-key-save-delay', `${us}`]);
    await delay(100_000);
    const backup = script.network.connect(operator.host, a.host.address, SERVER_PORT, () => {});
    backup
      .on('error', () => {})
      .resume()
      .write('SYNC\r\n');
    await script.sleep(100);
    await delay(0);
    mend();
    await operator.point(m, a);
    await stage.work();
    backup.destroy();
  },

  /** The only replica with the last writes cannot write more, and crashes, and the master loses its disk. */
  async lastCopy(stage, m, a, b) {
    const { operator, script } = stage;
    stage.part(m, b);
    await stage.work();
    if (!a.isOnDisk || !operator.mayRestart(m, true)) return;
    // No other member may lose its disk meanwhile.
    m.isDoomed = true;
    a.disk.errors = { operations: /^write$/, chance: 1 };
    await stage.work();
    operator.crash(a, 'power');
    a.disk.heal();
    script.network.silence(m.host, b.host);
    m.dies(true);
    m.wipe();
    m.isDoomed = false;
    for (const each of [m, a]) each.startsAfter(1);
  },

  /** A member's fsyncs hang, perhaps from before a new term, until the power fails. */
  async hungDisk(stage, m, a, b) {
    const { clients, operator } = stage;
    const victim = operator.draws.pick([m, a, b]);
    const isNewTerm = operator.draws.chance(0.6);
    if (isNewTerm) stage.mends.push(clients.onlyRead(m, a));
    await stage.script.sleep(50);
    stage.hang(victim);
    if (isNewTerm) await stage.takeOver(a, b);
    else await stage.work();
    await stage.restart(victim, 'power');
  },

  /** A member is not durable for a while. It crashes then, perhaps twice, or just as it becomes durable again. */
  async weakMoment(stage, m, a) {
    const { operator } = stage;
    const victim = operator.draws.pick([m, a]);
    const wasDurable = victim.syncsAlways;
    await operator.setPolicy(victim, 'everysec');
    await stage.work();
    if (wasDurable && operator.draws.chance(0.5)) {
      stage.hang(victim);
      await operator.setPolicy(victim, 'always');
    }
    stage.part(victim, ...operator.others(victim));
    await stage.restart(victim, 'power');
    await stage.script.sleep(20);
    await stage.restart(victim, 'kill');
    await stage.script.sleep(20);
    if (wasDurable) await operator.setPolicy(victim, 'always');
  },

  /** A replica needs a diskless full sync within its term, and loses its power while it writes the new AOF. */
  async slowBase(stage, m, a) {
    const { operator, script } = stage;
    const slow = ['repl-diskless-load', 'swapdb', 'rdb-key-save-delay', '100000'];
    await operator.send(a, ['CONFIG', 'SET', ...slow]);
    const mend = stage.part(m, a);
    await operator.send(
      m,
      ['CONFIG', 'SET', 'repl-backlog-size', '16384'],
      ['CLIENT', 'KILL', 'TYPE', 'replica'],
    );
    await operator.send(m, ['SET', 'tail', 'x'.repeat(100_000)], ['DEL', 'tail']);
    await script.sleep(50);
    mend();
    await stage.during('load', a, operator.send(a, ['CLIENT', 'KILL', 'TYPE', 'master']));
    await script.sleep(150);
    await stage.restart(a, 'power');
    await operator.send(a, ['CONFIG', 'SET', 'rdb-key-save-delay', '0']);
  },

  /** A member of another group is the first to join a master that restarts. */
  async mistakenStranger(stage, m, a, b) {
    const mend = stage.part(m, a, b);
    await stage.restart(m, stage.operator.draws.pick(CRASHES));
    const visit = stage.intrude(m, 2 * WORK_MS);
    await stage.work();
    mend();
    await visit;
  },

  /** A replica diverges, and cannot sync before the master restarts. */
  async divergence(stage, m) {
    const { operator, script } = stage;
    const small = operator.members[SMALL_SEAT - 1];
    if (small === m || small.isDoomed || !operator.mayRestart(small, true)) return;
    small.isDoomed = true;
    const [{ life }, { divergence }] = [small.host, small.server.replication.applier];
    const { count } = divergence;
    await stage.during('join', small, operator.send(m, ...FOREIGN_WRITE));
    // If the write is late, the member stays doomed.
    if (small.host.life !== life || divergence.count === count) return;
    small.isDoomed = false;
    if (operator.draws.chance(0.3)) return;
    stage.part(m, small);
    await stage.restart(m, 'kill');
    await script.sleep(WORK_MS);
  },
};

/** What stories are made of. Its cuts end with the story. */
export class Stage {
  isBusy = false;
  readonly clients: Clients;
  readonly operator: Operator;
  readonly script: Script;
  private readonly faults: Faults;
  private readonly stranger: Stranger | undefined;
  readonly mends: (() => void)[] = [];
  private readonly waiting = new Set<(machine: Machine, step: Step) => void>();

  constructor({ clients, faults, operator, script, stranger }: StageParts) {
    this.stranger = stranger;
    this.clients = clients;
    this.faults = faults;
    this.operator = operator;
    this.script = script;
  }

  /** @param choice from 0 to 1. @returns whether the group was healthy enough for a story */
  async tell(choice: number): Promise<boolean> {
    const { operator, script } = this;
    const { draws, master, members } = operator;
    if (this.isBusy || members.length < 3) return false;
    this.isBusy = true;
    await Promise.all(members.map((member) => operator.correct(member)));
    const isHealthy = await script.until(
      () => master.member?.asMaster?.acknowledging === 2,
      WAIT_MS,
    );
    if (isHealthy) {
      const stories = Object.entries(STORIES);
      const [name, story] = stories[Math.floor(choice * stories.length)];
      const [a, b] = draws.shuffled(operator.others(master));
      script.world.milestone(
        undefined,
        `--- ${name} ${[master, a, b].map(({ host }) => host.name)}`,
      );
      await story(this, master, a, b);
    }
    for (const mend of this.mends.splice(0)) mend();
    this.isBusy = false;
    operator.spread();
    return isHealthy;
  }

  noteStep(machine: Machine, step: Step): void {
    for (const see of this.waiting) see(machine, step);
  }

  /** Resolves directly after the event in which a server next takes `step`, with that server. */
  next(step: Step, only?: Machine): Promise<Machine | undefined> {
    return new Promise((resolve) => {
      const end = (machine?: Machine) => {
        this.waiting.delete(see);
        resolve(machine);
      };
      const see = (machine: Machine, taken: Step) => {
        if (taken === step && machine === (only ?? machine)) end(machine);
      };
      this.waiting.add(see);
      void this.script.sleep(WAIT_MS).then(() => end());
    });
  }

  /** Waits for a step that `cause` leads to. */
  during(step: Step, machine: Machine, cause: Promise<unknown>): Promise<unknown> {
    this.script.spawn(cause);
    return this.next(step, machine);
  }

  /** Cuts a server off from others. @returns a function that ends that early */
  part({ host }: Machine, ...others: Machine[]): () => void {
    const ways = others.flatMap(({ host: other }): [Host, Host][] => [
      [host, other],
      [other, host],
    ]);
    this.script.world.milestone(host, `is cut off from ${others.map((other) => other.host.name)}`);
    const mend = this.faults.cutFor(10 * WAIT_MS, ways);
    this.mends.push(mend);
    return mend;
  }

  /** No background fsync finishes any more. */
  hang({ disk, host }: Machine): void {
    this.script.world.milestone(host, 'gets a HUNG DISK');
    disk.isHung = true;
    this.mends.push(() => disk.heal());
  }

  /** Points a member of another group at `machine` for a while. Two members must know their own group's ID. */
  async intrude(machine: Machine, ms: number): Promise<void> {
    const { operator, script, stranger } = this;
    const { draws, members } = operator;
    const knowing = members.filter(({ disk }) => disk.text('/group.conf')?.includes('\nid '));
    if (stranger === undefined || stranger.isUp || members.length < 3 || knowing.length < 2) return;
    stranger.join(machine.host, draws.between(1, 3));
    await script.sleep(ms);
    stranger.dies(false);
  }

  work(): Promise<void> {
    return this.script.sleep(WORK_MS);
  }

  /** Promotes `master`, and lets clients work there if it serves. */
  async takeOver(master: Machine, follower: Machine): Promise<void> {
    await this.operator.promote(master, follower);
    if (await this.script.until(() => master.isServing, WORK_MS)) await this.work();
  }

  /** Does nothing if the promise does not cover it. */
  async restart(machine: Machine, how: Crash): Promise<void> {
    if (!this.operator.crash(machine, how)) return;
    machine.startsAfter(1);
    await this.script.sleep(1.1);
  }
}
