/**
 * The clients of the group scenario. Each stays with one member, and uses it whenever it says `master`, so a
 * deposed master keeps its clients. They run two of the workloads of test/linearizability. One more
 * client for each member announces its writes to a subscriber, and sets keys that expire soon. If the members
 * elect, the patient clients use `synchronous-port`, whatever their member says.
 */
import { History } from '../../linearizability/history.js';
import { type Command, pipelineOf, transaction } from '../../linearizability/operation.js';
import { WORKLOADS } from '../../linearizability/workloads.js';
import { plain, type RespClient } from '../../support/resp-client.js';
import { GROUP_PORT, SERVER_PORT } from '../ports.js';
import { Draws } from '../random.js';
import type { Host } from '../world.js';
import type { Machine } from './machine.js';
import type { Script } from './script.js';

/** One client gives up early. The other outwaits `synchronous-timeout`. */
const PATIENCE_MS = [300, 2500];
const FINAL_PATIENCE_MS = 1000;
/** The mean pause between a client's operations. */
const GAPS_MS = [40, 80, 160];
const LONGEST_TTL_MS = 1500;
/** The set of all announced numbers. */
const NEWS = 'news';

/** With these numbers, every workload but the queue chooses a read. */
class Reading extends Draws {
  override chance(): boolean {
    return false;
  }
}

export class Clients {
  /** The members to which nothing is written for now. */
  private onlyReads: readonly Machine[] = [];
  /** What must be in the set `NEWS` at the end. */
  readonly announced = new Set<string>();
  private readonly histories: History[];
  private readonly gapMs: number;
  private readonly subscribers: RespClient[] = [];
  private readonly tasks: Promise<void>[] = [];
  private news: readonly string[] = [];
  private serial = 0;
  private isOver = false;

  constructor(
    private readonly script: Script,
    private readonly hosts: readonly Host[],
  ) {
    const draws = script.world.draws('clients');
    const workloads = draws.shuffled(WORKLOADS).slice(0, 2);
    this.histories = workloads.map((workload) => new History(workload));
    this.gapMs = draws.pick(GAPS_MS);
  }

  start(members: readonly Machine[]): void {
    for (const member of members) {
      for (const history of this.histories)
        for (const index of this.hosts.keys()) this.tasks.push(this.work(member, history, index));
      this.tasks.push(this.announce(member));
    }
    this.script.spawn(Promise.all(this.tasks));
  }

  /** Stops writing to these members. @returns a function that ends that */
  onlyRead(...members: Machine[]): () => void {
    this.onlyReads = members;
    return () => (this.onlyReads = []);
  }

  /** Resolves when no operation is under way, so that none can overlap the final reads. */
  stop(): Promise<unknown> {
    this.isOver = true;
    return Promise.all(this.tasks);
  }

  private async work(member: Machine, history: History, index: number): Promise<void> {
    const { script } = this;
    const { world } = script;
    const name = `${history.workload.name} ${index + 1} of ${member.host.name}`;
    const draws = world.draws(name);
    const reading = new Reading(world.seed, name);
    let connection: RespClient | undefined;
    const usesGroupPort = () => index === 1 && member.election !== undefined;
    while (await this.waitForMaster(member, draws, this.gapMs, usesGroupPort)) {
      const port = usesGroupPort() ? GROUP_PORT : SERVER_PORT;
      connection ??= script.connect(this.hosts[index], member.host, port);
      const operation = history.begin(
        name,
        this.onlyReads.includes(member) ? reading : draws,
        world.nowUs,
      );
      const replies = await script.send(connection, pipelineOf(operation), PATIENCE_MS[index]);
      if (replies === undefined) connection = undefined;
      else history.end(operation, replies, world.nowUs);
    }
  }

  private async announce(member: Machine): Promise<void> {
    const { hosts, script } = this;
    const draws = script.world.draws(`news of ${member.host.name}`);
    while (await this.waitForMaster(member, draws, this.gapMs)) {
      // With a channel for each connection, no message comes through replication.
      const channel = `channel ${this.subscribers.length}`;
      const [subscriber, publisher] = hosts.map((host) => script.connect(host, member.host));
      this.subscribers.push(subscriber);
      let replies = await script.send(subscriber, [['SUBSCRIBE', channel]], PATIENCE_MS[0]);
      while (replies !== undefined && (await this.waitForMaster(member, draws, 2 * this.gapMs))) {
        if (this.onlyReads.includes(member)) continue;
        const item = `${this.serial++}`;
        const commands = transaction([
          ['SET', `brief ${draws.below(5)}`, item, 'PX', `${draws.between(1, LONGEST_TTL_MS)}`],
          ['SADD', NEWS, item],
          ['PUBLISH', channel, item],
        ]);
        replies = await script.send(publisher, commands, PATIENCE_MS[0]);
      }
      subscriber.close();
    }
  }

  /** Pauses at least once. Asking with ROLE would take most of a run's time. @returns false at the end */
  private async waitForMaster(
    member: Machine,
    draws: Draws,
    meanMs: number,
    needsNone = () => false,
  ): Promise<boolean> {
    do await this.script.sleep(draws.about(meanMs));
    while (!this.isOver && !member.saysMaster && !needsNone());
    return !this.isOver;
  }

  /** @returns the command that adds an item which must never be lost */
  keep(item: string): Command {
    this.announced.add(item);
    return ['SADD', NEWS, item];
  }

  /** Reads the final state. @returns whether the master has answered */
  async readAll(from: Host, master: Machine): Promise<boolean> {
    const { script } = this;
    const { world } = script;
    const connection = script.connect(from, master.host);
    for (const history of this.histories) {
      const final = history.beginFinal(world.nowUs);
      const replies = await script.send(connection, pipelineOf(final), FINAL_PATIENCE_MS);
      if (replies !== undefined) history.end(final, replies, world.nowUs);
      if (final.outcome.status !== 'replied') return false;
    }
    const [news] = (await script.send(connection, [['SMEMBERS', NEWS]], FINAL_PATIENCE_MS)) ?? [];
    if (news?.kind === 'array') this.news = plain(news);
    return news?.kind === 'array';
  }

  /** Checks the histories, after `readAll`. */
  check(): { problems: string[]; writes: number; reads: number; messages: number } {
    const { announced, histories, news, subscribers } = this;
    for (const { reply } of subscribers.flatMap(({ outOfBand }) => outOfBand))
      announced.add(plain(reply)[2]);
    const reports = histories.map((history) => history.check());
    const problems = reports.filter(({ examples }) => Object.keys(examples).length > 0).map(String);
    const lost = [...announced].filter((item) => !news.includes(item));
    if (lost.length > 0) problems.push(`announced writes are lost: ${lost.join(', ')}`);
    return {
      problems,
      writes: reports.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
      reads: reports.reduce((sum, { reads }) => sum + reads, 0),
      messages: announced.size,
    };
  }
}
