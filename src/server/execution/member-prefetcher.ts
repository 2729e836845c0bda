/**
 * Prefetches the members of large collections for a batch, as `Batch.prefetch` does for keys.
 *
 * Finding a member of a set, hash or sorted set in a hash table takes three cache misses: bucket,
 * entry, block. Pipelined requests on one collection name many members whose misses are
 * independent, so the members are hashed and prefetched together before the first request runs. The
 * hashes are stored with the arguments for the handlers to reuse. A sorted set also prefetches the
 * skip list positions that the requests will search for.
 *
 * Call it after the keys are prefetched. Allocates nothing; guarded by `npm run bench -- sets`.
 */

import type { Dict } from '../../datastructs/dict.js';
import { PREFETCH_MAX, PREFETCH_SIZE, prefetch } from '../../datastructs/dict-prefetch.js';
import type { Database } from '../../keyspace/database.js';
import { isHashed } from '../../keyspace/kinds.js';
import type { ParsedRequests } from '../../resp/parsed-requests.js';
import { parseDouble } from '../../text/double.js';
import type { Command } from '../api/command-table.js';

/** The index of the argument right after the key. */
const FIRST_AFTER_KEY = 2;

/** A collection encoded as a hash table. */
interface HashedCollection {
  readonly dict: Dict;
  /** Prefetches the skip list positions of these members. An unknown score is NaN. */
  prefetch?(entries: Int32Array, scores: Float64Array, count: number): void;
  prefetchScores?(entries: Int32Array, count: number): void;
}

export class MemberPrefetcher {
  private readonly memberHashes = new Int32Array(PREFETCH_MAX);
  /** The members' argument indexes in the reader's tables. */
  private readonly memberArgs = new Int32Array(PREFETCH_MAX);
  private readonly entries = new Int32Array(PREFETCH_MAX);
  /** The new score of each member: the argument before it, unless that is the key. */
  private readonly scores = new Float64Array(PREFETCH_MAX);
  private count = 0;
  private scoresOnly = true;

  /** @param batch the command of each of the reader's requests */
  prefetch(reader: ParsedRequests, batch: readonly (Command | undefined)[], db: Database): void {
    const { argc, first, hashes, offs, lens, buf } = reader;
    let found: HashedCollection | undefined;
    let keyHash = 0;
    for (let i = 0; i < reader.count; i++) {
      const command = batch[i];
      if (command === undefined || command.memberFirst === 0) continue;
      const base = first[i]!;
      const n = argc[i]!;
      if (n <= command.memberFirst) continue;
      const hash = hashes[base + 1]!;
      if (hash !== keyHash) {
        if (found !== undefined) this.flush(found, reader);
        keyHash = hash;
        found = collectionAt(db, buf, offs[base + 1]!, lens[base + 1]!, hash);
      }
      if (found === undefined) continue;
      const hasScores = command.memberFirst > FIRST_AFTER_KEY && found.prefetch !== undefined;
      for (let k = base + command.memberFirst; k < base + n; k += command.memberStep) {
        if (this.count === PREFETCH_MAX) this.flush(found, reader);
        const memberHash = db.hasher.hash(buf, offs[k]!, lens[k]!);
        hashes[k] = memberHash;
        this.memberArgs[this.count] = k;
        this.scores[this.count] = hasScores
          ? parseDouble(buf, offs[k - 1]!, lens[k - 1]!)
          : Number.NaN;
        this.scoresOnly &&= command.readsScoresOnly;
        this.memberHashes[this.count++] = memberHash;
      }
    }
    if (found !== undefined) this.flush(found, reader);
  }

  private flush(found: HashedCollection, { buf, offs, lens }: ParsedRequests): void {
    const { count, entries, memberArgs, memberHashes, scoresOnly } = this;
    this.count = 0;
    this.scoresOnly = true;
    if (count < 2) return;
    const { dict } = found;
    prefetch(dict, memberHashes, count);
    if (found.prefetch === undefined || dict.size < PREFETCH_SIZE) return;
    for (let i = 0; i < count; i++) {
      const k = memberArgs[i]!;
      entries[i] = dict.find(buf, offs[k]!, lens[k]!, memberHashes[i]!);
    }
    if (scoresOnly) found.prefetchScores!(entries, count);
    else found.prefetch(entries, this.scores, count);
  }
}

/** The collection at a key, if it is a hash table. */
function collectionAt(
  db: Database,
  key: Uint8Array,
  off: number,
  len: number,
  hash: number,
): HashedCollection | undefined {
  const e = db.find(key, off, len, hash);
  if (e === 0 || !isHashed(db.kind(e))) return undefined;
  return db.objectOf(e) as HashedCollection;
}
