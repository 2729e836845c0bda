/** AOF helpers for tests: serializes a keyspace as commands, and parses an AOF into commands. */

import { CommandFormat } from '../../src/formats/aof/command-format.js';
import { AofReader, type AofVerdict } from '../../src/formats/aof/reader.js';
import { ChunkWriter } from '../../src/formats/rdb/chunk-writer.js';
import type { Keyspace } from '../../src/keyspace/keyspace.js';

/** Serializes all keys as commands. @param stepBytes bytes per step for a large collection */
export function writeCommands(keyspace: Keyspace, stepBytes = 64 * 1024): Buffer {
  const out = new ChunkWriter();
  const format = new CommandFormat({ functions: [] });
  const encoder = format.entries(out);
  for (const db of keyspace.databases) {
    if (db.size > 0) format.database(out, db.index);
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (!db.dict.isUsed(e)) continue;
      encoder.begin(db, e);
      while (!encoder.step(stepBytes));
    }
  }
  return out.take();
}

/** Parses an AOF into its commands and a verdict on whether it is intact. */
export function readCommands(file: Uint8Array): { commands: Buffer[][]; verdict: AofVerdict } {
  const reader = new AofReader(
    (buf, off, len, position) => {
      const bytes = file.subarray(position, position + len);
      buf.set(bytes, off);
      return bytes.length;
    },
    0,
    file.length,
  );
  const commands: Buffer[][] = [];
  while (reader.next()) {
    const { args } = reader;
    commands.push(Array.from({ length: args.count }, (_, i) => Buffer.from(args.view(i))));
  }
  return { commands, verdict: reader.verdict! };
}
