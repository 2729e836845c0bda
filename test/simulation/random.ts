/**
 * Random numbers for a simulation. Each purpose has an independent generator, seeded from the run's
 * seed and the purpose's name. Removing one fault therefore leaves the rest of a run unchanged,
 * which lets a failure be shrunk.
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

  /** An exponentially distributed number with this mean. */
  about(mean: number): number {
    return -Math.log(1 - this.fraction()) * mean;
  }
}

/** Hashes two numbers into one. */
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

/** Hashes the length and a sample of the bytes, in constant time. */
export function hashBytes(bytes: Uint8Array): number {
  let hash = FNV_BASIS ^ bytes.length;
  const step = Math.ceil(bytes.length / SAMPLES);
  for (let i = bytes.length - 1; i >= 0; i -= step) hash = Math.imul(hash ^ bytes[i]!, FNV_PRIME);
  return hash >>> 0;
}
