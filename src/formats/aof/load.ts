/**
 * Loads a multi-part AOF: the files of its manifest in order, in small steps.
 *
 *     const load = new AofLoad(…);
 *     for (;;) {
 *       const step = load.step();
 *       if (step === 'file') …            // a new file: select database 0
 *       else if (step === 'command') …    // execute load.commands.args
 *       else if (step === 'end') break;   // see load.result
 *     }
 *
 * The caller may do other work between steps. It can execute the commands between MULTI and EXEC as
 * they come, because none of a truncated transaction is returned.
 * Source: `loadAppendOnlyFiles` in Redis 7.2's aof.c.
 */
import { systemErrorText } from '../../text/system-error.js';
import type { Disk } from '../disk.js';
import { AofError } from './aof-error.js';
import { AofFileReader, type FileStep, type PreambleReader } from './file-reader.js';
import {
  cutBack,
  judgeDamage,
  judgeLoad,
  type LoadOutcome,
  type LogMessage,
  type PartSizes,
  partSizes,
} from './load-outcome.js';
import type { AofFile, Manifest } from './manifest.js';
import type { ManifestStore } from './manifest-store.js';
import { annotationKind, isWorthDigesting, PositionReader } from './position-annotations.js';
import type { AofReader } from './reader.js';
import { hasOwnChecksum, readSums, type Sums } from './sums-file.js';

/** The place of a command in an AOF. */
export interface AofPlace {
  /** The index of its file in `Manifest.parts`. */
  readonly part: number;
  readonly offset: number;
}

/** How the files of another server are read. A torn last command is left out, but stays in its file. */
export interface ForeignAof {
  /** The commands from here on are checked, but not returned. */
  readonly endsAt: AofPlace | undefined;
}

export interface AofLoadParts {
  readonly files: Disk;
  readonly store: ManifestStore;
  readonly manifest: Manifest;
  readonly foreign?: ForeignAof | undefined;
  /** `aof-load-truncated` */
  readonly loadTruncated: boolean;
  /** `aof-load-corrupt-tail-max-size` */
  readonly corruptTailMaxBytes: number;
  /** `aof-checksum` and `rdbchecksum` */
  readonly checksAof: boolean;
  readonly checksRdb: boolean;
  /** Creates a reader that loads up to `size` bytes of RDB data into the keyspace. */
  newPreamble(size: number): PreambleReader;
  log(level: LogMessage['level'], message: string): void;
  /**
   * Called before a file is accepted or repaired that has more wrong with it than a torn last command.
   * @returns an error message, if the load must fail instead
   */
  onDamage?(): string | undefined;
  /** Monotonic time, for durations. */
  micros(): number;
}

export type LoadStep = 'file' | FileStep;

/**
 * 'empty': all files are empty. 'truncated': the last file was truncated. 'failed': the server must
 * not start, and the reason has been logged.
 */
export type LoadResult = 'loaded' | 'truncated' | 'empty' | 'failed';

const NONE = -1;

export class AofLoad {
  /** The outcome, once `step` has returned 'end'. */
  result: LoadResult | undefined = undefined;
  /** Bytes of all files, and of the base. */
  readonly sizes: PartSizes;
  /** The replication position and the files' digests, once `step` has returned 'end'. */
  readonly positions: PositionReader;

  private readonly todo: AofFile[];
  /** Whether files that need no checksums are digested too, for replication positions. */
  private readonly digestsAll: boolean;
  private file: AofFile | undefined = undefined;
  private reader: AofFileReader | undefined = undefined;
  private began = 0;
  /** Total size of the files already loaded. */
  private passed = 0;
  private wasTruncated = false;
  private hasAnnotations = false;
  /** Offset of the last command in the current file; 0 if it has only RDB data so far. */
  private lastDataAt = NONE;
  /** The offset in the current file from which commands are left out, if there is one. */
  private endsAt: number | undefined = undefined;

  constructor(private readonly parts: AofLoadParts) {
    const { files, store, manifest } = parts;
    this.todo = [...manifest.parts];
    this.sizes = { total: 0, base: 0 };
    try {
      this.sizes = partSizes(files, manifest, (name) => store.path(name));
      if (this.sizes.total === 0) this.result = 'empty';
    } catch (error) {
      this.fail(error);
    }
    const paths = manifest.parts.map(({ name }) => store.path(name));
    this.digestsAll = isWorthDigesting(files, paths, this.sizes.total);
    this.positions = new PositionReader(this.warn);
  }

  /** The reader, positioned at the current command until the next step. */
  get commands(): AofReader {
    return this.reader!.commands;
  }

  /** Whether one respd process has recorded replication positions before and after the current command. */
  get isBetweenPositions(): boolean {
    return this.hasAnnotations && this.reader!.isBetweenPositions;
  }

  /** The file that is being read. */
  get fileName(): string {
    return this.file?.name ?? '';
  }

  /** Bytes read so far, across all files. */
  get bytesRead(): number {
    const { passed, reader } = this;
    // This runs for each command, and is slower with `?.`.
    return reader === undefined ? passed : passed + reader.offset;
  }

  step(): LoadStep {
    if (this.result !== undefined) return 'end';
    const { reader } = this;
    if (reader === undefined) return this.openNext();
    const step = reader.step();
    if (step === 'command') {
      this.lastDataAt = reader.offset;
      if (this.endsAt !== undefined && reader.offset >= this.endsAt) return 'ahead';
    }
    if (step === 'command' || step === 'ahead') return step;
    if (step === 'preamble') {
      if (!reader.isInPreamble && this.isOldStyle) {
        this.parts.log('notice', 'Reading the remaining AOF tail...');
      }
      return 'preamble';
    }
    this.finishFile(reader);
    return this.openNext();
  }

  /** Aborts the load, after a command could not be executed. */
  abort(): void {
    this.reader?.close();
    this.reader = undefined;
    this.result = 'failed';
  }

  private openNext(): LoadStep {
    if (this.result !== undefined) return 'end';
    const file = this.todo.shift();
    if (file === undefined) {
      this.result = this.wasTruncated ? 'truncated' : 'loaded';
      return 'end';
    }
    const { files, foreign, manifest, store, newPreamble } = this.parts;
    if (this.endsAt !== undefined) this.endsAt = 0;
    else if (foreign?.endsAt?.part === manifest.parts.indexOf(file))
      this.endsAt = foreign.endsAt.offset;
    this.file = file;
    this.began = this.parts.micros();
    try {
      const onAnnotation = (line: string, at: number) => {
        this.hasAnnotations ||= annotationKind(line) !== undefined;
        this.positions.take(line, at);
      };
      const path = store.path(file.name);
      this.reader = new AofFileReader(files, path, newPreamble, onAnnotation, this.digested(path));
    } catch (error) {
      this.fail(new AofError(openFailure(file.name, error)));
      return 'end';
    }
    this.positions.beginFile();
    this.lastDataAt = this.reader.hasPreamble ? 0 : NONE;
    if (this.reader.hasPreamble) {
      this.parts.log(
        'notice',
        this.isOldStyle
          ? 'Reading RDB preamble from AOF file...'
          : 'Reading RDB base file on AOF loading...',
      );
    }
    return 'file';
  }

  get isOldStyle(): boolean {
    return this.fileName === this.parts.store.filename;
  }

  private readonly warn = (text: string): void => this.parts.log('warning', text);

  private digested(path: string): { sums: Sums | undefined } | undefined {
    const { checksAof, checksRdb, files } = this.parts;
    if (checksAof && !(checksRdb && hasOwnChecksum(files, path)))
      return { sums: readSums(files, path, this.warn) };
    return this.digestsAll ? { sums: undefined } : undefined;
  }

  /** A rewrite lists its empty incr file before the previous one is complete. A base is never left torn. */
  private isLast(reader: AofFileReader): boolean {
    if (this.file!.type === 'i') return this.passed + reader.size >= this.sizes.total;
    return this.todo.length === 0 && (reader.hasPreamble || !this.fileName.endsWith('.rdb'));
  }

  private judge(reader: AofFileReader): LoadOutcome {
    const { loadTruncated, corruptTailMaxBytes } = this.parts;
    const { fileName: name, isOldStyle } = this;
    const { size, verifier } = reader;
    const verdict = reader.verdict!;
    const file = { name, size, isLast: this.isLast(reader), isOldStyle };
    try {
      const doubt = verifier?.finish(name);
      if (doubt !== undefined) this.warn(doubt);
      const outcome =
        verifier?.damage === undefined
          ? judgeLoad(verdict, file, loadTruncated, corruptTailMaxBytes)
          : judgeDamage(verifier.damage, verdict, file, corruptTailMaxBytes);
      const kept = outcome.kind === 'cut back' ? outcome.size : size;
      if (outcome.kind !== 'failed')
        this.positions.endFile(this.file!, verifier, kept, this.lastDataAt);
      const digest = this.positions.digests.get(name);
      if (digest !== undefined) digest.isSuspect = verifier!.isSuspect(kept);
      return outcome;
    } catch (error) {
      return judgeLoad({ kind: 'unreadable', offset: reader.offset, error }, file, loadTruncated);
    }
  }

  private finishFile(reader: AofFileReader): void {
    const { files, store, log } = this.parts;
    const name = this.fileName;
    const outcome = this.judge(reader);
    reader.close();
    this.reader = undefined;
    this.passed += reader.size;
    if (outcome.kind === 'cut back' && this.parts.foreign !== undefined) {
      log(
        'warning',
        `The last ${reader.size - outcome.size} bytes of ${name} are incomplete, and are left out.`,
      );
      return;
    }
    for (const { level, text } of outcome.messages) log(level, text);
    const isDamaged = reader.verdict!.kind === 'bad' || reader.verifier?.isSound === false;
    const refusal = outcome.kind !== 'failed' && isDamaged ? this.parts.onDamage?.() : undefined;
    if (refusal !== undefined) log('warning', refusal);
    if (outcome.kind === 'failed' || refusal !== undefined) {
      this.result = 'failed';
      return;
    }
    if (outcome.kind === 'cut back') {
      try {
        cutBack(files, store.path(name), name, outcome.size);
        const isTorn = reader.verdict!.kind === 'torn' && reader.verifier?.damage === undefined;
        const directive = isTorn ? 'aof-load-truncated' : 'aof-load-corrupt-tail-max-size';
        log('warning', `AOF ${name} loaded anyway because ${directive} is enabled`);
        this.wasTruncated = true;
      } catch (error) {
        this.fail(error);
        return;
      }
    }
    const seconds = ((this.parts.micros() - this.began) / 1e6).toFixed(3);
    const kind = this.file?.type === 'b' ? 'base' : 'incr';
    log('notice', `DB loaded from ${kind} file ${name}: ${seconds} seconds`);
  }

  private fail(error: unknown): void {
    if (!(error instanceof AofError)) throw error;
    for (const message of error.messages) this.parts.log('warning', message);
    this.result = 'failed';
  }
}

function openFailure(name: string, error: unknown): string {
  const why = systemErrorText(error);
  return (error as NodeJS.ErrnoException).code === 'ENOENT'
    ? `The append log file ${name} doesn't exist: ${why}`
    : `Fatal error: can't open the append log file ${name} for reading: ${why}`;
}
