/**
 * Builds requests from a server's COMMAND DOCS that go beyond the documented syntax: options in
 * any position, repeated or conflicting options, and numbers at the limits of their ranges.
 *
 * A request is a list of units, such as `k1`, `EX 5000` or `FIELDS 1 1`. The required units keep
 * their order, and options are inserted between them.
 */
import { seeded } from '../../support/seeded.js';

/** An argument, as in COMMAND DOCS. */
export interface DocArg {
  readonly name: string;
  readonly type: string;
  readonly token?: string;
  readonly flags?: readonly string[];
  readonly arguments?: readonly DocArg[];
}

/** Stands for a DUMP payload. */
export const PAYLOAD = '<payload>';
/** Stands for the next key: k1, k2 … */
const KEY = '<key>';
const FUTURE_S = 4_000_000_000;
const LIMITS = [31n, 32n, 46n, 48n, 53n, 63n, 64n].flatMap((bits) => {
  const limit = 2n ** bits;
  return [limit / 1000n, limit - 1n, limit, -limit].map(String);
});
const EDGES = ['0', '-1', '-0', '+1', '01', '1.0', '1e0', ' 1', '', 'inf', ...LIMITS];

/** Commands that fill a key, for each group of commands. */
const FILL: Readonly<Record<string, readonly string[]>> = {
  array: ['ARSET k 0 1 2 3'],
  geo: ['GEOADD k 1 1 1 1.000001 1 2'],
  hash: ['HSET k 1 old 2 old', 'HPEXPIREAT k 4000007000000 FIELDS 1 1'],
  hyperloglog: ['PFADD k 1'],
  list: ['RPUSH k 1 2 1'],
  module: ['VADD k VALUES 1 1 1'],
  set: ['SADD k 1'],
  'sorted-set': ['ZADD k 1 1 2 2 3 3'],
  stream: ['XADD k 0-1 1 1', 'XGROUP CREATE k 1 0', 'XREADGROUP GROUP 1 1 STREAMS k >'],
  string: ['SET k 1 PXAT 4000007000000'],
};

type Unit = readonly string[];

export function fillOf(command: string, group: string): readonly string[] {
  return FILL[command.startsWith('sort') ? 'list' : group] ?? FILL.string!;
}

/** The commands that fill the first two keys of a request. */
export function fillKeys(fill: readonly string[], request: Unit): string[][] {
  return ['k1', 'k2']
    .filter((key) => request.includes(key))
    .flatMap((key) =>
      fill.map((line) => line.split(' ').map((word) => (word === 'k' ? key : word))),
    );
}

/** @param sampled how many requests with two or three options to draw */
export function permutedRequests(
  name: string,
  args: readonly DocArg[],
  seed: number,
  sampled: number,
  hasEdges = true,
): string[][] {
  const random = seeded(seed);
  const pick = <T>(list: readonly T[]) => list[random(list.length)]!;
  const required = args.filter((arg) => !isOptional(arg));
  const base = required.map((arg) => unitsOf(arg, 1)[0]!);
  const options = (nth: number) => args.filter(isMovable).flatMap((arg) => unitsOf(arg, nth));
  const documented = combinationsOf(args, 1);
  const requests: Unit[] = [...documented, ...(hasEdges ? documented.flatMap(withEdges) : [])];
  for (const option of options(1)) {
    for (let at = 0; at <= base.length; at++) requests.push(base.toSpliced(at, 0, option).flat());
  }
  const [first, second] = [options(1), options(2)];
  // Options usually stand where the first one is documented, or at the end.
  const usual = args.findIndex(isMovable);
  for (const [i, one] of first.entries()) {
    for (const other of [first[i]!, ...second]) {
      requests.push(base.toSpliced(usual, 0, one, other).flat());
    }
  }
  for (let i = 0; i < sampled && first.length > 0; i++) {
    const units = required.map((arg) => pick(unitsOf(arg, 1)));
    for (let left = 1 + random(3); left > 0; left--) {
      units.splice(1 + random(units.length), 0, pick(pick([first, second])));
    }
    requests.push(units.flat());
  }
  const distinct = new Map(requests.map((request) => [request.join('\n'), request]));
  return [...distinct.values()].map((request) => [...name.split('|'), ...withKeys(request)]);
}

function isOptional({ flags }: DocArg): boolean {
  return flags?.includes('optional') === true;
}

function isMovable(arg: DocArg): boolean {
  return isOptional(arg) || arg.token !== undefined || arg.type === 'oneof';
}

function withKeys(request: Unit): string[] {
  let keys = 0;
  return request.map((word) => (word === KEY ? `k${++keys}` : word));
}

function withEdges(request: Unit): Unit[] {
  return request.flatMap((word, i) =>
    /^\d+$/.test(word) ? EDGES.map((edge) => request.with(i, edge)) : [],
  );
}

/** The required arguments alone, and then with each form of one argument at a time. */
function combinationsOf(args: readonly DocArg[], nth: number): Unit[] {
  const plain = args.map((arg) => (isOptional(arg) ? [] : unitsOf(arg, nth)[0]!));
  const varied = args.flatMap((arg, i) =>
    unitsOf(arg, nth)
      .filter((_, form) => form > 0 || isOptional(arg))
      .map((unit) => plain.with(i, unit).flat()),
  );
  return [plain.flat(), ...varied];
}

/** @param nth 1 or 2. Values depend on it, which shows whether the first or last repeat counts. */
function unitsOf(arg: DocArg, nth: number): Unit[] {
  const token = arg.token === undefined ? [] : [arg.token];
  return valuesOf(arg, nth).map((values) => [...token, ...values]);
}

function valuesOf({ arguments: inner = [], name, type }: DocArg, nth: number): Unit[] {
  if (type === 'oneof') return inner.flatMap((arg) => unitsOf(arg, nth));
  if (type === 'block') return combinationsOf(inner, nth);
  if (type === 'pure-token') return [[]];
  if (type === 'key') return [[KEY]];
  if (name === 'serialized-value') return [[PAYLOAD]];
  // Never malformed (known-bugs.ts).
  if (name.endsWith('digest')) return [['abcdef0123456789']];
  if (/^num/.test(name)) return [['1']];
  const unitMs = name.includes('milliseconds') || name === 'ttl' ? 1 : 1000;
  if (type === 'unix-time') return [[String(((FUTURE_S + nth * 5000) * 1000) / unitMs)]];
  if (/seconds|^ttl$/.test(name)) return [[String((nth * 5_000_000) / unitMs)]];
  return [[String(nth)]];
}
