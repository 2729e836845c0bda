/** The connections of an export or import: to the given server, and to the other masters. */

import { type Address, parseNodes } from '../../../cluster/nodes-table.js';
import { keySlot } from '../../../keyspace/key-slot.js';
import { redirectionOf } from '../../../resp/redirection.js';
import { type Argument, type Link, type Reply, replyOf } from '../../../server/network/link.js';
import type { Source } from '../../../transfer/export-keys.js';
import { type Peer, TransferError } from '../../../transfer/peer.js';
import { MAX_REDIRECTIONS, openConnection, reportOf } from '../connection.js';
import type { ToolContext } from '../tools/tool.js';

export class Servers {
  private readonly others = new Map<string, Promise<Link>>();
  /** Learned from MOVED. */
  private readonly owners = new Map<number, Link>();

  constructor(private readonly context: ToolContext) {}

  async sources(): Promise<Source[]> {
    const { link } = this.context;
    // Unlike INFO and CLUSTER, HELLO needs no permission.
    if (!(await link.text('HELLO', 2)).includes(',mode,cluster,')) return [sourceOf('', link)];
    const nodes = parseNodes(await link.text('CLUSTER', 'NODES'));
    const masters = nodes.filter(({ slots }) => slots.length > 0);
    if (masters.length === 0) throw new TransferError('No node of the cluster has slots.');
    return Promise.all(
      masters.map(async (node) => {
        const own = node.flags.includes('myself') ? link : await this.connect(node);
        return sourceOf(`${node.host}:${node.port}`, own);
      }),
    );
  }

  at(key: Uint8Array): Peer {
    return { command: (...args) => this.follow(keySlot(key, 0, key.length), args) };
  }

  close(): void {
    this.context.link.close();
    for (const link of this.others.values()) link.then((open) => open.close()).catch(() => {});
  }

  private async follow(slot: number, args: readonly Argument[]): Promise<Reply> {
    let link = this.owners.get(slot) ?? this.context.link;
    for (let redirections = 0; ; redirections++) {
      const reply = await link.request(args);
      const target = redirectionOf(reply);
      if (target === undefined || redirections === MAX_REDIRECTIONS) return replyOf(reply);
      link = await this.connect({ ...target, host: target.host || this.context.options.host });
      if (target.isAsk) link.request(['ASKING']).catch(() => {});
      else this.owners.set(slot, link);
    }
  }

  private connect({ host, port }: Address): Promise<Link> {
    const address = `${host}:${port}`;
    if (host === '') throw new TransferError('A master of the cluster has no address.');
    const opening =
      this.others.get(address) ??
      openConnection({ ...this.context.options, host, port, path: '' }).then(
        ({ link }) => link,
        (error) => Promise.reject(new TransferError(`Node ${address}: ${reportOf(error)}`)),
      );
    this.others.set(address, opening);
    return opening;
  }
}

function sourceOf(address: string, link: Link): Source {
  return { address, command: (...args) => link.command(...args) };
}
