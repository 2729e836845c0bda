/**
 * The base of Bloom and cuckoo filters: a filter that grows by adding layers (sub-filters), each a
 * byte array.
 */
import { ArraySketch } from './array-sketch.js';

export const Outcome = { Added: 0, Seen: 1, Full: 2, TooBig: 3 } as const;
export type Outcome = (typeof Outcome)[keyof typeof Outcome];

export abstract class LayeredFilter extends ArraySketch {
  layerBytes = 0;
  items = 0;

  /** Whether the item may have been added. */
  abstract has(src: Uint8Array, off: number, len: number): boolean;

  /** Changes nothing if it returns TooBig. @param limitBytes the limit of a new layer */
  abstract add(src: Uint8Array, off: number, len: number, limitBytes: number): Outcome;

  get version(): number {
    return 4;
  }

  pushLayer(layer: Uint8Array): void {
    this.pushArray(layer);
    this.layerBytes += layer.length;
  }

  /** The bytes from `offset` to the end of its layer. @param offset counted across all layers */
  bytesFrom(offset: number): Uint8Array | undefined {
    if (offset < 0) return undefined;
    let left = offset;
    for (let i = 0; i < this.arrayCount; i++) {
      if (left < this.lengthOf(i)) return this.view(i).subarray(left);
      left -= this.lengthOf(i);
    }
    return undefined;
  }
}
