/**
 * The value of a time series key: its samples (timeline.ts), labels and compaction rules.
 *
 * The source and the destination of a rule refer to each other by key name, and the rule is in
 * force only while each names the other. So nothing has to be updated when one of them is deleted,
 * expires or is not loaded yet.
 *
 * A small series is packed between commands (keyspace/packing/). Work that pauses may therefore keep
 * a Series only while it is one of its store's `readers`.
 */

import type { Arena } from '../../datastructs/memory/arena.js';
import { withView } from '../../datastructs/memory/views.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../../keyspace/database.js';
import { Kind } from '../../keyspace/kinds.js';
import type { ModuleWriter } from '../../keyspace/module/module-value.js';
import { PiecedValue } from '../../keyspace/module/pieced-value.js';
import type { Piece, PieceStore } from '../../keyspace/module/pieces.js';
import { Packer } from '../../keyspace/packing/packer.js';
import { DUPLICATE_POLICIES, ENCODINGS } from '../../server/config/types/timeseries.js';
import { latin1Text } from '../../text/latin1.js';
import { Description } from './description.js';
import { type Label, LabelIndex } from './label-index.js';
import { Rule, VERSION_WITH_NAN, VERSION_WITHOUT_RESET_FLAGS } from './rule.js';
import { later } from './time.js';
import { Timeline } from './timeline.js';

export const VERSION_WITH_IGNORE = 8;
// Approximate heap sizes.
const SERIES_BYTES = 760;
const RULE_BYTES = 400;

export class Series extends PiecedValue {
  source: string | undefined = undefined;
  rules: Rule[] = [];

  constructor(
    readonly timeline: Timeline,
    public description: Description,
  ) {
    super();
  }

  static of(timeline: Timeline, labels: readonly Label[]): Series {
    return new Series(timeline, Description.of('', labels, timeline.store));
  }

  /** The name of its key, in latin1. */
  get name(): string {
    return this.description.name;
  }

  /** Each use decodes them. */
  get labels(): readonly Label[] {
    return this.description.labels;
  }

  override get packer(): Packer {
    return SERIES_PACKER;
  }

  get typeName(): string {
    return 'TSDB-TYPE';
  }

  /** The oldest that holds this series, from RedisTimeSeries 1.8 on. Redis refuses a newer one than its own. */
  get version(): number {
    const { chunks, settings } = this.timeline;
    if (chunks.some(({ nans }) => nans > 0) || this.rules.some((rule) => rule.needsNanVersion))
      return VERSION_WITH_NAN;
    const ignores = settings.ignoreMs !== 0 || settings.ignoreDifference !== 0;
    return ignores ? VERSION_WITH_IGNORE : VERSION_WITHOUT_RESET_FLAGS;
  }

  get store(): PieceStore {
    return this.timeline.store;
  }

  protected get pieces(): readonly Piece[] {
    return [this.description, ...this.timeline.chunks];
  }

  get totalBytes(): number {
    return (
      SERIES_BYTES +
      this.description.memoryBytes +
      RULE_BYTES * this.rules.length +
      this.timeline.memoryBytes
    );
  }

  copy(arena: Arena): Series {
    return Series.of(this.timeline.copy(arena), this.labels);
  }

  relabel(db: Database, e: number, labels: readonly Label[]): void {
    labelIndexOf(db).remove(e, this.labels);
    this.describe(this.name, labels);
    labelIndexOf(db).add(e, labels);
    this.store.offerPacking();
  }

  private describe(name: string, labels: readonly Label[]): void {
    const { description, store } = this;
    this.description = Description.of(name, labels, store);
    store.drop(description);
  }

  /** The rule by which this series feeds `other`, if there is one. */
  ruleFor(other: Series | undefined): Rule | undefined {
    if (other?.source !== this.name || other.name === this.name) return undefined;
    return this.rules.find(({ destination }) => destination === other.name);
  }

  override linkedKeys(db: Database): string[] {
    const named = (name: string) => peekSeries(db, entryNamed(db, name));
    const linked = this.rules
      .filter((rule) => this.ruleFor(named(rule.destination)) === rule)
      .map(({ destination }) => destination);
    const { source } = this;
    if (source !== undefined && named(source)?.ruleFor(this) !== undefined) linked.push(source);
    return linked;
  }

  override claimedKeys(): string[] {
    const destinations = this.rules.map(({ destination }) => destination);
    return this.source === undefined ? destinations : [...destinations, this.source];
  }

  override stored(db: Database, e: number): void {
    const { labels } = this;
    const name = nameAt(db, e);
    if (name !== this.name) this.describe(name, labels);
    super.stored(db, e);
    db.content.updateMemory(this);
    labelIndexOf(db).add(e, labels);
  }

  override removed(db: Database, e: number): void {
    labelIndexOf(db).remove(e, this.labels);
  }

  /** Rules follow a RENAME, and end when the key moves to another database. */
  override beforeMove(db: Database, target: Database, key: Uint8Array): void {
    const name = Buffer.from(key).toString('latin1');
    const partner = (other: string | undefined) =>
      other === undefined || target !== db ? undefined : seriesToChange(db, entryNamed(db, other));
    const feeding = partner(this.source)?.ruleFor(this);
    if (feeding === undefined) this.source = undefined;
    else {
      const source = partner(this.source)!;
      // A stale rule for an earlier key of that name must not come back into force.
      source.rules = source.rules.filter(({ destination }) => destination !== name);
      feeding.destination = name;
      db.content.updateMemory(source);
    }
    this.rules = this.rules.filter((rule) => this.ruleFor(partner(rule.destination)) === rule);
    for (const { destination } of this.rules) partner(destination)!.source = name;
  }

  *save(out: ModuleWriter): Work {
    const { labels, timeline, version } = this;
    const { settings, shownChunks } = timeline;
    const text = (latin1: string) => out.string(Buffer.from(latin1, 'latin1'));
    const source = out.isAlone ? undefined : this.source;
    const rules = out.isAlone ? [] : this.rules;
    text(this.name);
    out.unsigned(settings.retentionMs);
    out.unsigned(settings.chunkBytes);
    out.unsigned(ENCODINGS.indexOf(settings.encoding) + 1);
    out.unsigned(later(timeline.lastTime, 0));
    out.double(timeline.lastValue);
    out.unsigned(timeline.count(0, timeline.lastTime));
    out.unsigned(
      settings.duplicatePolicy ? DUPLICATE_POLICIES.indexOf(settings.duplicatePolicy) + 1 : 0,
    );
    out.unsigned(Number(source !== undefined));
    if (source !== undefined) text(source);
    if (version >= VERSION_WITH_IGNORE) {
      out.unsigned(settings.ignoreMs);
      out.double(settings.ignoreDifference);
    }
    out.unsigned(labels.length);
    labels.flat().forEach(text);
    out.unsigned(rules.length);
    for (const rule of rules) rule.save(out, version);
    out.unsigned(shownChunks.length);
    for (const chunk of shownChunks) {
      chunk.save(out);
      if (out.isFull) yield;
    }
  }

  override *digest(out: ModuleWriter): Work {
    const { chunks, settings } = this.timeline;
    const entries = Object.entries(settings).map(([name, value]) => [
      name,
      typeof value === 'bigint' ? `${value}` : value,
    ]);
    out.string(Buffer.from(JSON.stringify([entries.sort(), this.labels])));
    for (const chunk of chunks) {
      const samples = chunk.read();
      for (let i = 0; i < samples.length; i += 2) {
        if (chunk.epoch > 0) out.unsigned(chunk.epoch);
        out.double(samples[i]!);
        out.double(samples[i + 1]!);
      }
      yield;
    }
  }
}

class SeriesPacker extends Packer<Series> {
  pack({ description, rules, source, timeline }: Series, out: RecordWriter): boolean {
    if (!timeline.pack(out) || !description.pack(out)) return false;
    out.int((rules.length << 1) | (source === undefined ? 0 : 1));
    if (source !== undefined) out.latin1(source);
    for (const rule of rules) rule.pack(out);
    return true;
  }

  unpack(input: RecordReader, arena: Arena): Series {
    const timeline = Timeline.unpack(input, arena);
    const series = new Series(timeline, Description.unpack(input, timeline.store));
    const links = input.int();
    if ((links & 1) !== 0) series.source = input.latin1();
    for (let n = links >> 1; n > 0; n--) series.rules.push(Rule.unpack(input));
    return series;
  }
}

const SERIES_PACKER: Packer = new SeriesPacker();

export function labelIndexOf(db: Database): LabelIndex {
  db.content.labelIndex ??= new LabelIndex(db.arena, (e) => peekSeries(db, e)!.labels);
  return db.content.labelIndex as LabelIndex;
}

/** The name of an entry's key, in latin1. */
export function nameAt({ dict }: Database, e: number): string {
  dict.locate(e);
  return latin1Text(withView(dict.buf), dict.keyOff, dict.keyLen);
}

/** The entry of a key, even if it has expired; 0 if there is none. */
export function entryNamed(db: Database, name: string): number {
  return db.find(Buffer.from(name, 'latin1'), 0, name.length, 0);
}

/** @returns undefined for a missing key or a value of another type */
export function seriesAt(db: Database, e: number): Series | undefined {
  const value = e !== 0 && db.kind(e) === Kind.Module ? db.objectOf(e) : undefined;
  return value instanceof Series ? value : undefined;
}

/**
 * Like `seriesAt`, for changing a key that the command does not name. A running snapshot saves the
 * key first.
 */
export function seriesToChange(db: Database, e: number): Series | undefined {
  const series = seriesAt(db, e);
  if (series !== undefined) db.beforeChange(e);
  return series;
}

/** Like `seriesAt`, for reading before the next pause. A packed series stays packed. */
export function peekSeries(db: Database, e: number): Series | undefined {
  const value = e !== 0 && db.kind(e) === Kind.Module ? db.peekObject(e) : undefined;
  return value instanceof Series ? value : undefined;
}
