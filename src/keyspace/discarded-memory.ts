/**
 * Memory that a database no longer uses. Releasing a large array takes milliseconds, so it waits
 * here for maintenance.ts.
 */

import { leaveToCollector } from '../datastructs/memory/collector-release.js';
import { type BigArray, RELEASE_MIN } from '../datastructs/memory/release.js';
import type { Work } from '../datastructs/work.js';
import type { ObjectTable, OwnedObject } from './object-table.js';

/** Objects of flushed keys disposed of per step: under 100 microseconds. */
const DISPOSED_AT_ONCE = 1024;

export class DiscardedMemory {
  readonly arrays: BigArray[] = [];
  /** The objects of flushed keys, whose arrays have yet to be added. */
  readonly flushed: ObjectTable[] = [];
  /** The work of freeing flushed content that had loans (loans.ts). */
  readonly remains: Work[] = [];

  add(arrays: readonly BigArray[]): void {
    for (const array of arrays) if (array.byteLength >= RELEASE_MIN) this.arrays.push(array);
  }

  /** Takes a step of `remains`. @returns whether there was one */
  freeRemains(): boolean {
    if (this.remains.length === 0) return false;
    if (this.remains[0]!.next().done) this.remains.shift();
    return true;
  }

  /**
   * Disposes of some objects of flushed keys, stopping at the first large one.
   * @returns whether any flushed table was left
   */
  disposeFlushed(): boolean {
    const table = this.flushed.at(-1);
    if (table === undefined) return this.freeRemains();
    for (let i = Math.min(table.top, DISPOSED_AT_ONCE); i > 0; i--) {
      const object = table.pop() as OwnedObject | undefined;
      if (object === undefined) continue;
      const arrays = object.abandon?.() ?? [];
      if (arrays.length > 0) this.add(arrays);
      else leaveToCollector(object.memoryBytes);
      if (this.arrays.length > 0) return true;
    }
    if (table.top === 0) this.flushed.pop();
    return true;
  }
}
