/**
 * Tells a folder's own RDB file from a fixture. After a save, `<dbfilename>.origin.json` records how
 * the file came about. The record names the file by its content, so it says nothing about one that a
 * person has put in its place. Nor does a record that is damaged or of another version.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { nodeDisk } from '../../persistence/disk.js';
import { replaceSmallFile } from '../../persistence/small-file.js';
import { orNone } from '../../platform/or-none.js';

const VERSION = 1;
/** An RDB file starts with the time of its save, and ends with its checksum. */
const END_BYTES = 4096;
const ID_LENGTH = 12;

export interface RdbOrigin {
  /** Whether its server saved without `appendonly` and `save`. */
  readonly keepsData: boolean;
  /** The `seedNames` of each data file that had run before the save. */
  readonly seeds: readonly string[];
}

export function originPath(rdbPath: string): string {
  return `${rdbPath}.origin.json`;
}

export function readOrigin(rdbPath: string): RdbOrigin {
  const [origin] = orNone(() => {
    const { id, keepsData, seeds, version } = JSON.parse(readFileSync(originPath(rdbPath), 'utf8'));
    return version === VERSION && id === rdbId(rdbPath) ? [{ keepsData, seeds: [...seeds] }] : [];
  });
  return origin ?? { keepsData: false, seeds: [] };
}

export function recordOrigin(rdbPath: string, { keepsData, seeds }: RdbOrigin): void {
  if (!keepsData && seeds.length === 0) return;
  const record = { version: VERSION, id: rdbId(rdbPath), keepsData, seeds: [...new Set(seeds)] };
  replaceSmallFile(nodeDisk, originPath(rdbPath), Buffer.from(JSON.stringify(record)));
}

/** A digest of the file's size and both ends. */
export function rdbId(path: string): string {
  const fd = nodeDisk.open(path, 'read');
  try {
    const size = nodeDisk.size(fd);
    const hash = createHash('sha256').update(String(size));
    const bytes = Buffer.alloc(Math.min(size, END_BYTES));
    for (const position of [0, size - bytes.length]) {
      nodeDisk.read(fd, bytes, 0, bytes.length, position);
      hash.update(bytes);
    }
    return hash.digest('hex').slice(0, ID_LENGTH);
  } finally {
    nodeDisk.close(fd);
  }
}
