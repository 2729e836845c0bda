/**
 * Holds a MIGRATESLOTS of all slots half done while a workload runs on its source.
 *
 * The target is paused, so backpressure stops the copy and the handover cannot begin. It is resumed only while a
 * step of the workload waits for a slot that is being copied.
 */
import { setImmediate } from 'node:timers/promises';
import { expect } from 'vitest';
import type { RespdCluster } from '../../src/index.js';
import { showReply } from '../support/resp-client.js';
import { until } from '../support/wait.js';
import { textOf } from './read-back.js';
import { info, type Node, type Stage } from './stage.js';
import { runStep, succeed } from './workload.js';

/** DBSIZE would hide the keys of another node's slots. */
const storedKeys = ({ server }: Node) => server.core.keyspace.databases[0].size;

export class SlotMigration {
  private constructor(
    private readonly stage: Stage,
    private readonly cluster: RespdCluster,
    readonly source: Node,
    readonly target: Node,
    private readonly admin: Node['client'],
  ) {}

  /** Gives all slots and the fixtures to the first master. */
  static async prepare(stage: Stage, cluster: RespdCluster): Promise<SlotMigration> {
    const [source, target] = await Promise.all(
      cluster.nodes.map(({ server }) => stage.join(server)),
    );
    const admin = await stage.opened.client(source.server);
    const migration = new SlotMigration(stage, cluster, source, target, admin);
    await succeed(
      target.client,
      `CLUSTER MIGRATESLOTS SLOTSRANGE 8192 16383 NODE ${await idOf(source)}`,
    );
    await stage.until(() => migration.state === 'success', 0);
    await stage.workload.prepare(source.client);
    return migration;
  }

  /** Begins, and stops when about this share of the keys has been copied. */
  async copy(share: number): Promise<void> {
    const wanted = share * this.source.server.keys().length;
    await this.begin();
    await this.stage.until(() => {
      if (share < 1 && storedKeys(this.target) >= wanted) return true;
      return !this.isCopying;
    }, 0);
    await this.cluster.pause(this.cluster.nodes[1]);
  }

  async play(): Promise<void> {
    for (const step of this.stage.workload.steps) {
      let isDone = false;
      const done = runStep(this.source.client, step).finally(() => {
        isDone = true;
      });
      done.catch(() => {});
      while (!isDone) {
        await setImmediate();
        if (info(this.source, 'blocked_clients') !== '0') await this.resumeWhile(() => !isDone);
      }
      await done;
      await this.stage.advance(1);
    }
    await this.stage.play(this.source, []);
    await this.resumeWhile(() => true);
  }

  /**
   * Starts every case while the copy is held. Those that do not block on it run before it resumes.
   */
  async playAtOnce(): Promise<void> {
    const { source, stage } = this;
    let running = stage.workload.ownSteps.length;
    const done = Promise.all(
      stage.startAtOnce(source).map((step) => step.finally(() => running--)),
    );
    done.catch(() => {});
    await stage.until(() => Number(info(source, 'blocked_clients')) === running, 0);
    await this.resumeWhile(() => true);
    await done;
    await stage.play(source, stage.workload.sharedSteps);
  }

  /** @param mayHaveFailed whether the workload may have ended the migration, as FLUSHALL does */
  async finish(mayHaveFailed: boolean): Promise<void> {
    await this.cluster.resume(this.cluster.nodes[1]);
    const hasEnded = () => /success|failed|cancelled/.test(this.state);
    await this.stage.until(hasEnded, 0);
    if (mayHaveFailed && this.state !== 'success') {
      await this.stage.until(() => storedKeys(this.target) === 0, 1);
      await this.begin();
      await this.stage.until(hasEnded, 0);
    }
    const all = showReply(await this.admin.send('CLUSTER', 'GETSLOTMIGRATIONS'));
    expect(this.state, all).toBe('success');
    await this.stage.until(() => storedKeys(this.source) === 0, 1);
  }

  private async begin(): Promise<void> {
    await succeed(
      this.admin,
      `CLUSTER MIGRATESLOTS SLOTSRANGE 0 16383 NODE ${await idOf(this.target)}`,
    );
  }

  /** Resumes the copy, but stops before the handover. */
  private async resumeWhile(holds: () => boolean): Promise<void> {
    if (!this.isCopying) return;
    await this.cluster.resume(this.cluster.nodes[1]);
    await until(() => !holds() || !this.isCopying);
    await this.cluster.pause(this.cluster.nodes[1]);
  }

  private get isCopying(): boolean {
    return /connecting|snapshotting/.test(this.state);
  }

  private get state(): string {
    const [latest = []] = this.source.server.call('CLUSTER', 'GETSLOTMIGRATIONS') as string[][];
    return latest[latest.indexOf('state') + 1] ?? '';
  }
}

async function idOf({ client }: Node): Promise<string> {
  return textOf(await client.send('CLUSTER', 'MYID'));
}
