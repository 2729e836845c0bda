/** `--delete`. One scan counts the matching keys, and after the question a second one deletes them. */
import { addAbortSignal } from 'node:stream';
import { type Argument, CommandError, optional } from '../../../server/network/link.js';
import { quoteBytes } from '../../../text/quote.js';
import { SCAN_COUNT, type Source, slotOwners, slotsMoved } from '../../../transfer/sources.js';
import { UsageError } from '../../usage-error.js';
import { inputLines, pause } from '../stdio.js';
import { patternOf } from '../tools/scan.js';
import { keyList, keys, type Transfer } from './transfer.js';

const MAX_EXAMPLES = 10;

export async function runDelete(transfer: Transfer): Promise<number> {
  const { options, say, servers } = transfer;
  const pattern = patternOf(options);
  if (pattern === undefined || options.hasReplacedPattern)
    throw new UsageError("--delete needs exactly one pattern, such as --pattern 'cache:*'.");
  const sources = await servers.sources();
  const replication = await optional(sources[0]!.command('INFO', 'replication'));
  if (String(replication).includes('role:slave'))
    say('Warning: this server is a replica. To delete keys for good, connect to its master.');
  const count = await showMatches(transfer, sources, pattern);
  if (count === 0) return 0;
  if (!options.isConfirmed) {
    if (!canAsk(transfer) || !(await confirm(transfer, `Delete ${keys(count)}?`))) {
      say(
        `Nothing was deleted.${canAsk(transfer) ? '' : ' Add --yes to delete without a question.'}`,
      );
      return 1;
    }
  }
  return deleteMatches(transfer, sources, pattern);
}

/** Whether someone would see a question, and could answer it. */
function canAsk({ stdio }: Transfer): boolean {
  return stdio.stdin.isTTY === true && stdio.stderr.isTTY === true;
}

async function confirm({ bar, signal, stdio }: Transfer, question: string): Promise<boolean> {
  bar.clear();
  stdio.stderr.write(`${question} [y/N] `);
  addAbortSignal(signal, stdio.stdin);
  for await (const answer of inputLines(stdio)) return /^y(es)?$/i.test(answer.trim());
  return false;
}

/** @returns their number, in which SCAN may have counted a key twice */
async function showMatches(
  transfer: Transfer,
  sources: readonly Source[],
  pattern: Argument,
): Promise<number> {
  const examples: string[] = [];
  let count = 0;
  for await (const { names } of scan(transfer, 'Counting', sources, pattern)) {
    count += names.length;
    for (const name of names.slice(0, MAX_EXAMPLES - examples.length))
      examples.push(quoteBytes(name));
  }
  const where = `in database ${transfer.options.db} of ${transfer.servers.nameOf(sources)}`;
  const [list] = keyList(`The pattern matches ${keys(count)} ${where}:`, count, examples);
  transfer.say(list ?? `The pattern matches no key ${where}.`);
  return count;
}

async function deleteMatches(
  transfer: Transfer,
  sources: readonly Source[],
  pattern: Argument,
): Promise<number> {
  const refusals: string[] = [];
  let [deleted, refused] = [0, 0];
  // One key per command, because keys differ in their slots and in the user's permissions.
  const unlink = async (source: Source, name: Buffer) => {
    try {
      const count = await source.command('UNLINK', name);
      deleted += Number(count);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      // A copy that a migration has left behind. If the slot has moved just now, `scan` fails.
      if (error.code === 'MOVED' && source.address !== '') return;
      if (error.code === 'ASK') throw slotsMoved();
      if (error.code !== 'NOPERM') throw error;
      if (refused++ < MAX_EXAMPLES) refusals.push(`${quoteBytes(name)}: ${error.message}`);
    }
  };
  try {
    for await (const { names, source } of scan(transfer, 'Deleting', sources, pattern)) {
      const results = await Promise.allSettled(names.map((name) => unlink(source, name)));
      for (const result of results) if (result.status === 'rejected') throw result.reason;
      if (names.length > 0) await pause(transfer.stdio, transfer.options.intervalMs);
    }
  } finally {
    const failures = keyList(`Failed to delete ${keys(refused)}:`, refused, refusals);
    transfer.say([`Deleted ${keys(deleted)}.`, ...failures].join('\n'));
  }
  return refused > 0 ? 1 : 0;
}

/** @throws TransferError if slots have moved, so that keys may have been missed */
async function* scan(
  { bar }: Transfer,
  label: string,
  sources: readonly Source[],
  pattern: Argument,
): AsyncGenerator<{ names: Buffer[]; source: Source }> {
  const slots = await slotOwners(sources);
  let [scanned, total] = [0, 0];
  for (const source of sources) total += Number(await optional(source.command('DBSIZE')));
  bar.restart(label);
  for (const source of sources) {
    let cursor = '0';
    do {
      const reply = await source.command('SCAN', cursor, 'MATCH', pattern, 'COUNT', SCAN_COUNT);
      const [next, names] = reply as [Buffer, Buffer[]];
      cursor = String(next);
      yield { names, source };
      scanned += SCAN_COUNT;
      if (total > 0) bar.show(scanned / total);
    } while (cursor !== '0');
  }
  if ((await slotOwners(sources)) !== slots) throw slotsMoved();
}
