/**
 * Replaces the AOF manifest atomically (Redis: `writeAofManifestFile`).
 *
 *     write a temporary file ── fsync ── fsync the directory ── rename ── fsync the directory
 *                             (thread)        (thread)                         (thread)
 *
 * Without the first fsync of the directory, a power failure could keep the new manifest but lose the name
 * of a file that it lists.
 *
 * The old manifest is in effect until the rename. The fsyncs take milliseconds, so they run in the
 * thread pool. A caller that cannot wait completes the remaining steps synchronously with `finish`.
 */
import { join } from 'node:path';
import { systemErrorText } from '../../text/system-error.js';
import type { Disk, Done } from '../disk.js';
import { AofError } from './aof-error.js';
import { type Manifest, manifestName, tempManifestName } from './manifest.js';

interface Step {
  now(): void;
  /** The asynchronous variant, if there is one. */
  later?(done: Done): void;
  /** Redis's log message for a failure of this step. */
  complaint(why: string): string;
}

export type StoringEnd = (error: AofError | undefined, isNamed: boolean) => void;

export class Storing {
  private isNamed = false;
  private readonly steps: readonly Step[];
  private at = 0;
  /** The temporary file, while it is open. */
  private fd = -1;

  /**
   * Prepares the steps; `resume` or `finish` runs them.
   * @param folder the AOF directory
   * @param filename `appendfilename`
   * @param onEnd called once, with the error if any, and whether the new manifest is in effect. It
   *   is if only the directory's last fsync failed.
   */
  constructor(
    private readonly files: Disk,
    folder: string,
    filename: string,
    manifest: Manifest,
    private readonly onEnd: StoringEnd,
  ) {
    const name = manifestName(filename);
    const tempName = tempManifestName(filename);
    const path = join(folder, name);
    const temp = join(folder, tempName);
    const syncFolder: Step = {
      now: () => files.syncFolder(folder),
      later: (done) => files.syncFolderLater(folder, done),
      complaint: (why) => `Fail to fsync AOF directory ${path}: ${why}.`,
    };
    this.steps = [
      {
        now: () => {
          const like = files.isFile(path) ? name : (manifest.parts.at(-1)?.name ?? name);
          this.fd = files.open(temp, 'fresh', join(folder, like));
        },
        complaint: (why) => `Can't open the AOF manifest file ${tempName}: ${why}`,
      },
      {
        now: () => this.write(Buffer.from(manifest.format())),
        complaint: (why) =>
          `Error trying to write the temporary AOF manifest file ${tempName}: ${why}`,
      },
      {
        now: () => files.sync(this.fd),
        later: (done) => files.syncLater(this.fd, done),
        complaint: (why) => `Fail to fsync the temp AOF file ${tempName}: ${why}.`,
      },
      syncFolder,
      {
        now: () => {
          this.close();
          files.rename(temp, path);
          this.isNamed = true;
        },
        complaint: (why) =>
          `Error trying to rename the temporary AOF manifest file ${tempName} into ${name}: ${why}`,
      },
      syncFolder,
    ];
  }

  get isOver(): boolean {
    return this.at === this.steps.length;
  }

  /** Runs the remaining steps synchronously. */
  finish(): void {
    while (!this.isOver) this.stepNow();
  }

  /** Runs the remaining steps, with the fsyncs in the background. */
  resume(): void {
    while (!this.isOver) {
      const { at } = this;
      const step = this.steps[at]!;
      if (step.later === undefined) {
        this.stepNow();
        continue;
      }
      step.later((error) => {
        // `finish` may have completed this step in the meantime.
        if (this.at !== at) return;
        this.stepped(error);
        this.resume();
      });
      return;
    }
  }

  private stepNow(): void {
    try {
      this.steps[this.at]!.now();
    } catch (error) {
      this.stepped(error);
      return;
    }
    this.stepped(null);
  }

  private stepped(error: unknown): void {
    const { complaint } = this.steps[this.at]!;
    if (error === null) this.at++;
    else {
      this.close();
      this.at = this.steps.length;
    }
    if (!this.isOver) return;
    const problem = error === null ? undefined : new AofError(complaint(systemErrorText(error)));
    this.onEnd(problem, this.isNamed);
  }

  private write(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      at += this.files.write(this.fd, bytes, at, bytes.length - at);
    }
  }

  /**
   * A background fsync may still be pending. That is harmless: it fails, or syncs the file that
   * reuses the descriptor.
   */
  private close(): void {
    if (this.fd >= 0) this.files.close(this.fd);
    this.fd = -1;
  }
}
