/**
 * Verifies that a migration's connection leads to the intended node, since another process may listen at a
 * dead node's address.
 *
 *     connected ──> AUTH, once the bus confirms the address ──> CLUSTER MYID ──> verified
 *
 * For a user who may not run CLUSTER MYID, the confirmation by the bus is enough.
 */
import { bytesFromText } from '../../server/config/config-text.js';
import type { Reply, RespClient } from '../../server/network/resp-client.js';
import type { ClusterNode } from '../state/cluster-node.js';

export interface NodeCheckParts {
  readonly link: RespClient;
  readonly node: ClusterNode;
  /** The node's role in the migration, for messages. */
  readonly role: 'source' | 'target';
  readonly login: readonly string[][];
  onVerified(): void;
  /** Must close the link. */
  onFailed(message: string): void;
}

export class NodeCheck {
  /** The step that waits for the bus to confirm the address. */
  private next: (() => void) | undefined = undefined;

  constructor(private readonly parts: NodeCheckParts) {
    if (parts.login.length > 0) this.next = () => this.askId();
    else this.askId();
  }

  /** Must be called when the link has connected, and on each tick. */
  resume(): void {
    const { next } = this;
    const { link, node, onFailed, role } = this.parts;
    if (next === undefined || link.state !== 'open') return;
    if (node.isAddressConfirmed) {
      this.next = undefined;
      next();
    } else if (!node.isWorking) onFailed(`The ${role} does not answer on the cluster bus`);
  }

  private askId(): void {
    const { link, login } = this.parts;
    for (const words of login) {
      link.send(words.map(bytesFromText), (reply) => {
        if (reply instanceof Error) this.refused(reply);
      });
    }
    link.send(['CLUSTER', 'MYID'], (reply) => this.identified(reply));
  }

  private identified(reply: Reply): void {
    const { node, onFailed, onVerified, role } = this.parts;
    if (!(reply instanceof Error)) {
      if (Buffer.isBuffer(reply) && reply.toString() === node.id) onVerified();
      else onFailed(`Another node answers at the address of the ${role}`);
    } else if (reply.message.startsWith('NOPERM')) {
      this.next = onVerified;
      this.resume();
    } else this.refused(reply);
  }

  private refused({ message }: Error): void {
    this.parts.onFailed(`The ${this.parts.role} replied: ${message}`);
  }
}
