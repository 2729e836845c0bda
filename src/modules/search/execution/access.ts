/**
 * Looks up an index by name and checks the caller's ACL. An index reveals keys, so a query needs
 * read access to all of the index's prefixes. A write command changes what other users find, or
 * deletes the keys, so it needs write access as well.
 */

import { atOnce, type Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { CommandBit } from '../../../server/api/command-table.js';
import { searchOf } from '../engine/part.js';
import type { SearchIndex } from '../indexing/search-index.js';
import type { Definition } from '../schema.js';
import { flavorOf } from './flavor.js';

const NO_PERMISSION = new ReplyError(
  'NOPERM User does not have the required permissions to query the index',
);

export function checkAccess(
  { server, client, command, args }: Call,
  { prefixes }: Definition,
): void {
  const access = (command.bits & CommandBit.Write) === 0 ? 'read' : 'change';
  if (!server.acl.mayUsePrefixes(client, command, args, prefixes, access)) throw NO_PERMISSION;
}

/** Makes the error text for an unknown index, which differs by command and which clients match. */
export type Missing = (name: string) => string;
export const missingIndex: Missing = (name) => `${name}: no such index`;

/** The index named by argument `i`. It counts as one use. */
export function indexAt(call: Call, i = 1, missing?: Missing): SearchIndex {
  const index = uncountedIndexAt(call, i, missing);
  index.uses++;
  return index;
}

/** The index named by argument 1, after all earlier writes have been indexed. It counts as one use. */
export function* currentIndex(call: Call, missing?: Missing): Work<SearchIndex> {
  const index = yield* uncountedCurrentIndex(call, missing);
  index.uses++;
  return index;
}

/** For the rounds of a cluster-wide query, whose coordinator has counted the use. */
export function uncountedIndexAt(call: Call, i = 1, missing = missingIndex): SearchIndex {
  const name = call.args.text(i);
  const index = searchOf(call).find(name);
  if (index === undefined) {
    const text = flavorOf(call).missingIndex ?? missing;
    throw new ReplyError(searchOf(call).findDisabled(name)?.message ?? text(name));
  }
  checkAccess(call, index.definition);
  index.usedMs = call.server.clock.monotonicMs;
  return index;
}

export function* uncountedCurrentIndex(call: Call, missing?: Missing): Work<SearchIndex> {
  const search = searchOf(call);
  for (;;) {
    const index = uncountedIndexAt(call, 1, missing);
    // The rest of a load must not make a transaction or script fail at `busy-reply-threshold`.
    if (!call.canBlock && index.scan?.isForAof) atOnce(search.catchUp(index));
    yield* search.catchUp(index);
    yield* index.hideExpiredFields(search.db, call.now);
    if (search.indexes.get(index.definition.name) === index) return index;
  }
}

/** The error of a command that needs other nodes, in a transaction or script. */
export function cannotBlock({ args }: Call): string {
  return `Cannot perform \`${args.text(0)}\`: Cannot block`;
}
