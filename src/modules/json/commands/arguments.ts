/** Reads the documents, paths and JSON values that a command's arguments name. */

import { isUtf8 } from 'node:buffer';
import { valueAt } from '../../../commands/declare/lookup.js';
import { sameBytes } from '../../../datastructs/memory/move-bytes.js';
import { CappedCache } from '../../../platform/capped-cache.js';
import type { Args } from '../../../resp/args.js';
import { wrongArity } from '../../../resp/errors.js';
import type { Call } from '../../../server/api/call.js';
import { JsonDocument } from '../document.js';
import { compileJsonPath, MAX_PATH_LENGTH } from '../path/compile.js';
import type { JsonPath } from '../path/tree.js';
import { quickHash } from '../value/item.js';
import { JsonParser } from '../value/parse.js';
import { BAD_FORMAT, COMPUTED, FORMAT_IN_RESP2, NOT_JSON, NOT_UTF8 } from './errors.js';

const ROOT = compileJsonPath('.');
const MAX_KEPT_PATHS = 1024;
const MAX_KEPT_BYTES = 256;
/**
 * A cache of compiled paths, keyed by the hash of their text. All servers in the process share it.
 */
const KEPT = new CappedCache<number, { text: Uint8Array; path: JsonPath }>(MAX_KEPT_PATHS);

export function documentAt(call: Call, e: number): JsonDocument | undefined {
  return valueAt(call, e, JsonDocument, NOT_JSON);
}

/** Compiles the path in argument `i`. It defaults to the root. */
export function anyPathAt(args: Args, i: number): JsonPath {
  if (i >= args.count) return ROOT;
  const off = args.off(i);
  const len = args.len(i);
  if (len > MAX_KEPT_BYTES) return compile(args.view(i));
  const hash = quickHash(args.buf, off, off + len);
  const kept = KEPT.get(hash);
  if (kept?.text.length === len && sameBytes(kept.text, 0, args.buf, off, len)) return kept.path;
  const path = compile(args.view(i));
  KEPT.offer(hash, { text: new Uint8Array(args.view(i)), path });
  return path;
}

function compile(text: Buffer): JsonPath {
  if (!isUtf8(text)) throw NOT_UTF8;
  // This prefix of a huge path is long enough for the compiler to reject it.
  return compileJsonPath(text.toString('utf8', 0, 4 * MAX_PATH_LENGTH));
}

/** Like `anyPathAt`, but rejects computed paths, which do not name locations in the document. */
export function pathAt(args: Args, i: number): JsonPath {
  const path = anyPathAt(args, i);
  if (path.isComputed) throw COMPUTED;
  return path;
}

export function parserAt(args: Args, i: number): JsonParser {
  return new JsonParser(args.buf, args.off(i), args.off(i) + args.len(i));
}

/** valkey-json's replies have the same shape in both protocols. */
export function hasResp3Shapes(call: Call): boolean {
  return call.reply.resp3 && call.emulation?.server.product !== 'valkey';
}

const FORMATS = ['STRING', 'STRINGS', 'EXPAND1', 'EXPAND'] as const;
export type Format = (typeof FORMATS)[number];

/** Parses the argument of FORMAT. @param unfit the format that this command does not support */
export function formatAt(call: Call, i: number, unfit: Format): Format {
  checkCount(call, i + 1);
  const format = FORMATS.find((word) => word === call.args.text(i));
  if (format === undefined || format === unfit) throw BAD_FORMAT;
  if (!hasResp3Shapes(call)) throw FORMAT_IN_RESP2;
  return format;
}

export function checkCount({ args, command }: Call, least: number, most = args.count): void {
  if (args.count < least || args.count > most) throw wrongArity(command.fullName);
}
