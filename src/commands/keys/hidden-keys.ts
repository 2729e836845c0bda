/**
 * During and after an atomic slot migration, two nodes have the keys of a slot. As in Redis 8, commands that
 * list or count keys leave them out on the node that does not serve them.
 */
import { randomEntry } from '../../datastructs/dict-random.js';
import { keySlot, SLOT_COUNT } from '../../keyspace/key-slot.js';
import type { Call } from '../../server/api/call.js';
import type { StraySlots } from '../../server/api/cluster/slot-moves.js';

/** The slots whose keys are hidden. Undefined if there are none. */
export function hiddenSlots(call: Call): StraySlots | undefined {
  const strays = call.server.cluster?.moves.strays;
  return strays?.mayExist && call.follows.hiddenMigratingKeys ? strays : undefined;
}

export function isHidden({ db }: Call, hidden: StraySlots | undefined, e: number): boolean {
  if (hidden === undefined) return false;
  const { dict } = db;
  dict.locate(e);
  return hidden.isStray(keySlot(dict.buf, dict.keyOff, dict.keyLen));
}

export function visibleKeysIn(call: Call, slot: number): number {
  return hiddenSlots(call)?.isStray(slot) ? 0 : call.db.slotIndex.count(slot);
}

export function visibleKeyCount(call: Call): number {
  const { size, slotIndex } = call.db;
  const hidden = hiddenSlots(call);
  if (hidden === undefined) return size;
  let count = size;
  for (let slot = 0; slot < SLOT_COUNT; slot++) {
    const keys = slotIndex.count(slot);
    if (keys > 0 && hidden.isStray(slot)) count -= keys;
  }
  return count;
}

/** Draws before `randomVisibleEntry` concludes that nearly all keys are hidden. */
const DRAWS = 100;

/** @returns 0 if no key is visible */
export function randomVisibleEntry(call: Call): number {
  const { db, keyspace } = call;
  const hidden = hiddenSlots(call);
  for (let i = 0; i < DRAWS; i++) {
    const e = randomEntry(db.dict, keyspace.random);
    if (e === 0 || !isHidden(call, hidden, e)) return e;
  }
  for (let slot = 0; slot < SLOT_COUNT; slot++)
    if (visibleKeysIn(call, slot) > 0) return db.slotIndex.first(slot);
  return 0;
}
