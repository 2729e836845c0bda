/**
 * Scans the keys that a user may read, on all masters, one slice per HTTP request.
 *
 * The cursor is `0` at both ends. On a single server it is SCAN's own. In a cluster the masters are
 * scanned one after the other, and the cursor is `LAYOUT-MASTER-RULES-SKIPPED-CURSOR`:
 *
 *     LAYOUT   a digest of the masters and their slots; the scan fails if it changes
 *     MASTER   the index of the current master
 *     RULES    how that master's ACL rules compare with this server's
 *     SKIPPED  1 once a key of another master was left out without asking that master, else 0
 *     CURSOR   SCAN's cursor on that master
 */
import { createHash } from 'node:crypto';
import { dateNow, setImmediate } from '../../platform/timers.js';
import { CommandError, optional } from '../../server/network/link.js';
import { globMatch } from '../../text/glob.js';
import type { Connections, Master } from '../connections.js';
import type { FilterRequest, Slice } from '../contract/keys.js';
import { HttpError } from '../http.js';
import { KeyAccess, typeOf } from './key-access.js';

/** A request returns after about this long, so that the session's other requests get their turn. */
const SLICE_MS = 50;
/** SCAN's COUNT. A key that is returned costs several times as much as one that is skipped. */
const DENSE_COUNT = 200;
const SPARSE_COUNT = 1000;
/** The keys for which commands are sent in one turn. Before V8 has optimized the code, 100 take 20 ms. */
const BATCH_KEYS = 25;
const CLUSTER_CURSOR = /^([0-9a-f]+)-(\d+)-(untested|same|wider)-([01])-(\d+)$/;
const OPEN_SLOT = /\[\d+-[<>]-/;
const MIGRATION_WARNING =
  'A slot migration is in progress, so keys may be missing or counted twice.';
const SKIPPED_WARNING =
  "Keys on other nodes were filtered by this node's ACL patterns. If your rules differ there, keys may be missing.";

/** A key must meet all three conditions. */
export interface KeyFilter {
  readonly match: Buffer;
  readonly prefix: Buffer;
  /** A reply of TYPE; empty for any. */
  readonly type: string;
}

export interface KeyVisitor {
  /** A fixed COUNT for SCAN. */
  readonly count?: number;
  visit(names: Buffer[], master: Master): Promise<void>;
  /** Whether to end the slice early. It is asked after all keys of a SCAN reply have been visited. */
  isFull(): boolean;
}

interface Position {
  master: number;
  rules: 'untested' | 'same' | 'wider';
  hasSkipped: boolean;
  cursor: string;
}

/** @param get returns a parameter of the request */
export function filterOf(get: (name: keyof FilterRequest) => unknown): KeyFilter {
  return {
    match: Buffer.from(String(get('match') || '*')),
    prefix: Buffer.from(String(get('prefix') ?? ''), 'base64url'),
    type: String(get('type') ?? ''),
  };
}

/** @throws HttpError if a master fails, or if the slot layout has changed since the first slice */
export async function scanSlice(
  connections: Connections,
  filter: KeyFilter,
  cursor: string,
  visitor: KeyVisitor,
): Promise<Slice> {
  const endMs = dateNow() + SLICE_MS;
  const access = await KeyAccess.of(connections);
  const masters = connections.masters();
  const layout = layoutOf(masters);
  let at = positionOf(cursor, layout);
  const total = cursor === '0' ? await totalKeys(masters) : undefined;
  let scanned = 0;
  let isSparse = false;
  while (at.master < masters.length) {
    const master = masters[at.master]!;
    const count = visitor.count ?? (isSparse ? SPARSE_COUNT : DENSE_COUNT);
    await onNode(master, async () => {
      const names = await scanOnce(master, filter, at, count);
      isSparse = names.length < count / 10;
      await inBatches(names, async (batch) => {
        await visitor.visit(await readableOn(master, connections, access, at, batch), master);
      });
    });
    scanned += count;
    if (at.cursor === '0') at = { ...at, master: at.master + 1, rules: 'untested' };
    if (visitor.isFull() || dateNow() >= endMs) break;
  }
  if (at.master < masters.length) {
    const parts = [layout, at.master, at.rules, Number(at.hasSkipped), at.cursor];
    const next = layout === '' ? at.cursor : parts.join('-');
    return { cursor: next, scanned, total, warning: undefined };
  }
  const warnings = at.hasSkipped ? [SKIPPED_WARNING] : [];
  if (layout !== '' && (await isMigrating(masters))) warnings.push(MIGRATION_WARNING);
  if (layoutOf(connections.masters()) !== layout) throw layoutChanged();
  return { cursor: '0', scanned, total, warning: warnings.join(' ') || undefined };
}

/**
 * The masters for a caller that runs its own scan. Their SCAN takes only the cursor into account,
 * and returns the keys that `scanSlice` would visit.
 */
export async function filteredMasters(
  connections: Connections,
  filter: KeyFilter,
  onWarning: (text: string) => void,
): Promise<Master[]> {
  const access = await KeyAccess.of(connections);
  return connections.masters().map((master) => {
    const at = positionOf('0', '');
    const command: Master['command'] = async (...args) => {
      if (args[0] !== 'SCAN') return master.command(...args);
      at.cursor = String(args[1]);
      const names: Buffer[] = [];
      await onNode(master, async () =>
        inBatches(await scanOnce(master, filter, at, SPARSE_COUNT), async (batch) =>
          names.push(...(await readableOn(master, connections, access, at, batch))),
        ),
      );
      if (at.hasSkipped) onWarning(SKIPPED_WARNING);
      return [Buffer.from(at.cursor), names];
    };
    return { ...master, command };
  });
}

/** Lets the event loop serve other clients after each batch, and once if there are no keys. */
export async function inBatches(
  names: readonly Buffer[],
  visit: (batch: Buffer[]) => Promise<unknown>,
): Promise<void> {
  let from = 0;
  do {
    await visit(names.slice(from, from + BATCH_KEYS));
    await new Promise((resolve) => setImmediate(resolve));
    from += BATCH_KEYS;
  } while (from < names.length);
}

/** Runs one SCAN, and advances `at`. MATCH takes one pattern, so a second one is applied here. */
async function scanOnce(
  master: Master,
  { match, prefix, type }: KeyFilter,
  at: Position,
  count: number,
): Promise<Buffer[]> {
  const escaped = prefix.toString('latin1').replace(/[*?[\\]/g, '\\$&');
  const pattern = prefix.length > 0 ? Buffer.from(`${escaped}*`, 'latin1') : match;
  const options = ['MATCH', pattern, 'COUNT', count, ...(type ? ['TYPE', type] : [])];
  const [next, names] = (await master.command('SCAN', at.cursor, ...options)) as [Buffer, Buffer[]];
  at.cursor = String(next);
  return pattern === match ? names : names.filter((name) => globMatch(match, name, 0, name.length));
}

/**
 * Another node has its own ACL rules, so TYPE confirms each key there. Keys that this server's
 * patterns forbid are not tried, unless the node allows the first of them.
 */
async function readableOn(
  master: Master,
  connections: Connections,
  access: KeyAccess,
  at: Position,
  names: Buffer[],
): Promise<Buffer[]> {
  if (master.isLocal) return names.filter((name) => access.mayRead(name));
  const possible = names.filter((name) => !access.isWriteOnly(name));
  const probe = at.rules === 'untested' && possible.find((name) => !access.mayRead(name));
  if (probe) at.rules = (await typeOf(connections, probe)) === undefined ? 'same' : 'wider';
  const tried = possible.filter((name) => at.rules === 'wider' || access.mayRead(name));
  if (tried.length < names.length) at.hasSkipped = true;
  const types = await Promise.all(tried.map((name) => typeOf(connections, name)));
  return tried.filter((_, i) => types[i] !== undefined);
}

/** Adds the address of another node to its error replies. */
async function onNode(master: Master, task: () => Promise<void>): Promise<void> {
  try {
    await task();
  } catch (error) {
    if (master.isLocal || !(error instanceof CommandError)) throw error;
    const status = error.code === 'NOPERM' ? 403 : 502;
    throw new HttpError(status, `Node ${master.address} replies: ${error.message}`);
  }
}

/** Empty outside a cluster. */
function layoutOf(masters: readonly Master[]): string {
  if (masters[0]?.id === '') return '';
  const hash = createHash('sha256');
  for (const { id, slots } of masters) hash.update(id).update(slots!);
  return hash.digest('hex').slice(0, 12);
}

function positionOf(text: string, layout: string): Position {
  if (text === '0' || layout === '')
    return { master: 0, rules: 'untested', hasSkipped: false, cursor: text };
  const [, began, master, rules, skipped, cursor] = CLUSTER_CURSOR.exec(text) ?? [];
  if (cursor === undefined) throw new HttpError(400, 'The cursor is invalid.');
  if (began !== layout) throw layoutChanged();
  return {
    master: Number(master),
    rules: rules as Position['rules'],
    hasSkipped: skipped === '1',
    cursor,
  };
}

function layoutChanged(): HttpError {
  return new HttpError(
    409,
    'The slot layout changed during the scan, so keys may be missing or counted twice. Scan again.',
  );
}

async function totalKeys(masters: readonly Master[]): Promise<number | undefined> {
  const sizes = await Promise.all(masters.map((master) => optional(master.command('DBSIZE'))));
  return sizes.includes(null) ? undefined : (sizes as number[]).reduce((sum, n) => sum + n, 0);
}

/** Keys move before their slot does, and only the two nodes of a migration know about it. */
async function isMigrating(masters: readonly Master[]): Promise<boolean> {
  const views = await Promise.all(
    masters.map((master) => optional(master.command('CLUSTER', 'NODES'))),
  );
  return views.some((view) => OPEN_SLOT.test(String(view)));
}
