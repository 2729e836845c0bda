/**
 * The interfaces through which the configuration code reaches files and reports warnings. They are injected,
 * so that tests need no disk and a library server does not change the state of its host process.
 */
import type { DirectoryResolver } from './directive.js';

/** The file operations that the configuration code needs. Paths are absolute. */
export interface ConfigFiles extends DirectoryResolver {
  /** Reads a file. */
  read(path: string): Uint8Array | FileFailure;
  /** Lists the names in a directory, in any order. */
  list(directory: string): readonly string[] | FileFailure;
  /** Checks that the path exists. Returns undefined if it does. */
  tryFind(path: string): FileFailure | undefined;
  /** Checks that the file can be opened for appending, and creates it if it is missing. */
  tryAppend(path: string): FileFailure | undefined;
  /**
   * Replaces a file's contents atomically and durably.
   * @param isPublic the content has no secret, so other users of the machine keep their access
   */
  replace(path: string, content: Uint8Array, isPublic?: boolean): FileFailure | undefined;
}

/** A failed file operation. */
export class FileFailure {
  constructor(
    /** Node's code, such as ENOENT. */
    readonly code: string,
    /** The system's error text, as C's strerror returns it. */
    readonly reason: string,
  ) {}
}

/** The dependencies of a Config. */
export interface ConfigHost {
  /** The absolute path that `dir` defaults to. */
  readonly workingDirectory: string;
  readonly directories: DirectoryResolver;
  /** Receives warnings for the server log. */
  warn?(text: string): void;
}

/** Writes the current values to the config file, including defaults if `forceAll` is set. Returns any failure. */
export type ConfigRewriter = (forceAll: boolean) => FileFailure | undefined;

export interface FileGuard {
  /** Must be called before writing to the path that a directive names. It may change the directive. */
  beforeWrite(directive: 'dbfilename' | 'appenddirname'): void;
  /** Must be called after the RDB file has been replaced. */
  afterSave(): void;
}
