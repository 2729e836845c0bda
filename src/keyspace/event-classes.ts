/** The event classes of `notify-keyspace-events`, one bit each, with their flag characters. */
export const EventClass = {
  /** g: type-independent commands such as DEL, EXPIRE and RENAME */
  Generic: 1 << 2,
  /** $ */
  String: 1 << 3,
  /** l */
  List: 1 << 4,
  /** s */
  Set: 1 << 5,
  /** h */
  Hash: 1 << 6,
  /** z */
  Zset: 1 << 7,
  /** x: a key expired */
  Expired: 1 << 8,
  /** e: a key was evicted */
  Evicted: 1 << 9,
  /** t */
  Stream: 1 << 10,
  /** m: a lookup missed */
  KeyMiss: 1 << 11,
  /** d */
  Module: 1 << 13,
  /** n: a key was created */
  New: 1 << 14,
  /** o: a key's whole value was overwritten */
  Overwritten: 1 << 20,
  /** c: a key's value was overwritten with another type */
  TypeChanged: 1 << 21,
  /** a */
  Array: 1 << 22,
} as const;
