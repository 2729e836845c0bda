/**
 * The interface for loading a value that consists of many items. SHORT (see input.ts) may interrupt
 * `read` at any item. It is then called again, and resumes with that item.
 */
import type { DetachedValue } from '../../keyspace/detached-value.js';
import type { RdbInput } from './input.js';

export interface ValueLoader {
  /** Reads all remaining items, and marks the start of each. @throws SHORT, RdbFault */
  read(input: RdbInput): void;
  /** Outputs the loaded value, or Kind.None if it is empty. */
  finish(value: DetachedValue): void;
  /** Frees a partly loaded value after an error. */
  drop(): void;
}
