/**
 * Records propagated commands by encoding them as for the AOF or a replica, and parsing the bytes
 * back.
 */
import { CommandBuffer } from '../../src/formats/aof/command-buffer.js';
import type { Args } from '../../src/resp/args.js';
import { encodeRequest } from '../../src/resp/encode-request.js';
import { PropagateTo } from '../../src/server/api/propagation.js';
import type { PropagationSink } from '../../src/server/propagation/propagation.js';
import { readCommands } from './aof-file.js';

export class Recorder implements PropagationSink {
  private readonly stream = new CommandBuffer();

  constructor(readonly target: number = PropagateTo.Aof) {}

  command(db: number, args: Args): void {
    this.stream.append(db, args, 0);
  }

  multi(): void {
    this.stream.appendRequest(encodeRequest('MULTI'), 0);
  }

  exec(): void {
    this.stream.appendRequest(encodeRequest('EXEC'), 0);
  }

  /** The commands recorded since the last call. */
  takenCommands(): Buffer[][] {
    const { bytes, length } = this.stream;
    const { commands } = readCommands(Buffer.from(bytes.subarray(0, length)));
    this.stream.drop(length);
    return commands;
  }

  /** Like `takenCommands`, with each command as a string. */
  taken(): string[] {
    return this.takenCommands().map((words) => words.map((w) => w.toString('latin1')).join(' '));
  }
}
