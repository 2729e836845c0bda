/**
 * A 20-byte digest, with two ways to add data:
 *
 *     add(x):  digest ^= SHA1(x)                 order-independent: sets, keys
 *     mix(x):  digest = SHA1(digest ^ SHA1(x))   order-dependent: lists, fields and their values
 *
 * Source: the comments on xorDigest and mixDigest in Redis's debug.c
 */
import { hash } from 'node:crypto';

const SIZE = 20;

/** As a string, because allocating a Buffer takes longer than hashing a short input. */
const sha1 = (data: Uint8Array): string => hash('sha1', data, 'binary');

export class Digest {
  private readonly bytes = Buffer.alloc(SIZE);

  /** Adds data or another digest, independently of order. */
  add(data: Uint8Array | Digest): void {
    const sum = sha1(data instanceof Digest ? data.bytes : data);
    for (let i = 0; i < SIZE; i++) this.bytes[i]! ^= sum.charCodeAt(i);
  }

  /** Adds data so that the result depends on the order. */
  mix(data: Uint8Array): void {
    this.add(data);
    const sum = sha1(this.bytes);
    for (let i = 0; i < SIZE; i++) this.bytes[i] = sum.charCodeAt(i);
  }

  mixNumber(n: number): void {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32BE(n);
    this.mix(bytes);
  }

  toString(): string {
    return this.bytes.toString('hex');
  }
}
