/** The state of the test controls: the faults, snapshots, recordings and slot migrations that clients refer to. */
import type { SlotMove } from '../deployments/types.js';
import type { RunningServer } from '../running-server.js';
import type { Fault } from '../server-types.js';
import type { DataCopy } from '../testing/data-copy.js';
import type { Subject } from './subject.js';

/** Values under increasing IDs. */
class Registry<Value> extends Map<number, Value> {
  private lastId = 0;

  add(value: Value): number {
    this.set(++this.lastId, value);
    return this.lastId;
  }

  /** @returns undefined if the value has been deleted @throws RangeError for an ID that was never issued */
  find(id: number): Value | undefined {
    if (id < 1 || id > this.lastId) throw new RangeError(`There is no such ID: ${id}.`);
    return this.get(id);
  }
}

export class Controller {
  readonly snapshots = new Map<string, DataCopy>();
  readonly recordings = new Registry<string[][]>();
  readonly slotMoves = new Registry<SlotMove>();
  private readonly faults = new Registry<Fault[]>();

  /** @param initial the data that `reset` restores; undefined for none */
  constructor(
    readonly subject: Subject,
    private readonly initial: DataCopy | undefined,
  ) {}

  /** @returns the ID of the fault */
  inject(servers: readonly RunningServer[], add: (server: RunningServer) => Fault): number {
    return this.faults.add(servers.map(add));
  }

  endFault(id: number): void {
    for (const fault of this.faults.find(id) ?? []) fault.end();
    this.faults.delete(id);
  }

  endFaults(): void {
    for (const id of this.faults.keys()) this.endFault(id);
  }

  async finishSlotMove(id: number): Promise<void> {
    const move = this.slotMoves.find(id);
    this.slotMoves.delete(id);
    await move?.finish();
  }

  async reset(): Promise<void> {
    const { initial, subject } = this;
    this.endFaults();
    await subject.recover();
    for (const id of this.slotMoves.keys()) await this.finishSlotMove(id);
    if (initial === undefined) subject.whole.flush();
    else subject.restore(initial);
  }
}
