/**
 * Random numbers for a simulation. Each purpose has numbers of its own, made of the seed and the purpose's
 * name: what one draws changes nothing for another. So a run with one fault less is the same run but for
 * that fault, and a failure can be shortened.
 */
import { Random } from '../differential/random.js';

export class Draws extends Random {
  constructor(seed: number, purpose: string) {
    super(mix(seed, hashText(purpose)));
  }

  /** 40 hexadecimal digits. */
  id(): string {
    return Buffer.from(Array.from({ length: 20 }, () => this.below(256))).toString('hex');
  }

  /** A number around `mean`: often a small one, seldom a large one (exponential). */
  about(mean: number): number {
    return -Math.log(1 - this.fraction()) * mean;
  }
}

/** A number that depends on both. */
export function mix(a: number, b: number): number {
  let hash = Math.imul(a ^ (b + 0x9e3779b9 + (a << 6) + (a >>> 2)), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

const FNV_BASIS = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

export function hashText(text: string): number {
  let hash = FNV_BASIS;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), FNV_PRIME);
  return hash >>> 0;
}

const SAMPLES = 64;

/** Of the length and some of the bytes: long pieces cost no more than short ones. */
export function hashBytes(bytes: Uint8Array): number {
  let hash = FNV_BASIS ^ bytes.length;
  const step = Math.ceil(bytes.length / SAMPLES);
  for (let i = bytes.length - 1; i >= 0; i -= step) hash = Math.imul(hash ^ bytes[i]!, FNV_PRIME);
  return hash >>> 0;
}
