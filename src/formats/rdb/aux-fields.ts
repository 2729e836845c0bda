/** Reads the AUX fields at the start of an RDB file, without loading it. */

import type { Disk } from '../disk.js';
import { openFile } from '../open-file.js';
import { RDB_HEADER_BYTES, RdbOpcode } from './format.js';
import { RdbInput, StringSlot } from './input.js';

/** More than the header and AUX fields of respd's files. */
const HEAD_BYTES = 1024;

/** Names and values are latin1. A missing or damaged file has none. */
export function readAuxFields(disk: Disk, path: string): Map<string, string> {
  const fields = new Map<string, string>();
  const head = Buffer.alloc(HEAD_BYTES);
  const slot = new StringSlot();
  try {
    using file = openFile(disk, path, 'read');
    const input = RdbInput.of(head, 0, disk.read(file.fd, head, 0, HEAD_BYTES, RDB_HEADER_BYTES));
    const text = (): string => {
      input.string(slot);
      return Buffer.from(slot.view()).toString('latin1');
    };
    while (input.byte() === RdbOpcode.Aux) fields.set(text(), text());
    return fields;
  } catch {
    return new Map();
  }
}
