/** Compares an AOF file with its checksum file, if it has one, and renews that after a truncation. */
import { readerOf } from '../../../formats/aof/file-digest.js';
import { damageText } from '../../../formats/aof/mismatch.js';
import { hasOwnChecksum, readSums, SumsWriter } from '../../../formats/aof/sums-file.js';
import { FileVerifier } from '../../../formats/aof/verifier.js';
import type { Disk } from '../../../formats/disk.js';
import { systemErrorText } from '../../../text/system-error.js';
import { latin1Of, utf8Of } from '../texts.js';

export class FileSums {
  /** The offset of the first damage. */
  readonly damagedAt: number = Number.POSITIVE_INFINITY;
  private readonly path: string;
  private readonly verifier: FileVerifier | undefined = undefined;

  /** Prints what it finds. Strings are latin1. @throws the file system's error */
  constructor(
    private readonly disk: Disk,
    private readonly fd: number,
    file: { readonly name: string; readonly path: string; readonly hasPreamble: boolean },
    private readonly print: (text: string) => void,
  ) {
    this.path = utf8Of(file.path);
    const sums = readSums(disk, this.path, (text) => print(`${latin1Of(text)}\n`));
    if (sums === undefined || hasOwnChecksum(disk, this.path)) return;
    this.verifier = new FileVerifier(readerOf(disk, fd), disk.size(fd), file.hasPreamble, sums);
    const doubt = this.verifier.finish(file.name);
    if (doubt !== undefined) print(`${doubt}\n`);
    const { damage } = this.verifier;
    if (damage === undefined) return;
    print(`${damageText(file.name, damage)}\n`);
    this.damagedAt = damage.from;
  }

  /** As in FileVerifier. */
  get isSuspect(): boolean {
    return this.verifier?.isSuspect() === true;
  }

  truncated(size: number): void {
    if (this.verifier === undefined || this.verifier.isSuspect(size)) return;
    try {
      this.disk.sync(this.fd);
      SumsWriter.store(this.disk, this.path, this.verifier.digestOf(size));
    } catch (error) {
      this.print(`Failed to update the checksums: ${systemErrorText(error)}\n`);
    }
  }
}
