/** How a shard describes a series to the coordinator, and how the coordinator merges those reports. */

import type { Work } from '../../../datastructs/work.js';
import { slotOfName } from '../../../keyspace/key-slot.js';
import type { Call } from '../../../server/api/call.js';
import type { ShardReply } from '../../../server/api/cluster/fan-out.js';
import { admits, readsAllKeys, type Unreadable } from '../commands/filters.js';
import type { ShownLabel } from '../commands/reply.js';
import { STEP } from '../commands/steps.js';
import type { Label, Labelled } from '../label-index.js';

/** It has only the labels that the reply needs. */
export interface Reported extends Labelled {
  readonly name: string;
  /** Whether the shard owns the key's slot. Clients see the owner's copy for as long as it exists. */
  readonly isOwned: boolean;
}

export function report(call: Call, name: string, shown: readonly ShownLabel[]): Reported {
  const slot = slotOfName(name);
  const labels = shown.filter((label): label is Label => label[1] !== undefined);
  return { name, labels, isOwned: call.server.routes!.isMine(slot) };
}

/** The series by key, with one copy of each. The coordinator's ACL applies too, as it may be stricter. */
export function* mergeReports<Item extends Reported>(
  call: Call,
  answers: readonly Pick<ShardReply<Item>, 'items'>[],
  unreadable: Unreadable,
): Work<Map<string, Item>> {
  const readsAll = readsAllKeys(call);
  const merged = new Map<string, Item>();
  for (const { items } of answers) {
    for (const [i, item] of items.entries()) {
      const { isOwned, name } = item;
      if ((isOwned || !merged.has(name)) && (readsAll || admits(call, name, unreadable)))
        merged.set(name, item);
      if (i % STEP === 0) yield;
    }
  }
  return merged;
}
