/**
 * Reads each configuration file once and keeps its content. A pipe, such as standard input or the
 * shell's `<(…)`, cannot be read a second time by the daemon (see daemon.ts).
 */
import { readFileSync } from 'node:fs';
import { ConfigError } from '../server/config/config-error.js';
import type { ConfigFiles } from '../server/config/host.js';
import { FileFailure } from '../server/config/host.js';
import { systemErrorText } from '../text/system-error.js';
import type { FilesRead } from './daemon.js';

/** The key for standard input. It cannot clash with a path, since those are absolute. */
const STDIN = '-';

export class ConfigInput {
  /** The disk's file access, with cached reads. */
  readonly files: ConfigFiles;
  private readonly known: Map<string, Uint8Array>;

  /** @param filesRead the files that the parent process has already read */
  constructor(disk: ConfigFiles, filesRead: FilesRead = new Map()) {
    this.known = new Map(filesRead);
    this.files = {
      ...disk,
      read: (path) => this.known.get(path) ?? this.keep(path, disk.read(path)),
    };
  }

  get filesRead(): FilesRead {
    return this.known;
  }

  /** @throws ConfigError */
  readStdin(): Uint8Array {
    try {
      return this.known.get(STDIN) ?? this.keep(STDIN, readFileSync(0));
    } catch (error) {
      const reason = `Fatal error, can't read standard input: ${systemErrorText(error)}`;
      throw new ConfigError('UNREADABLE_FILE', reason);
    }
  }

  private keep<Content extends Uint8Array | FileFailure>(path: string, content: Content): Content {
    if (!(content instanceof FileFailure)) this.known.set(path, content);
    return content;
  }
}
