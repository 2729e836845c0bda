/**
 * The manifest of a multi-part AOF: the list of its files, in load order.
 *
 *     appendonlydir/
 *       appendonly.aof.2.base.rdb      base: the data set as of the last rewrite; at most one
 *       appendonly.aof.4.incr.aof      incr: the commands since then
 *       appendonly.aof.5.incr.aof
 *       appendonly.aof.1.base.rdb      history: replaced by a rewrite, and to be deleted
 *       appendonly.aof.manifest        "file appendonly.aof.2.base.rdb seq 2 type b\n" …
 *
 * Only files in the manifest are part of the AOF, so renaming one manifest over another switches
 * any number of files atomically. A Manifest is immutable. Each operation returns a new one, which
 * takes effect once it is stored (manifest-store.ts), so a failed operation needs no rollback.
 *
 * Invariants: the sequence numbers of incr files increase, and the number of an existing file is
 * never reused.
 *
 * Source: Redis 7.2's aof.c;
 * https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/
 */
import { quoteBytes } from '../../text/quote.js';

/** Base, incr or history, as written in the manifest. */
export type AofFileType = 'b' | 'i' | 'h';

export interface AofFile {
  /** A file name without a path, in the AOF directory. */
  readonly name: string;
  /** 1 or more, except that a manifest from elsewhere may have negative numbers. */
  readonly seq: number;
  readonly type: AofFileType;
}

/** The content of a base file: RDB data, or commands. */
export type BaseFormat = 'rdb' | 'aof';

const INCR_NAME_END = '.incr.aof';

export class Manifest {
  static readonly EMPTY = new Manifest(undefined, [], [], 0, 0);

  /**
   * @param history files replaced by a rewrite, oldest incr file first
   * @param baseSeq the highest known sequence number of a base file
   * @param incrSeq the same for incr files
   */
  private constructor(
    readonly base: AofFile | undefined,
    readonly incr: readonly AofFile[],
    readonly history: readonly AofFile[],
    readonly baseSeq: number,
    readonly incrSeq: number,
  ) {}

  /** Builds a manifest from files that satisfy the invariants, which `parseManifest` checks. */
  static of(files: readonly AofFile[]): Manifest {
    const base = files.find((file) => file.type === 'b');
    const incr = files.filter((file) => file.type === 'i');
    const history = files.filter((file) => file.type === 'h');
    // Unlike Redis, count history files too, so that a new file never gets the name of one that
    // awaits deletion.
    const oldIncr = history.filter((file) => file.name.endsWith(INCR_NAME_END));
    const oldBase = history.filter((file) => !file.name.endsWith(INCR_NAME_END));
    return new Manifest(
      base,
      incr,
      history,
      highest([...oldBase, ...(base ? [base] : [])]),
      highest([...oldIncr, ...incr]),
    );
  }

  /** Whether there is nothing to load. */
  get isEmpty(): boolean {
    return this.base === undefined && this.incr.length === 0;
  }

  /** The files to load, in order. */
  get parts(): readonly AofFile[] {
    return this.base === undefined ? this.incr : [this.base, ...this.incr];
  }

  /** The file that is being appended to. */
  get lastIncr(): AofFile | undefined {
    return this.incr.at(-1);
  }

  /** Files that may be deleted once a manifest without them is on disk. */
  get deletable(): readonly string[] {
    const needed = new Set(this.parts.map((file) => file.name));
    return this.history.map((file) => file.name).filter((name) => !needed.has(name));
  }

  /** Adds a new base file. The previous one becomes history. */
  withNextBase(appendFilename: string, format: BaseFormat): Manifest {
    const seq = this.baseSeq + 1;
    const base: AofFile = { name: `${appendFilename}.${seq}.base.${format}`, seq, type: 'b' };
    const history = this.base ? [asHistory(this.base), ...this.history] : this.history;
    return new Manifest(base, this.incr, history, seq, this.incrSeq);
  }

  /** Adds an incr file at the end. */
  withNextIncr(appendFilename: string): Manifest {
    const seq = this.incrSeq + 1;
    const name = `${appendFilename}.${seq}${INCR_NAME_END}`;
    const incr: AofFile[] = [...this.incr, { name, seq, type: 'i' }];
    return new Manifest(this.base, incr, this.history, this.baseSeq, seq);
  }

  /**
   * Marks incr files as history, once a new base contains their data. @param kept how many of the
   * newest stay
   */
  withIncrRewritten(kept: number): Manifest {
    const split = Math.max(0, this.incr.length - kept);
    const history = [...this.incr.slice(0, split).map(asHistory), ...this.history];
    return new Manifest(this.base, this.incr.slice(split), history, this.baseSeq, this.incrSeq);
  }

  /** Drops the history entries. Store the result before deleting their files. */
  withoutHistory(): Manifest {
    return new Manifest(this.base, this.incr, [], this.baseSeq, this.incrSeq);
  }

  /**
   * The manifest for a single-file AOF from Redis before 7.0, which becomes the base under its old
   * name.
   */
  static upgraded(appendFilename: string): Manifest {
    return Manifest.of([{ name: appendFilename, seq: 1, type: 'b' }]);
  }

  /** One line per file: base, history, incr. */
  format(): string {
    const files = [...(this.base ? [this.base] : []), ...this.history, ...this.incr];
    return files.map(formatFile).join('');
  }
}

function highest(files: readonly AofFile[]): number {
  return files.reduce((top, file) => Math.max(top, file.seq), 0);
}

function asHistory(file: AofFile): AofFile {
  return { ...file, type: 'h' };
}

function formatFile({ name, seq, type }: AofFile): string {
  return `file ${spell(name)} seq ${seq} type ${type}\n`;
}

/** Quotes a file name if the manifest parser needs that. */
function spell(name: string): string {
  return PLAIN.test(name) ? name : quoteBytes(Buffer.from(name));
}

/** Printable ASCII except space, quotes and backslash. */
const PLAIN = /^[!#-&(-[\]-~]+$/;

// ------------------------------------------------------------------------------------------ names

/** `appendonly.aof.manifest` */
export function manifestName(appendFilename: string): string {
  return `${appendFilename}.manifest`;
}

/** The temporary file that is renamed over the manifest. */
export function tempManifestName(appendFilename: string): string {
  return `temp-${appendFilename}.manifest`;
}

/**
 * The incr file that collects commands while the AOF is being enabled. It becomes valid only once
 * there is a base file.
 */
export function tempIncrName(appendFilename: string): string {
  return `temp-${appendFilename}.incr`;
}

/**
 * Parses a file name generated by `withNextBase` or `withNextIncr`. Undefined for any other name.
 */
export function aofPartOf(
  name: string,
  appendFilename: string,
): { readonly seq: number; readonly type: 'b' | 'i' } | undefined {
  if (!name.startsWith(`${appendFilename}.`)) return undefined;
  const rest = name.slice(appendFilename.length);
  const [, seq, type] = /^\.(\d+)\.(base\.rdb|base\.aof|incr\.aof)$/.exec(rest) ?? [];
  if (type === undefined) return undefined;
  return { seq: Number(seq), type: type === 'incr.aof' ? 'i' : 'b' };
}

/** What exists on disk at startup. */
export interface AofFilesFound {
  /** Whether a file named `appendfilename` exists in the working directory. */
  readonly hasOldFile: boolean;
  readonly hasFolder: boolean;
  /** Whether a file named `appendfilename` exists in the AOF directory. */
  readonly hasMovedFile: boolean;
}

/**
 * Whether a single-file AOF from Redis before 7.0 must be moved into the AOF directory. Also true
 * if such a move was interrupted after the manifest was stored.
 */
export function needsUpgrade(
  manifest: Manifest,
  appendFilename: string,
  found: AofFilesFound,
): boolean {
  if (!found.hasOldFile) return false;
  if (!found.hasFolder || manifest.isEmpty) return true;
  const isNamed = manifest.incr.length === 0 && manifest.base?.name === appendFilename;
  return isNamed && !found.hasMovedFile;
}
