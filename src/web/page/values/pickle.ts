/** Recognizes Python's pickle, protocols 2 to 5, and loads its decoder for the first such value. */
import type { Shown } from '../../contract/common.js';
import { bytesOf } from './hex.js';

/** Kept, so that a refreshed table is complete before it is drawn. */
let decoder: typeof import('./unpickle.js') | undefined;

export function isPickle(start: Shown | undefined): start is { hex: string } {
  return typeof start === 'object' && /^800[2-5]/.test(start.hex);
}

/** @returns the text, or why there is none */
export async function decodePickle(
  stored: Shown,
  maxCharacters?: number,
): Promise<{ text?: string; note?: string }> {
  try {
    decoder ??= await import('./unpickle.js');
    return { text: decoder.unpickle(bytesOf(stored), maxCharacters) };
  } catch (error) {
    if (decoder === undefined) return { note: 'The pickle decoder did not load. Reload the page.' };
    const why = error instanceof RangeError ? error.message : 'It is corrupt or unsupported.';
    return { note: `This value starts like a pickle, but is not decoded. ${why}` };
  }
}
