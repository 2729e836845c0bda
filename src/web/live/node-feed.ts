/**
 * A live stream's connection to one node. Each `update` connects if needed and sends the subscriptions
 * that the node lacks, so a stream recovers from a restart, a failover or a slot migration.
 */
import type { TypedReply } from '../../resp/reply-tagger.js';
import { type Argument, CommandError, type Link } from '../../server/network/link.js';
import type { Connections } from '../connections.js';
import type { Node, Source, Subscription } from './source.js';

/** These errors are not retried, because each attempt would add to the node's ACL log. */
const ACL_ERROR = /\b(NOPERM|NOAUTH|WRONGPASS)\b/;

export class NodeFeed {
  /** The reason that some or all of the node's events are missing. */
  error: Error | undefined = undefined;
  /** Called when the node has confirmed or refused everything that was sent. */
  onAnswered: () => void = () => {};
  private link: Link | undefined = undefined;
  private isOpening = false;
  private isClosed = false;
  /** The subscriptions that are confirmed or pending. */
  private readonly sent = new Set<string>();
  private pending: Subscription[] = [];

  constructor(
    private readonly node: Node,
    private readonly connections: Connections,
    private readonly source: Source,
  ) {}

  get isBusy(): boolean {
    return this.isOpening || this.pending.length > 0;
  }

  /** The error, with the node's address. */
  get problem(): string | undefined {
    const { error, node } = this;
    if (!(error instanceof CommandError) || node === undefined) return error?.message;
    return `Node ${this.connections.addressOf(node)}: ${error.message.replace(/^CLOSED /, '')}`;
  }

  async update(subscriptions: readonly Subscription[]): Promise<void> {
    if (this.isBusy || ACL_ERROR.test(this.error?.message ?? '')) return;
    if (!this.link?.isOpen) {
      if (this.error !== undefined && this.node?.isWorking === false) return;
      if (!(await this.open())) return this.onAnswered();
    }
    this.error = undefined;
    this.pending = subscriptions.filter((one) => !this.sent.has(idOf(one)));
    for (const subscription of [...this.pending]) {
      this.sent.add(idOf(subscription));
      this.link!.send(subscription as readonly Argument[]);
    }
  }

  close(): void {
    this.isClosed = true;
    this.link?.close();
  }

  private async open(): Promise<boolean> {
    this.isOpening = true;
    this.sent.clear();
    try {
      const link = await this.connections.link(this.node);
      this.link = link;
      if (this.isClosed) link.close();
      const isEvent = await this.source.open(this.node, link);
      link.onMessage = (reply) => isEvent(reply) || this.replied(reply);
      link.onClose = (error) => {
        this.error = error;
        this.pending = [];
        this.onAnswered();
      };
      return link.isOpen;
    } catch (error) {
      this.error = error as Error;
      return false;
    } finally {
      this.isOpening = false;
    }
  }

  private replied(reply: TypedReply): void {
    const [kind, name] = 'items' in reply ? reply.items.map(bytesOf) : [];
    if (String(kind) === 'sunsubscribe') {
      // The node has lost the shard channel's slot.
      this.sent.delete(idOf(['SSUBSCRIBE', name!]));
      return;
    }
    const subscription = this.pending.shift();
    if (subscription === undefined) return;
    if (reply.type === 'error') {
      this.error = new CommandError(String(reply.bytes));
      this.sent.delete(idOf(subscription));
    }
    if (this.pending.length === 0) this.onAnswered();
  }
}

export function bytesOf(reply: TypedReply): Buffer | undefined {
  return 'bytes' in reply ? reply.bytes : undefined;
}

function idOf([command, name]: Subscription): string {
  return `${command} ${name?.toString('latin1')}`;
}
