/**
 * Keyspace notifications: publishes key events as Pub/Sub messages, like Redis's notify.c.
 *
 *     SET k v   in database 0, class `$`, event `set`
 *       K:  channel __keyspace@0__:k     message set
 *       E:  channel __keyevent@0__:set   message k
 *     HSET k f 1 gg 2   has four more forms, which include the fields
 *       S:  channel __subkeyspace@0__:k             message hset|1:f,2:gg
 *       T:  channel __subkeyevent@0__:hset          message 1:k|1:f,2:gg
 *       I:  channel __subkeyspaceitem@0__:k\nf      message hset           for each field
 *       V:  channel __subkeyspaceevent@0__:hset|k   message 1:f,2:gg
 *
 * `notify-keyspace-events` selects the forms and the event classes. While it selects nothing, the
 * keyspace is not observed at all. ACL channel permissions do not apply, because the server
 * publishes the event, not the client that caused it.
 *
 * Source: https://redis.io/docs/latest/develop/use/keyspace-notifications/
 */

import type { Database } from '../../keyspace/database.js';
import { EventClass } from '../../keyspace/event-classes.js';
import type { FieldListener, KeyspaceObserver } from '../../keyspace/events.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Config } from '../config/config.js';

const CLASS_OF_LETTER: { readonly [letter: string]: number } = {
  g: EventClass.Generic,
  $: EventClass.String,
  l: EventClass.List,
  s: EventClass.Set,
  h: EventClass.Hash,
  z: EventClass.Zset,
  x: EventClass.Expired,
  e: EventClass.Evicted,
  t: EventClass.Stream,
  d: EventClass.Module,
  m: EventClass.KeyMiss,
  n: EventClass.New,
  o: EventClass.Overwritten,
  c: EventClass.TypeChanged,
  a: EventClass.Array,
};
/** The expansion of `A`: every class except key misses, new keys, overwrites and type changes. */
const ALL_LETTERS = 'g$lshzxetda';
const WITH_FIELDS = EventClass.Hash | EventClass.Set;
const LINE_FEED = 10;

type Piece = string | Uint8Array;

/** The publisher of the events. */
export interface EventSink {
  /** Whether there are no channel or pattern subscribers at all. */
  readonly hasNoSubscribers: boolean;
  announce(channel: Buffer, message: Uint8Array): number;
}

export class Notifications implements KeyspaceObserver, FieldListener {
  /** Bits of EventClass. */
  private classes = 0;
  private byKey = false;
  private byEvent = false;
  /** The enabled letters among S, T, I and V. */
  private fieldForms = '';
  /** The changed fields for the next event. */
  private fields: Buffer[] = [];

  constructor(
    private readonly keyspace: Keyspace,
    private readonly sink: EventSink,
  ) {}

  applyConfig(config: Config): void {
    config.follow(['notify-keyspace-events'], (values) =>
      this.configure(values['notify-keyspace-events']),
    );
  }

  /** @param letters the validated value of `notify-keyspace-events` */
  configure(letters: string): void {
    this.classes = 0;
    for (const letter of letters.replaceAll('A', ALL_LETTERS)) {
      this.classes |= CLASS_OF_LETTER[letter] ?? 0;
    }
    this.byKey = letters.includes('K');
    this.byEvent = letters.includes('E');
    this.fieldForms = letters.replace(/[^STIV]/g, '');
    const byField = this.fieldForms !== '' && (this.classes & WITH_FIELDS) !== 0;
    const isWanted = this.classes !== 0 && (this.byKey || this.byEvent || byField);
    this.keyspace.fieldListener = byField ? this : undefined;
    this.keyspace.notifiesReplaced = isWanted && /[oc]/.test(letters);
    if (isWanted) this.keyspace.addObserver(this);
    else this.keyspace.removeObserver(this);
  }

  keyEvent(db: Database, eventClass: number, event: string, key: Uint8Array): void {
    const { fields, sink } = this;
    const hasFields = (eventClass & WITH_FIELDS) !== 0 && fields.length > 0;
    if (hasFields || (event === 'del' && fields.length > 0)) this.fields = [];
    if ((this.classes & eventClass) === 0 || sink.hasNoSubscribers) return;
    if (this.byKey) {
      const channel = Buffer.concat([Buffer.from(`__keyspace@${db.index}__:`), key]);
      sink.announce(channel, Buffer.from(event));
    }
    if (this.byEvent) sink.announce(Buffer.from(`__keyevent@${db.index}__:${event}`), key);
    if (hasFields) this.announceFields(db, event, key, fields);
  }

  fieldChanged(field: Uint8Array): void {
    if (!this.sink.hasNoSubscribers) this.fields.push(Buffer.from(field));
  }

  private announceFields(db: Database, event: string, key: Uint8Array, fields: Buffer[]): void {
    const { fieldForms, sink } = this;
    const announce = (form: string, channel: Piece[], message: Piece[]) =>
      sink.announce(joined([`__subkey${form}@${db.index}__:`, ...channel]), joined(message));
    const list = joined(fields.flatMap((field) => [`,${field.length}:`, field])).subarray(1);
    if (fieldForms.includes('S')) announce('space', [key], [event, '|', list]);
    if (fieldForms.includes('T')) announce('event', [event], [`${key.length}:`, key, '|', list]);
    // A key that contains a line feed would make the channel name ambiguous.
    if (fieldForms.includes('I') && !key.includes(LINE_FEED)) {
      for (const field of fields) announce('spaceitem', [key, '\n', field], [event]);
    }
    if (fieldForms.includes('V')) announce('spaceevent', [event, '|', key], [list]);
  }

  keyChanged(): void {}

  flushed(): void {}

  swapped(): void {}
}

function joined(pieces: readonly Piece[]): Buffer {
  return Buffer.concat(
    pieces.map((piece) => (typeof piece === 'string' ? Buffer.from(piece) : piece)),
  );
}
