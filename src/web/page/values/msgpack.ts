/**
 * Shows msgpack in JSON's notation, extended by what JSON lacks: keys of any type, bytes, dates and
 * extension types. msgpack has no signature, and many short byte sequences are valid by chance. So a
 * value is only likely to be msgpack if it is a map or array with readable text in it.
 */
import type { Shown } from '../../contract/common.js';
import { bytesOf, hexOf } from './hex.js';
import { addExtension, Unpackr } from './msgpackr.js';
import { Literal, listBlock, mapBlock, print } from './notation.js';

/** The extension types below this one are the application's. msgpackr uses 0 and some from here on. */
const FIRST_LIBRARY_TYPE = 0x42;
/** A control character, or the replacement for invalid UTF-8. */
const UNREADABLE = /(?![\t\n\r])[\p{Cc}\ufffd]/u;

for (let type = 1; type < FIRST_LIBRARY_TYPE; type++)
  addExtension({ type, unpack: (bytes) => new Literal(`ext(${type}, 0x${hexOf(bytes)})`) });

/** @returns undefined unless the bytes are exactly one msgpack value. UTF-8 text is never one. */
export function decodeMsgpack(stored: Shown): { text: string; isLikely: boolean } | undefined {
  if (typeof stored === 'string') return undefined;
  const options = { mapsAsObjects: false, int64AsType: 'bigint', structuredClone: false } as const;
  /** The characters of readable strings, minus those of the others. */
  let evidence = 0;
  const describe = (value: unknown) => {
    if (typeof value === 'string')
      evidence += UNREADABLE.test(value) ? -value.length : value.length;
    if (Array.isArray(value) || value instanceof Set) return listBlock(value);
    return scalarText(value) ?? mapBlock(entriesOf(value as object));
  };
  try {
    const root: unknown = new Unpackr(options).unpack(bytesOf(stored));
    const text = print(root, describe);
    return { text, isLikely: evidence > 0 && typeof root === 'object' };
  } catch {
    return undefined;
  }
}

function scalarText(value: unknown): string | undefined {
  if (typeof value === 'string') return JSON.stringify(value);
  if (value instanceof Uint8Array) return `0x${hexOf(value)}`;
  if (value instanceof Date) return value.toISOString();
  return typeof value === 'object' && value !== null ? undefined : String(value);
}

/** @throws unless the value is a map or a record. msgpackr returns an object for the invalid byte c1. */
function entriesOf(value: object): [unknown, unknown][] {
  if (value instanceof Map) return [...value];
  if (Object.getPrototypeOf(value) === Object.prototype) return Object.entries(value);
  throw new TypeError('Not a map.');
}
