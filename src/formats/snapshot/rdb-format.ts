/** The RDB snapshot format, for dump.rdb and for AOF base files. */
import { ChunkWriter } from '../rdb/chunk-writer.js';
import { type EncoderSettings, EntryEncoder } from '../rdb/entry-encoder.js';
import { FileWriter } from '../rdb/file-writer.js';
import { RDB_HEADER_BYTES, RdbOpcode } from '../rdb/format.js';
import type { ModuleData } from '../rdb/module-data.js';
import type { SnapshotFormat } from './format.js';

export interface RdbFormatSettings extends EncoderSettings {
  /** AUX fields, as names and values. */
  readonly auxFields: readonly (readonly [string, string])[];
  /** The source code of all function libraries. */
  readonly functions: readonly Uint8Array[];
  /** Auxiliary data of modules. */
  readonly moduleData?: readonly ModuleData[];
}

export class RdbFormat implements SnapshotFormat {
  readonly headerBytes: number = RDB_HEADER_BYTES;
  readonly hasChecksum: boolean = true;
  private readonly encoders: EntryEncoder[] = [];

  constructor(private readonly settings: RdbFormatSettings) {}

  entries(out: ChunkWriter): EntryEncoder {
    const encoder = new EntryEncoder(out, this.settings);
    this.encoders.push(encoder);
    return encoder;
  }

  begin(out: ChunkWriter): void {
    const file = new FileWriter(out);
    for (const [name, value] of this.settings.auxFields) file.aux(name, value);
    this.writeModuleData(file, false);
    for (const code of this.settings.functions) file.functions(code);
  }

  database(
    out: ChunkWriter,
    index: number,
    keys: number,
    volatileKeys: number,
    isFirst: boolean,
  ): void {
    if (isFirst) new FileWriter(out).database(index, keys, volatileKeys);
    else {
      out.byte(RdbOpcode.SelectDb);
      out.count(index);
    }
  }

  end(out: ChunkWriter): void {
    const file = new FileWriter(out);
    this.writeModuleData(file, true);
    file.end();
  }

  private writeModuleData(file: FileWriter, isBehindKeys: boolean): void {
    for (const data of this.settings.moduleData ?? []) {
      if (data.isBehindKeys === isBehindKeys) file.moduleData(data);
    }
  }

  /** The header, with the lowest version that can read everything written. */
  header(): Uint8Array {
    let version = this.settings.version ?? 0;
    for (const encoder of this.encoders) version = Math.max(version, encoder.neededVersion);
    const out = new ChunkWriter(false);
    new FileWriter(out).header(version);
    return out.take();
  }
}
