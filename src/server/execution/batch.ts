/**
 * A batch: requests that were parsed together, from clients or from the AOF, and their commands.
 *
 *     buf      *3 $3 SET $1 k $1 v   *2 $3 GET $1 k      the raw input, not copied
 *     reader   first 0, argc 3       first 3, argc 2     the positions of the arguments
 *     commands SET                   GET                 looked up in one pass
 *     args     a view of the arguments of the current request
 *
 * Before the first request runs, all keys of the batch are hashed and their memory is prefetched.
 * Each load still misses the CPU caches, but the misses overlap. The hashes are stored with the
 * arguments for the handlers to reuse. Valkey's memory_prefetch.c has the same purpose.
 *
 * All clients share one batch, so the next parse overwrites it. Nothing here allocates; guarded by
 * `npm run bench`.
 */
import { PREFETCH_MAX, prefetch } from '../../datastructs/dict-prefetch.js';
import { sameBytes } from '../../datastructs/memory/move-bytes.js';
import type { Database } from '../../keyspace/database.js';
import { Args } from '../../resp/args.js';
import type { ParsedRequests } from '../../resp/parsed-requests.js';
import type { RequestReader } from '../../resp/request-reader.js';
import type { CommandTable, RegisteredCommand } from '../command-table/command-table.js';
import { MemberPrefetcher } from './member-prefetcher.js';

/** A request with this many arguments may have enough keys or members to prefetch by itself. */
const PREFETCHED_ALONE_FROM = 6;

export class Batch<Reader extends ParsedRequests = RequestReader> {
  /** The arguments of the current request. */
  readonly args: Args;
  /** Indexed by request; undefined for an unknown command. */
  readonly commands: (RegisteredCommand | undefined)[] = [];

  private readonly members = new MemberPrefetcher();
  private readonly prefetchHashes = new Int32Array(PREFETCH_MAX);

  constructor(
    private readonly table: CommandTable,
    readonly reader: Reader,
  ) {
    this.args = new Args(reader.buf, reader.offs, reader.lens, reader.hashes);
  }

  /** Looks up the command of each parsed request. */
  open(): void {
    const { args, commands, reader, table } = this;
    const { buf, count, first, lens, offs } = reader;
    args.buf = buf;
    args.offs = offs;
    args.lens = lens;
    args.hashes = reader.hashes;
    // Pipelines often repeat one command, so the previous lookup is reused.
    let command: RegisteredCommand | undefined;
    let name = 0;
    let nameLen = 0;
    for (let i = 0; i < count; i++) {
      const at = first[i]!;
      const off = offs[at]!;
      if (lens[at] !== nameLen || !sameBytes(buf, name, buf, off, nameLen)) {
        name = off;
        nameLen = lens[at]!;
        command = table.find(buf, name, nameLen);
      }
      commands[i] = command;
    }
  }

  /**
   * Resolves the subcommand of request `i` and stores it in place of its container command. Returns
   * the container if the request has no subcommand. `args` must point at request `i`.
   */
  subcommand(i: number, container: RegisteredCommand): RegisteredCommand | undefined {
    const { args } = this;
    if (args.count < 2) return container;
    const command = this.table.findSubcommand(container, args.buf, args.off(1), args.len(1));
    this.commands[i] = command;
    return command;
  }

  get isWorthPrefetching(): boolean {
    const { argc, count } = this.reader;
    return count > 1 || (count === 1 && argc[0]! >= PREFETCHED_ALONE_FROM);
  }

  /** Hashes the keys of all requests and prefetches their memory. @returns the number of keys */
  prefetch(db: Database): number {
    const { commands, reader, prefetchHashes } = this;
    const { hasher } = db;
    const { argc, buf, count, first, hashes, lens, offs } = reader;
    let prefetched = 0;
    let hasMembers = false;
    // The previous key. Pipelines often repeat a key, which then is hashed only once.
    let before = 0;
    let beforeLen = -1;
    for (let i = 0; i < count; i++) {
      const command = commands[i];
      if (command === undefined) continue;
      const { keyFirst, keyStep } = command;
      if (keyFirst === 0) continue;
      if (command.memberFirst !== 0) hasMembers = true;
      const n = argc[i]!;
      const last = command.keyLast < 0 ? n + command.keyLast : command.keyLast;
      const base = first[i]!;
      for (let k = keyFirst; k <= last && k < n && prefetched < PREFETCH_MAX; k += keyStep) {
        const off = offs[base + k]!;
        const len = lens[base + k]!;
        if (len === beforeLen && sameBytes(buf, before, buf, off, len)) {
          hashes[base + k] = prefetchHashes[prefetched - 1]!;
          continue;
        }
        const hash = hasher.hash(buf, off, len);
        hashes[base + k] = hash;
        prefetchHashes[prefetched++] = hash;
        before = off;
        beforeLen = len;
      }
    }
    if (prefetched > 1) prefetch(db.dict, prefetchHashes, prefetched);
    if (hasMembers) this.members.prefetch(reader, commands, db);
    return prefetched;
  }
}
