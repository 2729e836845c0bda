/**
 * `/api/delete-keys`: one slice of a deletion by pattern. It finds keys as `/api/tree` counts them,
 * so it never deletes a key that the user cannot see. `limit` is what remains of the count that the
 * user has confirmed: no more keys than that are tried.
 */
import { CommandError } from '../../server/network/link.js';
import type { Connections, Master } from '../connections.js';
import type { DeletionResult } from '../contract/keys.js';
import type { ReplyOf } from '../contract/routes.js';
import { HttpError } from '../http.js';
import { shownShort } from '../shown.js';
import type { ActionRequest } from './endpoint.js';
import { isKeyDenial, KeyAccess } from './key-access.js';
import { filterOf, type KeyVisitor, scanSlice } from './key-scan.js';

const REFUSED_LISTED = 10;

export async function deleteKeys({
  body,
  connections,
}: ActionRequest<'delete-keys'>): Promise<ReplyOf<'delete-keys'>> {
  const { cursor = '0', limit, match } = body;
  if (typeof match !== 'string' || match === '') throw new HttpError(400, 'A pattern is required.');
  if (typeof limit !== 'number' || !Number.isSafeInteger(limit) || limit < 0)
    throw new HttpError(400, 'The limit must be a number of keys.');
  const filter = filterOf((name) => body[name]);
  const deletion = new Deletion(connections, await KeyAccess.of(connections), limit);
  const { result } = deletion;
  try {
    const slice = await scanSlice(connections, filter, String(cursor), deletion);
    return { ...slice, ...result, cursor: result.isOverLimit ? '0' : slice.cursor };
  } catch (error) {
    if (!(error instanceof HttpError || error instanceof CommandError)) throw error;
    // An error status would lose the count of the keys that are already deleted.
    return { cursor: '0', scanned: 0, ...result, error: error.message };
  }
}

class Deletion implements KeyVisitor {
  readonly result: DeletionResult = {
    deleted: 0,
    refused: 0,
    refusedNames: [],
    isOverLimit: false,
  };

  constructor(
    private readonly connections: Connections,
    private readonly access: KeyAccess,
    private remaining: number,
  ) {}

  async visit(names: Buffer[], master: Master): Promise<void> {
    const allowed = names.slice(0, this.remaining);
    this.remaining -= allowed.length;
    if (allowed.length < names.length) this.result.isOverLimit = true;
    const outcomes = await Promise.allSettled(allowed.map((name) => this.unlink(name, master)));
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  }

  isFull(): boolean {
    return this.result.isOverLimit;
  }

  private async unlink(name: Buffer, master: Master): Promise<void> {
    if (master.isLocal && this.access.isProtected(name)) return this.refuse(name);
    try {
      const count = await this.connections.at(name).command('UNLINK', name);
      this.result.deleted += count as number;
    } catch (error) {
      if (!isKeyDenial(error)) throw error;
      this.refuse(name);
    }
  }

  private refuse(name: Buffer): void {
    if (this.result.refused++ < REFUSED_LISTED) this.result.refusedNames.push(shownShort(name));
  }
}
