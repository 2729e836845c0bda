/**
 * JSON.GET and JSON.MGET. One small value at a simple path is printed directly; anything else runs
 * as a long read.
 */

import type { Work } from '../../../datastructs/work.js';
import { Kind } from '../../../keyspace/kinds.js';
import type { Args } from '../../../resp/args.js';
import type { Call } from '../../../server/api/call.js';
import { JsonDocument } from '../document.js';
import { findMatches, follow } from '../path/evaluate.js';
import type { JsonPath } from '../path/tree.js';
import { checkMatches } from '../path/values.js';
import { type Json, NO_BYTES } from '../value/json.js';
import { Budget } from '../value/limits.js';
import type { Layout, Printable } from '../value/print.js';
import { jsonString } from '../value/scalars.js';
import { anyPathAt, checkCount, documentAt, type Format, formatAt } from './arguments.js';
import { NO_PATH } from './errors.js';
import { type JsonReply, readInSlices, replySmallText } from './json-reply.js';

const OPTIONS = ['INDENT', 'NEWLINE', 'SPACE', 'FORMAT', 'NOESCAPE'] as const;

interface GetOptions {
  /** The indexes of the path arguments. */
  readonly paths: number[];
  layout: Layout | undefined;
  format: Format;
}

export function get(call: Call): void {
  const { args, reply } = call;
  const isPlain = args.count === 2 || (args.count === 3 && optionAt(args, 2) === undefined);
  const options = isPlain ? undefined : parseOptions(call);
  const document = documentAt(call, call.read(1));
  if (document === undefined) reply.nil();
  else if (!isPlain || !replySmall(call, document.root, anyPathAt(args, 2)))
    getSlowly(call, document, options ?? parseOptions(call));
}

/** The fast path, without generators (bench: json). @returns whether it applied */
function replySmall({ reply }: Call, root: Json, { isLegacy, keys }: JsonPath): boolean {
  const value = keys && follow(root, keys, new Budget());
  if (value === undefined || value.big !== undefined) return false;
  replySmallText(reply, value, !isLegacy);
  return true;
}

function optionAt(args: Args, i: number): (typeof OPTIONS)[number] | undefined {
  // Most paths begin with `$` or a dot, which sort before the letters in ASCII.
  if (args.buf[args.off(i)]! < 0x41) return undefined;
  for (const option of OPTIONS) if (args.is(i, option)) return option;
  return undefined;
}

function parseOptions(call: Call): GetOptions {
  const { args, reply } = call;
  const options: GetOptions = { paths: [], layout: undefined, format: 'STRING' };
  for (let i = 2; i < args.count; i++) {
    const option = optionAt(args, i);
    if (option === undefined) options.paths.push(i);
    else if (option === 'FORMAT') {
      i++;
      if (reply.resp3 || options.paths.length === 0) options.format = formatAt(call, i, 'STRINGS');
    } else if (option !== 'NOESCAPE') {
      checkCount(call, ++i + 1);
      options.layout ??= { indent: NO_BYTES, newline: NO_BYTES, space: NO_BYTES };
      options.layout[option.toLowerCase() as keyof Layout] = args.bytes(i);
    }
  }
  if (options.paths.length === 0) options.paths.push(args.count);
  return options;
}

function getSlowly(call: Call, document: JsonDocument, options: GetOptions): void {
  readInSlices(call, [document], (out, [root]) => {
    out.printer.layout = options.layout;
    return (options.format === 'STRING' ? getText : getExpanded)(call, root!, options, out);
  });
}

function* getText(
  call: Call,
  root: Json,
  { paths }: GetOptions,
  { budget, printer }: JsonReply,
): Work {
  const value =
    paths.length === 1
      ? yield* found(root, anyPathAt(call.args, paths[0]!), budget)
      : yield* foundByPath(call, root, paths, budget);
  if (value === undefined) throw NO_PATH;
  const text = yield* printer.text(value);
  call.reply.bulk(text, 0, text.length);
}

function* found(root: Json, path: JsonPath, budget: Budget): Work<Json | Json[] | undefined> {
  const matches = yield* findMatches(root, path, budget);
  return path.isLegacy ? matches[0] : matches;
}

function* foundByPath(call: Call, root: Json, paths: number[], budget: Budget): Work<Printable> {
  const all = new Map<string, Json[]>();
  let isLegacy = true;
  let count = 0;
  for (const i of paths) {
    const path = anyPathAt(call.args, i);
    budget.spend(call.args.len(i));
    const matches = yield* findMatches(root, path, budget);
    isLegacy &&= path.isLegacy;
    count += matches.length;
    checkMatches(count);
    all.set(call.args.utf8(i), matches);
  }
  const object = new Map<Json, Printable>();
  for (const [text, matches] of all) {
    if (isLegacy && matches.length === 0) throw NO_PATH;
    object.set(jsonString(text), isLegacy ? matches[0]! : matches);
  }
  return object;
}

function* getExpanded(call: Call, root: Json, { format, paths }: GetOptions, out: JsonReply): Work {
  out.reply.array(paths.length);
  for (const i of paths) {
    if (i < call.args.count) out.budget.spend(call.args.len(i));
    const matches = yield* findMatches(root, anyPathAt(call.args, i), out.budget);
    out.reply.array(matches.length);
    for (const match of matches) yield* out.value(match, format);
  }
}

export function mget(call: Call): void {
  const { args, db } = call;
  const path = anyPathAt(args, args.count - 1);
  const documents = Array.from({ length: args.count - 2 }, (_, i) => {
    const e = call.read(i + 1);
    const value = e !== 0 && db.kind(e) === Kind.Module ? db.objectOf(e) : undefined;
    return value instanceof JsonDocument ? value : undefined;
  });
  readInSlices(call, documents, (out, roots) => getEach(roots, path, out));
}

function* getEach(roots: (Json | undefined)[], path: JsonPath, out: JsonReply): Work {
  out.reply.array(roots.length);
  for (const root of roots) {
    const value = root && (yield* found(root, path, out.budget));
    if (value === undefined) out.reply.nil();
    else yield* out.text(value);
  }
}
