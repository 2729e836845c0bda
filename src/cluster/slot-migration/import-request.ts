/**
 * A slot migration started on the target (CLUSTER MIGRATION IMPORT). It asks the source to export,
 * and is replaced by a SlotImport when the source connects.
 */
import { bytesFromText } from '../../server/config/config-text.js';
import type { RespClient } from '../../server/network/resp-client.js';
import { loginOf } from '../dial-node.js';
import { Move } from './move.js';
import { slotsText } from './slots-text.js';

export class ImportRequest extends Move {
  readonly operation = 'IMPORT';
  private link: RespClient | undefined = undefined;

  start(): void {
    const { name, source, target } = this.plan;
    this.link = this.dial(source, {
      onClose: (error) =>
        this.end('failed', `No connection to the source: ${error?.message ?? 'closed'}`),
    });
    const request = ['CLUSTER', 'SYNCSLOTS', 'SEND', name, target.id, slotsText(this.slots)];
    for (const words of [...loginOf(this.parts), request]) {
      this.link?.send(words.map(bytesFromText), (reply) => {
        if (reply instanceof Error) this.end('failed', `The source has answered: ${reply.message}`);
      });
    }
  }

  tick(): void {
    this.canContinue();
  }

  release(): void {
    this.link?.close();
  }
}
