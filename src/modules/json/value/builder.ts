/**
 * Builds packed items (item.ts). The JSON parser and the RDB loaders write their output through it.
 */

import { isUtf8 } from 'node:buffer';
import { copyBytes, moveBytes } from '../../../datastructs/memory/move-bytes.js';
import { endAt, headBytes, OBJECT, quickHash, skipItems, writeHead } from './item.js';
import type { Json } from './json.js';
import { JsonError, MAX_DEPTH } from './limits.js';
import { jsonNumber, jsonString } from './scalars.js';

/** Up to this many names, duplicates are found by comparing all pairs. */
const FEW_NAMES = 48;

export class JsonBuilder {
  private length = 0;
  private depth = 0;

  /** @param bytes the initial buffer; it is replaced when it is full */
  constructor(public bytes: Buffer) {}

  /** Begins an item whose length is not known yet. @returns its offset, for `close` */
  open(type: number): number {
    const at = this.length;
    this.reserve(3);
    this.length += headBytes(type, 0);
    return at;
  }

  close(at: number, type: number): void {
    const body = at + headBytes(type, 0);
    if (type === OBJECT) this.dropRepeatedNames(body);
    const length = this.length - body;
    const more = at + headBytes(type, length) - body;
    if (more > 0) {
      moveBytes(this.reserve(more), body + more, body, this.length);
      this.length += more;
    }
    writeHead(this.bytes, at, type, length);
  }

  /** Appends to the body of the open item. */
  append(source: Uint8Array, start: number, end: number): void {
    copyBytes(source, start, end - start, this.reserve(end - start), this.length);
    this.length += end - start;
  }

  item(type: number, source: Uint8Array, start: number, end: number): void {
    this.length = writeHead(this.reserve(5), this.length, type, end - start);
    this.append(source, start, end);
  }

  value({ type, bytes, start, end }: Json): void {
    this.item(type, bytes, start, end);
  }

  ascii(type: number, body: string): void {
    const bytes = this.reserve(5 + body.length);
    let at = writeHead(bytes, this.length, type, body.length);
    for (let i = 0; i < body.length; i++) bytes[at++] = body.charCodeAt(i);
    this.length = at;
  }

  container(type: number, writeChildren: () => void): void {
    if (++this.depth > MAX_DEPTH) throw new JsonError('recursion limit exceeded');
    const place = this.open(type);
    writeChildren();
    this.close(place, type);
    this.depth--;
  }

  /** @param text UTF-8, without escapes */
  string(text: Buffer): void {
    if (!isUtf8(text)) throw new JsonError('a string is not UTF-8');
    this.value(jsonString(text.toString()));
  }

  number(n: number | bigint): void {
    if (!Number.isFinite(Number(n))) throw new JsonError('a number is not finite');
    this.value(jsonNumber(n));
  }

  private reserve(more: number): Buffer {
    if (this.length + more > this.bytes.length) {
      const bytes = Buffer.allocUnsafe(2 * this.length + more);
      this.bytes.copy(bytes, 0, 0, this.length);
      this.bytes = bytes;
    }
    return this.bytes;
  }

  /** With duplicate names the last value wins, at the position of the first. */
  private dropRepeatedNames(body: number): void {
    const hashes: number[] = [];
    for (let at = body; at < this.length; at = skipItems(this.bytes, at, 2))
      hashes.push(quickHash(this.bytes, at, endAt(this.bytes, at)));
    const suspects = repeatedAmong(hashes);
    if (suspects === undefined) return;
    const old = Buffer.from(this.bytes.subarray(body, this.length));
    const members: number[] = [];
    const places = new Map<string, number>();
    for (let at = 0, i = 0; at < old.length; at = skipItems(old, at, 2), i++) {
      let place = members.length;
      if (suspects.has(hashes[i]!)) {
        const name = old.toString('latin1', at, endAt(old, at));
        place = places.get(name) ?? place;
        places.set(name, place);
      }
      members[place] = at;
    }
    this.length = body;
    for (const at of members) this.append(old, at, skipItems(old, at, 2));
  }
}

function repeatedAmong(hashes: number[]): Set<number> | undefined {
  const repeated =
    hashes.length <= FEW_NAMES
      ? hashes.filter((hash, i) => hashes.indexOf(hash) < i)
      : Int32Array.from(hashes)
          .sort()
          .filter((hash, i, sorted) => hash === sorted[i + 1]);
  return repeated.length === 0 ? undefined : new Set(repeated);
}
