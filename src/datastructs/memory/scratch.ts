/**
 * A registry of scratch objects: cursors and views that a module creates once, so that commands do
 * not allocate them.
 *
 * Between uses, a scratch object still refers to the segment that it last read, which would keep
 * all 32 MiB from being garbage collected. Clearing it after each use would slow down every
 * command. Instead `clearScratch` runs rarely, and replaces views of abandoned memory with empty
 * ones, as if they had been detached.
 */
import type { BigArray } from './release.js';

type Fields = Record<string, unknown>;

/** A scratch object, or part of one, that refers to its last value, which may have been deleted. */
export interface HoldsValue {
  forgetValue(): void;
}

/** The maximum number of objects between a scratch object and a view: a collection and its dict. */
const DEPTH = 2;
/** V8 stores typed arrays up to this size on its heap. */
const ON_HEAP_BYTES = 64;

const SCRATCH: object[] = [];
const ABANDONED = new WeakSet<ArrayBufferLike>();

/** Registers a module-level object that holds views of arenas, and returns it. */
export function scratch<Scratch extends object>(object: Scratch): Scratch {
  SCRATCH.push(object);
  return object;
}

/** Marks an array's buffer as abandoned. No view of that buffer may be used afterwards. */
export function abandon(array: BigArray): void {
  ABANDONED.add(array.buffer);
}

/** Drops all references from scratch objects to abandoned buffers. None may be in use. */
export function clearScratch(): void {
  let level = new Set(SCRATCH);
  for (let depth = 0; depth <= DEPTH; depth++) {
    const next = new Set<object>();
    for (const object of level) clearFields(object as Fields, next);
    level = next;
  }
}

/** @param parts receives the objects that `object` refers to */
function clearFields(object: Fields, parts: Set<object>): void {
  (object as Partial<HoldsValue>).forgetValue?.();
  for (const name of Object.keys(object)) {
    const value = object[name];
    if (typeof value !== 'object' || value === null || Array.isArray(value)) continue;
    if (!ArrayBuffer.isView(value)) parts.add(value);
    else if (isAbandoned(value)) object[name] = emptyLike(value);
  }
}

function isAbandoned(view: ArrayBufferView): boolean {
  // Reading `buffer` would move a tiny array off the heap, and reading the length of a detached
  // DataView throws.
  if (!(view instanceof DataView) && view.byteLength <= ON_HEAP_BYTES) return false;
  return ABANDONED.has(view.buffer);
}

function emptyLike(view: ArrayBufferView): ArrayBufferView {
  if (view instanceof DataView) return new DataView(new ArrayBuffer(0));
  // The generic typed array `slice` copies, whereas Buffer's would keep the old memory.
  return Uint8Array.prototype.slice.call(view, 0, 0);
}
