/**
 * Reads field values from hashes or JSON documents behind one interface. A source is a reusable
 * view that is open on one key at a time.
 */

import { ownLatin1 } from '../../../datastructs/memory/own-bytes.js';
import type { Database } from '../../../keyspace/database.js';
import { HashFields } from '../../../keyspace/hash/hash-fields.js';
import { Kind, KindSet } from '../../../keyspace/kinds.js';
import { CappedCache } from '../../../platform/capped-cache.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { ownString } from '../../../text/own-string.js';
import { JsonDocument } from '../../json/document.js';
import { compileJsonPath, type JsonPath, selectJson } from '../../json/select.js';
import { bytesOfText, textAt } from '../storage/blobs.js';
import { decoded, encoded } from '../text/words.js';

export interface Source {
  /**
   * The view is valid until the keyspace changes. @returns whether the entry has the source's type
   */
  open(db: Database, e: number, now: number): boolean;
  /** For indexing: a hash field, or the JSON text of each match. Empty if the path is missing. */
  select(path: string): string[];
  /** The value as a reply shows it. */
  text(path: string, dialect?: number): string | undefined;
  whole(): Map<string, string>;
}

const PATHS_KEPT = 2048;
const KEPT_PATH_LENGTH = 1024;

export function entryOf(db: Database, key: string): number {
  return db.find(bytesOfText(key), 0, key.length, 0);
}

/** Whether a key may be a hash with fields that have expired, but have not been deleted yet. */
export function hasExpiredFields(db: Database, key: string, now: number): boolean {
  const e = db.content.fieldExpires.size === 0 ? 0 : entryOf(db, key);
  return e !== 0 && db.kind(e) >= Kind.HashListpackEx && db.content.fieldExpiry(e) < now;
}

/** Memoizes `make`, with a bounded cache. */
function remembered<T>(make: (path: string) => T): (path: string) => T {
  const known = new CappedCache<string, { made: T }>(PATHS_KEPT);
  return (path) => {
    if (path.length > KEPT_PATH_LENGTH) return make(path);
    const kept = known.get(path);
    if (kept !== undefined) return kept.made;
    const own = ownString(path);
    return known.offer(own, { made: make(own) }).made;
  };
}

export class HashSource implements Source {
  private readonly fields = new HashFields();
  private readonly bytesOf = remembered(ownLatin1);
  private now = 0;

  open(db: Database, e: number, now: number): boolean {
    if (((KindSet.Hash >>> db.kind(e)) & 1) === 0) return false;
    this.fields.open(db, e);
    this.now = now;
    return true;
  }

  select(path: string): string[] {
    const text = this.text(path);
    return text === undefined ? [] : [text];
  }

  text(path: string): string | undefined {
    const { fields } = this;
    if (!fields.find(this.bytesOf(path), 0, path.length) || fields.isExpired(this.now))
      return undefined;
    return textAt(fields.value, fields.valueOff, fields.valueLen);
  }

  whole(): Map<string, string> {
    const { fields } = this;
    const all = new Map<string, string>();
    for (fields.rewind(); fields.next();) {
      if (fields.isExpired(this.now)) continue;
      all.set(
        textAt(fields.field, fields.fieldOff, fields.fieldLen),
        textAt(fields.value, fields.valueOff, fields.valueLen),
      );
    }
    return all;
  }
}

/** In a schema, `$name` means `$.name`. @returns undefined if the path is not valid */
export function jsonPathOf(path: string): JsonPath | undefined {
  try {
    return compileJsonPath(decoded(path).replace(/^\$(?=\w)/, '$$.'));
  } catch {
    return undefined;
  }
}

export class JsonSource implements Source {
  private readonly pathOf = remembered(jsonPathOf);
  private document: JsonDocument = undefined!;

  open(db: Database, e: number): boolean {
    const value = db.kind(e) === Kind.Module ? db.peekObject(e) : undefined;
    if (!(value instanceof JsonDocument)) return false;
    this.document = value;
    return true;
  }

  text(path: string, dialect = 2): string | undefined {
    const matches = this.select(path);
    if (matches.length === 0) return undefined;
    if (dialect >= 3) return `[${matches.join(',')}]`;
    const [first] = matches;
    if (first === 'true' || first === 'false') return first === 'true' ? '1' : '0';
    if (first === 'null') return undefined;
    return first[0] === '"' ? JSON.parse(first) : first;
  }

  whole(): Map<string, string> {
    const [text] = this.select('$');
    return new Map([['$', text]]);
  }

  select(text: string): string[] {
    const path = this.pathOf(text);
    try {
      return path === undefined ? [] : selectJson(this.document, path).map(encoded);
    } catch (error) {
      throw error instanceof Error ? new ReplyError(error.message) : error;
    }
  }
}
