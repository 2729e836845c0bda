/**
 * Writes the parts of an RDB file around the keys: header, AUX fields, functions, database
 * selectors and EOF.
 *
 *     const file = new FileWriter(out);
 *     file.header(version);
 *     for (each database with keys) { file.database(index, keys, volatileKeys); … }
 *     file.end();                    // followed by the 8-byte checksum of everything before
 *
 * The header's version is certain only after everything has been encoded. For a seekable file the
 * header is therefore written last, and `Crc64.append` combines the two checksums. For a replica's
 * socket the version is determined in advance (snapshot/streamed-rdb.ts).
 */
import type { ChunkWriter } from './chunk-writer.js';
import { RdbOpcode, rdbHeaderText } from './format.js';
import { MODULE_EXTRA_AUX, type ModuleData } from './module-data.js';

export class FileWriter {
  constructor(private readonly out: ChunkWriter) {}

  /** The first RDB_HEADER_BYTES bytes. */
  header(version: number): void {
    const text = Buffer.from(rdbHeaderText(version), 'latin1');
    this.out.bytes(text, 0, text.length);
  }

  /** Writes an AUX field. Readers ignore unknown ones. */
  aux(name: string, value: string): void {
    this.out.byte(RdbOpcode.Aux);
    this.out.text(name);
    this.out.text(value);
  }

  /** Writes a module's auxiliary data. */
  moduleData({ bytes, extras = [] }: ModuleData): void {
    for (const extra of extras) this.aux(MODULE_EXTRA_AUX, extra);
    this.out.bytes(bytes, 0, bytes.length);
  }

  /** Writes a function library. */
  functions(code: Uint8Array): void {
    this.out.byte(RdbOpcode.Function2);
    this.out.string(code, 0, code.length);
  }

  /** Starts a database. @param volatileKeys how many of its keys have a TTL */
  database(index: number, keys: number, volatileKeys: number): void {
    const { out } = this;
    out.byte(RdbOpcode.SelectDb);
    out.count(index);
    out.byte(RdbOpcode.ResizeDb);
    out.count(keys);
    out.count(volatileKeys);
  }

  end(): void {
    this.out.byte(RdbOpcode.Eof);
  }
}
