/** Why a slot migration cannot start, in the words of the server whose command asked for it. */

export interface RefusalTexts {
  readonly onReplica: string;
  /** A slot is being imported or migrated key by key. */
  readonly importing: string;
  readonly migrating: string;
  readonly severalOwners: string;
  unassigned(slot: number): string;
}

/** For CLUSTER MIGRATESLOTS. */
export const VALKEY_TEXTS: RefusalTexts = {
  onReplica: 'Slot migration can only be used on primary nodes.',
  importing: 'Slots are being manually imported',
  migrating: 'Slots are being manually migrated',
  severalOwners: 'Requested slots span multiple shards',
  unassigned: (slot) => `Slot ${slot} has no node served.`,
};

const NOT_STABLE = 'all slot states must be STABLE to start a slot migration task.';

/** For CLUSTER MIGRATION IMPORT. */
export const REDIS_TEXTS: RefusalTexts = {
  onReplica: 'slot migration not allowed on replica.',
  importing: NOT_STABLE,
  migrating: NOT_STABLE,
  severalOwners: 'slots belong to different source nodes',
  unassigned: (slot) => `slot has no owner: ${slot}`,
};
