/**
 * `/api/rename`: RENAMENX, or between the slots of a cluster, a copy with DUMP and RESTORE.
 *
 * The original is deleted only after the copy exists, and only if it is unchanged. If it has changed,
 * the copy is deleted instead, again only if unchanged. So a failure can leave both keys, which the
 * error then states, but never neither.
 */

import { CommandError, type Reply } from '../../../server/network/link.js';
import { hasCompactionRule } from '../../../transfer/compaction-rules.js';
import type { Commands, Connections } from '../../connections.js';
import type { ReplyOf } from '../../contract/routes.js';
import { HttpError } from '../../http.js';
import type { ActionRequest } from '../endpoint.js';
import { bytesOf, keyIn } from './input.js';
import { exists } from './reference.js';
import { transact } from './transaction.js';

/** DUMP blocks the node, so larger keys are not copied. */
const COPY_MAX_MIB = 8;

/** The replies of DUMP and PEXPIRETIME. */
type Snapshot = [payload: Buffer | null, expiresAt: number];

export async function rename({
  body,
  connections,
}: ActionRequest<'rename'>): Promise<ReplyOf<'rename'>> {
  const from = keyIn(body);
  const to = bytesOf(body['name'], 'name');
  try {
    if ((await connections.at(from).command('RENAMENX', from, to)) === 0) throw exists('key');
  } catch (error) {
    if (!hasCode(error, 'CROSSSLOT')) throw error;
    await moveBetweenSlots(connections, from, to);
  }
  return { key: to.toString('base64url') };
}

async function moveBetweenSlots(connections: Connections, from: Buffer, to: Buffer): Promise<void> {
  await checkMovable(connections.at(from), from);
  const original = await snapshotOf(connections.at(from), from);
  const [payload, expiresAt] = original;
  if (payload === null) throw new HttpError(404, 'There is no such key.');
  const [, , ...copy] = await transact(connections, to, async (node) => {
    if (String(await node.command('TYPE', to)) !== 'none') throw exists('key');
    return [
      // This deletes nothing. It rejects a user who could not delete either key afterwards.
      ['UNLINK', to],
      ['RESTORE', to, Math.max(expiresAt, 0), payload, 'ABSTTL'],
      ['DUMP', to],
      ['PEXPIRETIME', to],
    ];
  }).catch((error) => {
    throw isUncertain(error) ? bothMayExist(error) : error;
  });
  try {
    if (copy[0] === null) throw new HttpError(409, 'The key expires before it can be renamed.');
    await deleteIfUnchanged(connections, from, original);
  } catch (error) {
    // If the reply was lost, the original may be gone, and the copy must stay.
    if (isUncertain(error)) throw bothMayExist(error);
    await deleteIfUnchanged(connections, to, copy as Snapshot).catch(() => {
      throw bothMayExist(error);
    });
    throw error;
  }
}

async function checkMovable(node: Commands, key: Buffer): Promise<void> {
  const refuse = (reason: string) =>
    new HttpError(
      400,
      `${reason} cannot be moved to another slot. Choose a name with the same hash tag.`,
    );
  if (((await node.command('MEMORY', 'USAGE', key)) as number) > COPY_MAX_MIB * 1024 * 1024)
    throw refuse(`A key of more than ${COPY_MAX_MIB} MiB`);
  if (String(await node.command('TYPE', key)) !== 'TSDB-TYPE') return;
  if (hasCompactionRule((await node.command('TS.INFO', key)) as Reply[]))
    throw refuse('A time series with a compaction rule');
}

function snapshotOf(node: Commands, key: Buffer): Promise<Snapshot> {
  const replies = [node.command('DUMP', key), node.command('PEXPIRETIME', key)];
  return Promise.all(replies) as Promise<Snapshot>;
}

async function deleteIfUnchanged(connections: Connections, key: Buffer, old: Snapshot) {
  await transact(connections, key, async (node) => {
    const [payload, expiresAt] = await snapshotOf(node, key);
    const isSame = payload && old[0] ? payload.equals(old[0]) : payload === old[0];
    if (isSame && expiresAt === old[1]) return [['UNLINK', key]];
    throw new HttpError(409, 'Another client has changed the key, so it was not renamed.');
  });
}

/** Whether the node may have run the command in spite of the error. */
function isUncertain(error: unknown): boolean {
  return error instanceof HttpError ? error.status >= 500 : hasCode(error, 'CLOSED');
}

function bothMayExist(error: unknown): HttpError {
  const reason = (error as Error).message;
  return new HttpError(502, `The rename is incomplete, and both names may exist. ${reason}`);
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof CommandError && error.code === code;
}
