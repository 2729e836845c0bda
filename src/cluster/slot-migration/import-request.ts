/**
 * A slot migration started on the target (CLUSTER MIGRATION IMPORT). It asks the source to export,
 * and is replaced by a SlotImport when the source connects.
 */
import { bytesFromText } from '../../server/config/config-text.js';
import type { RespClient } from '../../server/network/resp-client.js';
import { Move } from './move.js';
import { slotsText } from './slots-text.js';

export class ImportRequest extends Move {
  readonly operation = 'IMPORT';
  private link: RespClient | undefined = undefined;

  start(): void {
    const onClose = (error: Error | undefined) =>
      this.end('failed', `No connection to the source: ${error?.message ?? 'closed'}`);
    this.link = this.dial('source', { onClose }, () => this.request());
  }

  private request(): void {
    const { name, target } = this.plan;
    const words = ['CLUSTER', 'SYNCSLOTS', 'SEND', name, target.id, slotsText(this.slots)];
    this.link!.send(words.map(bytesFromText), (reply) => {
      if (reply instanceof Error) this.end('failed', `The source replied: ${reply.message}`);
    });
  }

  tick(): void {
    this.check?.resume();
    this.canContinue();
  }

  release(): void {
    this.link?.close();
  }
}
