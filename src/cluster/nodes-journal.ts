/**
 * `nodes.conf.journal`: a cheaper way to save nodes.conf during a resharding, which changes it
 * several times per slot. Appending to an open file costs a fraction of replacing one.
 *
 *     <a complete nodes.conf>
 *     end <SHA-1 of the file on disk><SHA-1 of this version>
 *
 * The last intact record replaces nodes.conf at startup. The checksums reject a torn record, and a
 * journal whose nodes.conf has since been rewritten, edited or removed.
 */
import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import type { Disk } from '../formats/disk.js';
import { readSmallFile, writeAll } from '../formats/small-file.js';

const RECORD_END = /end ([\da-f]{40})([\da-f]{40})\n/g;

interface Recovered {
  /** The newest intact version of nodes.conf. */
  readonly text: string;
  /** What follows it: a record without its end, as a crash leaves it, or a complete one that is wrong. */
  readonly fault?:
    | { readonly kind: 'torn'; readonly content: string }
    | { readonly kind: 'damaged'; readonly offset: number };
}

/** All methods throw the disk's errors. */
export class NodesJournal {
  readonly path: string;
  private fd: number | undefined = undefined;
  private length = 0;
  /** The checksum of the nodes.conf that the open journal belongs to. */
  private baseSum = '';
  private isFolderSynced = false;
  /** Whether the file may exist, possibly from an earlier run. */
  private mayExist = true;

  constructor(
    private readonly disk: Disk,
    private readonly configPath: string,
  ) {
    this.path = `${configPath}.journal`;
  }

  get isOpen(): boolean {
    return this.fd !== undefined;
  }

  /** @param base the content of nodes.conf */
  recover(base: string): Recovered {
    if (!this.disk.isFile(this.path)) return { text: base };
    const content = readSmallFile(this.disk, this.path).toString('latin1');
    const baseSum = checksum(base);
    const ends = [...content.matchAll(RECORD_END)];
    if (ends.length > 0 && !ends.some((end) => end[1] === baseSum)) return { text: base };
    let text = base;
    let start = 0;
    let intactEnd = 0;
    for (const end of ends) {
      const record = content.slice(start, end.index);
      start = end.index + end[0].length;
      if (end[1] !== baseSum || end[2] !== checksum(record)) continue;
      text = record;
      intactEnd = start;
    }
    if (intactEnd < start) return { text, fault: { kind: 'damaged', offset: intactEnd } };
    return start < content.length ? { text, fault: { kind: 'torn', content } } : { text };
  }

  /** @param isDurable whether the record must survive a power failure */
  append(base: string, text: string, isDurable: boolean): void {
    const { disk } = this;
    this.mayExist = true;
    if (this.fd === undefined) {
      this.fd = disk.open(this.path, 'whole', this.configPath);
      this.baseSum = checksum(base);
    }
    const record = Buffer.from(`${text}end ${this.baseSum}${checksum(text)}\n`, 'latin1');
    writeAll(disk, this.fd, record, this.length);
    this.length += record.length;
    if (!isDurable) return;
    disk.sync(this.fd);
    if (!this.isFolderSynced) disk.syncFolder(dirname(this.path));
    this.isFolderSynced = true;
  }

  /** Closes the file, but keeps it for `recover`. */
  close(): void {
    const { fd } = this;
    this.fd = undefined;
    this.length = 0;
    this.isFolderSynced = false;
    if (fd !== undefined) this.disk.close(fd);
  }

  /** Called once nodes.conf is up to date and durable. */
  remove(): void {
    if (this.mayExist) this.disk.remove(this.path);
    this.mayExist = false;
  }
}

/** Native, because the file of a fragmented cluster has about 100 KB. */
function checksum(text: string): string {
  return createHash('sha1').update(text, 'latin1').digest('hex');
}
