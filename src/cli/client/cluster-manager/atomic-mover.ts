/**
 * `--cluster-use-atomic-slot-migration`: the servers migrate slot ranges, and no slot is ever open.
 *
 * They report no progress within a migration, so the slots move in steps. Ctrl-C cancels the
 * current step. That may come too late, so the slots' owner afterwards decides what has moved.
 */
import { performance } from 'node:perf_hooks';
import { rangesText } from '../../../cluster/nodes-table.js';
import { toRanges } from '../../../server/api/cluster/slot-moves.js';
import { ProgressBar } from '../../../text/progress-bar.js';
import { RepeatedSignal } from '../../repeated-signal.js';
import { pause } from '../stdio.js';
import { ClusterFailure } from './manager.js';
import {
  commonCommands,
  ignoreRefusal,
  type Job,
  jobsOf,
  type MigrationCommands,
} from './migration-commands.js';
import { type ManagedNode, NodeError } from './node.js';
import { moveSlots, type SlotMove } from './slot-mover.js';
import { Topology } from './topology.js';

/** Each step costs Redis and Valkey a fork. */
const STEP_SLOTS = 512;
const POLL_MS = 50;

interface Step {
  readonly source: ManagedNode;
  readonly target: ManagedNode;
  readonly slots: number[];
}

export type Mover = (moves: readonly SlotMove[]) => Promise<void>;

/**
 * Chooses between atomic and key-by-key migration, before anything moves.
 * @param involved the masters that give or receive slots
 * @throws ClusterFailure if they cannot migrate as requested
 */
export async function chooseMover(
  topology: Topology,
  involved: readonly ManagedNode[],
  style: 'lines' | 'marks',
): Promise<Mover> {
  const { settings, stdio } = topology.manager;
  if (settings.isAtomic) {
    const commands = await commonCommands(involved);
    if (typeof commands === 'string')
      throw new ClusterFailure(`*** Cannot use atomic slot migration: ${commands}.`);
    return (moves) => new AtomicMover(topology, commands).move(moves);
  }
  if (stdio.stderr.isTTY && typeof (await commonCommands(topology.masters)) !== 'string')
    stdio.stderr.write(
      'Hint: with --cluster-use-atomic-slot-migration, clients get no ASK or TRYAGAIN replies.\n',
    );
  return (moves) => moveSlots(topology, moves, style);
}

export function stepsOf(moves: readonly SlotMove[]): Step[] {
  const steps: Step[] = [];
  for (const { slot, source, target } of moves) {
    const last = steps.at(-1);
    if (last?.source === source && last.target === target && last.slots.length < STEP_SLOTS)
      last.slots.push(slot);
    else steps.push({ source, target, slots: [slot] });
  }
  return steps;
}

class AtomicMover {
  private isInterrupted = false;
  private readonly repeated = new RepeatedSignal();

  constructor(
    private readonly topology: Topology,
    private readonly commands: MigrationCommands,
  ) {}

  async move(moves: readonly SlotMove[]): Promise<void> {
    const { manager } = this.topology;
    const { stdout } = manager.stdio;
    const bar = new ProgressBar(`Moving ${moves.length} slots`, stdout, () => performance.now());
    const moved: number[] = [];
    process.on('SIGINT', this.interrupt);
    try {
      for (const step of stepsOf(moves)) {
        const { slots, source, target } = step;
        const route = `from ${source.address} to ${target.address}`;
        if (!stdout.isTTY)
          manager.print(
            `Moving slot range ${rangesText(slots)} ${route} via atomic slot migration`,
          );
        const error = await this.migrate(step, () => bar.show(moved.length / moves.length));
        const hasMoved = await this.waitForOwner(step);
        if (hasMoved) moved.push(...slots);
        if (this.isInterrupted) throw new ClusterFailure('*** Interrupted. No slot is left open.');
        const hint = error.includes('NOAUTH') ? ' Set masterauth on the masters.' : '';
        if (!hasMoved)
          throw new ClusterFailure(
            `*** Atomic slot migration failed: ${error || 'cancelled'}${hint}`,
          );
      }
    } catch (error) {
      if (!(error instanceof ClusterFailure)) throw error;
      const ranges = rangesText(moved.sort((a, b) => a - b));
      const summary = `Moved ${moved.length} of ${moves.length} slots${ranges && `: ${ranges}`}.`;
      const doubt = error instanceof NodeError ? ' More may follow: run --cluster check.' : '';
      throw new ClusterFailure(`${error.message}\n${summary}${doubt}`);
    } finally {
      process.off('SIGINT', this.interrupt);
      bar.clear();
    }
  }

  /** A second Ctrl-C ends the process, in case a node does not answer. */
  private readonly interrupt = (): void => {
    if (!this.isInterrupted) this.repeated.begin();
    else if (this.repeated.isSeparate) process.exit(1);
    this.isInterrupted = true;
  };

  /** Runs a migration to its end. @returns its error message, if any */
  private async migrate(step: Step, onPoll: () => void): Promise<string> {
    const { commands } = this;
    const node = step[commands.driver];
    const earlier = new Set((await jobsOf(node, commands)).map(({ id }) => id));
    const bounds = toRanges(step.slots).flatMap(({ from, to }) => [from, to]);
    await node.command('CLUSTER', ...commands.start(bounds, step.target.id));
    let ownId: string | undefined;
    let error = '';
    for (;;) {
      const jobs = await this.jobs(node);
      ownId ??= jobs.find(({ id }) => !earlier.has(id))?.id;
      const job = jobs.find(({ id }) => id === ownId);
      if (job === undefined) return `${node.address} no longer lists it`;
      error ||= job.error;
      // Valkey's command would also cancel what someone else has started meanwhile.
      const isAlone = jobs.every((other) => other === job || !other.isRunning);
      // Redis retries a failed migration until it is cancelled.
      if ((this.isInterrupted || error !== '') && isAlone)
        await node.command('CLUSTER', ...commands.cancel(job.id)).catch(ignoreRefusal);
      if (!job.isRunning) return error;
      onPoll();
      await pause(this.topology.manager.stdio, POLL_MS);
    }
  }

  /** A source that has lost its last slot may become a replica, and reply with LOADING. */
  private async jobs(node: ManagedNode): Promise<Job[]> {
    return (await jobsOf(node, this.commands).catch(ignoreRefusal)) ?? [];
  }

  /** Waits until the masters agree, and neither side migrates. @returns whether slots moved */
  private async waitForOwner({ slots, source, target }: Step): Promise<boolean> {
    const { manager, masters } = this.topology;
    const { settings, stdio } = manager;
    const endMs = performance.now() + settings.migrateTimeoutMs;
    do {
      const jobs = [...(await this.jobs(source)), ...(await this.jobs(target))];
      const refreshes = masters.map((node) => node.refresh().then(() => node, ignoreRefusal));
      const nodes = (await Promise.all(refreshes)).filter((node) => node !== undefined);
      const agree = nodes.includes(target) && new Topology(manager, nodes).isConsistent;
      if (agree && !jobs.some(({ isRunning }) => isRunning))
        return target.slots.includes(slots[0]!);
      await pause(stdio, POLL_MS);
    } while (performance.now() < endMs);
    throw new ClusterFailure(
      `*** The nodes have not agreed on the owner of ${rangesText(slots)}. Run --cluster check.`,
    );
  }
}
