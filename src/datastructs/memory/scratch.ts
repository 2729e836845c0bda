/**
 * Scratch objects: cursors and windows that a module makes once, so that no command has to.
 *
 * Between two uses, one still refers to the segment that it looked into last, and would keep all 32 MiB of it
 * from the garbage collector. To clear it after each use would cost every command. So it is done here, rarely:
 * views of memory that nothing needs any more are replaced by empty ones, as if they had been detached.
 */
import type { BigArray } from './release.js';

type Fields = Record<string, unknown>;

/** A scratch object, or a part of one, that refers to the value it was last used on, which may be deleted. */
export interface HoldsValue {
  forgetValue(): void;
}

/** Objects between a scratch object and a view: a collection that it was opened on, and that one's dict. */
const DEPTH = 2;
/** V8 keeps arrays up to this size in its heap. */
const ON_HEAP_BYTES = 64;

const SCRATCH: object[] = [];
const ABANDONED = new WeakSet<ArrayBufferLike>();

/** For a module's constant that looks into arenas. @returns it */
export function scratch<Scratch extends object>(object: Scratch): Scratch {
  SCRATCH.push(object);
  return object;
}

/** Nobody may use this array, or another view of its buffer, any more. */
export function abandon(array: BigArray): void {
  ABANDONED.add(array.buffer);
}

/** Has all scratch objects let go of what was abandoned. None may be in use. */
export function clearScratch(): void {
  let level = new Set(SCRATCH);
  for (let depth = 0; depth <= DEPTH; depth++) {
    const next = new Set<object>();
    for (const object of level) clearFields(object as Fields, next);
    level = next;
  }
}

/** @param parts gets the objects that it refers to */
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
  // To ask a tiny array for its buffer would move it out of the heap. To ask a detached DataView for its length throws.
  if (!(view instanceof DataView) && view.byteLength <= ON_HEAP_BYTES) return false;
  return ABANDONED.has(view.buffer);
}

function emptyLike(view: ArrayBufferView): ArrayBufferView {
  if (view instanceof DataView) return new DataView(new ArrayBuffer(0));
  // That of all typed arrays, which copies. A Buffer's own does not.
  return Uint8Array.prototype.slice.call(view, 0, 0);
}
