/**
 * The two types whose elements can expire. A set with member TTLs is stored as a hash with empty
 * values, so the code for field TTLs serves both, and looks up here what differs.
 */
import { EventClass } from '../event-classes.js';
import { isTimedSet, Kind } from '../kinds.js';

export const HASH_FIELDS = {
  listpackKind: Kind.HashListpackEx,
  wideKind: Kind.HashWideEx,
  tableKind: Kind.HashDictEx,
  entriesLimit: 'hashMaxListpackEntries',
  lengthLimit: 'hashMaxListpackValue',
  eventClass: EventClass.Hash,
  expiredEvent: 'hexpired',
  removeCommand: 'HDEL',
  expireCommand: 'HPEXPIREAT',
  keyword: 'FIELDS',
} as const;

export const SET_MEMBERS = {
  listpackKind: Kind.SetListpackEx,
  wideKind: Kind.SetWideEx,
  tableKind: Kind.SetDictEx,
  entriesLimit: 'setMaxListpackEntries',
  lengthLimit: 'setMaxListpackValue',
  eventClass: EventClass.Set,
  expiredEvent: 'sexpired',
  removeCommand: 'SREM',
  expireCommand: 'SPEXPIREAT',
  keyword: 'MEMBERS',
} as const;

export type FieldType = typeof HASH_FIELDS | typeof SET_MEMBERS;

export function fieldTypeOf(kind: number): FieldType {
  return isTimedSet(kind) ? SET_MEMBERS : HASH_FIELDS;
}
