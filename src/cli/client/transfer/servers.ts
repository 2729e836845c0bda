/** The connections of an export, import or deletion: to the given server, and to the other masters. */

import { type Address, parseNodes } from '../../../cluster/nodes-table.js';
import { keySlot } from '../../../keyspace/key-slot.js';
import { redirectionOf } from '../../../resp/redirection.js';
import type { TypedReply } from '../../../resp/reply-tagger.js';
import { type Argument, type Link, type Reply, replyOf } from '../../../server/network/link.js';
import { evictedKeys } from '../../../transfer/evictions.js';
import { type Peer, TransferError } from '../../../transfer/peer.js';
import type { Source } from '../../../transfer/sources.js';
import { addressOf, MAX_REDIRECTIONS, openConnection, reportOf } from '../connection.js';
import type { ToolContext } from '../tools/tool.js';
import { SilenceWatch } from './silence.js';

interface Node extends Peer {
  request(args: readonly Argument[]): Promise<TypedReply>;
}

export class Servers {
  private readonly silence: SilenceWatch;
  private readonly given: Node;
  private readonly links: Link[] = [];
  private readonly others = new Map<string, Promise<Node>>();
  /** Learned from MOVED. */
  private readonly owners = new Map<number, Node>();
  /** The count of each node before `at` first sent it a command. */
  private readonly evictedBefore = new Map<Node, Promise<number>>();
  private isClosed = false;

  constructor(
    private readonly context: ToolContext,
    say: (line: string) => void,
  ) {
    this.silence = new SilenceWatch(say);
    this.keep(context.link);
    this.given = this.nodeOf(addressOf(context.options), context.link);
  }

  async sources(): Promise<Source[]> {
    const { given } = this;
    // Unlike INFO and CLUSTER, HELLO needs no permission.
    if (!String(await given.command('HELLO', 2)).includes(',mode,cluster,'))
      return [{ ...given, address: '' }];
    const nodes = parseNodes(String(await given.command('CLUSTER', 'NODES')));
    const masters = nodes.filter(({ slots }) => slots.length > 0);
    if (masters.length === 0) throw new TransferError('No node of the cluster has slots.');
    return Promise.all(
      masters.map(async (node) => ({
        ...(node.flags.includes('myself') ? given : await this.connect(node)),
        address: `${node.host}:${node.port}`,
      })),
    );
  }

  nameOf(sources: readonly Source[]): string {
    const address = addressOf(this.context.options);
    return sources[0]?.address ? `the cluster at ${address}` : address;
  }

  at(key: Uint8Array): Peer {
    return { command: (...args) => this.follow(keySlot(key, 0, key.length), args) };
  }

  /** How many keys the nodes have evicted since `at` first used them. */
  async evictedKeys(): Promise<number> {
    let sum = 0;
    for (const [node, before] of this.evictedBefore)
      sum += Math.max((await evictedKeys(node)) - (await before), 0);
    return sum;
  }

  close(): void {
    this.isClosed = true;
    this.silence.close();
    for (const link of this.links) link.close();
  }

  private async follow(slot: number, args: readonly Argument[]): Promise<Reply> {
    let node = this.owners.get(slot) ?? this.given;
    let isAsk = false;
    for (let redirections = 0; ; redirections++) {
      // If the connection ends, the request below fails too.
      if (!this.evictedBefore.has(node))
        this.evictedBefore.set(
          node,
          evictedKeys(node).catch(() => 0),
        );
      if (isAsk) node.request(['ASKING']).catch(() => {});
      const reply = await node.request(args);
      const target = redirectionOf(reply);
      if (target === undefined || redirections === MAX_REDIRECTIONS) return replyOf(reply);
      node = await this.connect({ ...target, host: target.host || this.context.options.host });
      isAsk = target.isAsk;
      if (!isAsk) this.owners.set(slot, node);
    }
  }

  private connect({ host, port }: Address): Promise<Node> {
    const address = `${host}:${port}`;
    if (host === '') throw new TransferError('A master of the cluster has no address.');
    return this.others.getOrInsertComputed(address, () => this.open(address, { host, port }));
  }

  private async open(address: string, { host, port }: Address): Promise<Node> {
    const options = { ...this.context.options, host, port, path: '' };
    const opening = openConnection(options, (link) => this.keep(link));
    const { link } = await this.silence.watch(address, opening).catch((error) => {
      throw new TransferError(`Node ${address}: ${reportOf(error)}`);
    });
    return this.nodeOf(address, link);
  }

  private keep(link: Link): void {
    this.links.push(link);
    if (this.isClosed) link.close();
  }

  private nodeOf(address: string, link: Link): Node {
    const request = (args: readonly Argument[]) => this.silence.watch(address, link.request(args));
    return { request, command: async (...args) => replyOf(await request(args)) };
  }
}
