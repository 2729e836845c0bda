/**
 * The protocol between the server and its snapshot worker.
 *
 *     frame    kind: 4 bytes | number of places: 4 | payload length: 4 | 4 bytes per place | the payload
 *
 *     Job      the first frame: a SaveJob, in JSON
 *     Data     the next bytes of the file. Each place is the offset of a string, with its length prefix, that
 *              may be worth compressing. The string may end in a later frame, but its prefix does not.
 *     End      the last frame, with the file's header
 *
 * Numbers are in native byte order, since both processes run on the same machine. The worker
 * answers with lines on stdout: READY once its file is open, and a SaveAnswer in JSON before it
 * exits. If the pipe closes before `End`, the worker deletes its file.
 */
import type { DigestData } from '../aof/file-digest.js';
import type { KnownFiles, Replacement } from '../rdb/replace-file.js';

export const READY = 'ready';

export const FrameKind = { Job: 1, Data: 2, End: 3 } as const;

export const FRAME_HEAD_BYTES = 12;
/** Maximum payload size. */
export const FRAME_MAX_BYTES = 64 * 1024;
/**
 * Maximum places per frame. A compressible string takes at least 22 bytes with its length prefix.
 */
export const FRAME_MAX_PLACES = Math.ceil(FRAME_MAX_BYTES / 22) + 1;

/** The parameters of a worker's job. */
export interface SaveJob {
  /** Where the file is written. */
  readonly directory: string;
  /** Prefix and suffix of the temporary file name, around the worker's PID. */
  readonly temporary: readonly [string, string];
  /** The final file name in `directory`. If absent, the file keeps its temporary name. */
  readonly name?: string;
  /** A file whose permissions the new file inherits. Defaults to the file that it replaces. */
  readonly like?: string;
  /** See `replaceRdbFile`. */
  readonly known?: KnownFiles;
  /** `rdbcompression` */
  readonly compresses: boolean;
  /** `rdbchecksum` */
  readonly sums: boolean;
  /** Whether to fsync the file incrementally (`rdb-save-incremental-fsync`). */
  readonly syncs: boolean;
  /** Whether the answer should have the file's digest. */
  readonly digests?: boolean;
  /** See SnapshotFormat. */
  readonly headerBytes: number;
  readonly hasChecksum: boolean;
  /** The worker's process title. */
  readonly title: string;
}

/** The step at which a save failed. Redis logs a different message for each. */
export type SaveStep = 'open' | 'write' | 'fsync' | 'close' | 'rename' | 'directory';

export type SaveAnswer =
  | { readonly bytes: number; readonly digest?: DigestData; readonly replacement?: Replacement }
  /** `why` is the system error text. */
  | { readonly step: SaveStep; readonly why: string };
