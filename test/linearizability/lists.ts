/**
 * Lists that only grow, written by a command, a transaction or a script. Every item is unique, so the
 * final list gives the order of all appends, and the last item of a read says which prefix it saw.
 * A transaction or a script appends to two lists, which must always be equal.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Workload } from './history.js';
import { type Command, type Operation, resultOf, transaction, type Value } from './operation.js';
import { checkOrder, type Step } from './order.js';
import type { Report } from './report.js';

const TAIL_ITEMS = 5;
/** A read of the whole list has a chance of this in the history's length, which bounds the cost. */
const WHOLE_READS = 20;

/** Checks that `list` has every acknowledged item once, and no refused one. @returns its appends */
export function checkAppends(
  operations: readonly Operation[],
  list: readonly string[],
  final: Operation,
  report: Report,
): Map<string, Step> {
  const appends = operations.filter(({ kind }) => kind === 'add');
  const byItem = new Map(appends.map((append) => [append.item, append]));
  const stored = new Map<string, Step>();
  list.forEach((item, index) => {
    const operation = byItem.get(item);
    if (operation === undefined) report.add('other', final, `has ${item}, which was never sent`);
    else if (stored.has(item)) report.add('other', operation, 'is stored twice');
    else stored.set(item, { operation, version: index + 1 });
  });
  for (const append of appends) {
    const { status } = append.outcome;
    const isStored = stored.has(append.item!);
    if (status === 'replied') report.acknowledged++;
    if (status === 'replied' && !isStored) report.add('lost', append, 'is not in the final state');
    if (status === 'refused' && isStored) report.add('other', append, 'is stored');
  }
  return stored;
}

/** @param range the commands that read from an index to the end */
function growingList(
  name: string,
  keys: 1 | 2,
  append: (item: string) => Command[],
  range: (first: string) => Command[],
): Workload {
  const finalRead = range('0');
  const tailRead = range(`${-TAIL_ITEMS}`);
  return {
    name,
    finalRead,
    next(random, serial) {
      const item = `${serial}`;
      if (random.chance(0.5)) return { kind: 'add', item, commands: append(item) };
      const isWhole = random.chance(Math.min(0.5, WHOLE_READS / serial));
      return { kind: 'read', commands: isWhole ? finalRead : tailRead };
    },
    check(operations, final, report) {
      const results = new Map<Operation, Value>();
      for (const operation of operations) {
        const result = resultOf(operation);
        if (result === undefined) continue;
        const [first, second] = keys === 2 ? (result as Value[]) : [result, result];
        results.set(operation, first);
        if (!isDeepStrictEqual(first, second))
          report.add('other', operation, 'finds unequal lists');
      }
      const list = results.get(final) as string[];
      const stored = checkAppends(operations, list, final, report);
      const steps = [...stored.values()];
      for (const [operation, result] of results) {
        if (operation.kind === 'add') {
          const version = stored.get(operation.item!)?.version ?? result;
          if (version !== result) report.add('other', operation, `is stored at ${version}`);
          continue;
        }
        const items = result as string[];
        const version = stored.get(items[items.length - 1])?.version ?? 0;
        const first = operation.commands === tailRead ? Math.max(0, version - TAIL_ITEMS) : 0;
        if (isDeepStrictEqual(items, list.slice(first, version)))
          steps.push({ operation, version });
        else report.add('other', operation, 'shows no prefix of the final list');
      }
      checkOrder(steps, report);
    },
  };
}

export const LIST = growingList(
  'list',
  1,
  (item) => [['RPUSH', '{list}', item]],
  (first) => [['LRANGE', '{list}', first, '-1']],
);

const PAIR = ['{transaction}a', '{transaction}b'];

export const TRANSACTION = growingList(
  'transaction',
  2,
  (item) => transaction(PAIR.map((key) => ['RPUSH', key, item])),
  (first) => transaction(PAIR.map((key) => ['LRANGE', key, first, '-1'])),
);

/** Runs the command in ARGV on both keys. */
const ON_BOTH = `local function on(key) return redis.call(ARGV[1], key, unpack(ARGV, 2)) end
return {on(KEYS[1]), on(KEYS[2])}`;
const EVAL_ON_BOTH = ['EVAL', ON_BOTH, '2', '{script}a', '{script}b'];

export const SCRIPT = growingList(
  'script',
  2,
  (item) => [[...EVAL_ON_BOTH, 'RPUSH', item]],
  (first) => [[...EVAL_ON_BOTH, 'LRANGE', first, '-1']],
);
