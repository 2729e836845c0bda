/**
 * The receiving end of the connections in peer-links.ts: the steps of CLUSTER PEER.
 *
 *     LOGIN from to token   authenticates the connection as that of the node `from`
 *     VOUCH token to        replies 1 if this node has sent that LOGIN
 *     ORDER order           makes the next command a shard's part of a query, run as the order's user
 *     FREEZE ms             replies once no key can migrate (freezes.ts)
 *     THAW                  ends that; replies 0 if it had timed out
 *     DEFINITIONS summary   compares definitions (../definitions/exchanges.ts)
 *     LOCK, UNLOCK          orders their changes (../definitions/change-lock.ts)
 */
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import { type ClientApi, ClientGate } from '../../server/api/client.js';
import type { Client } from '../../server/clients/client.js';
import type { Freeze } from './freezes.js';
import { decode, type Order, UNDECODABLE_REQUEST } from './messages.js';
import type { FanOutParts } from './parts.js';
import { UNKNOWN_NODE } from './peer-links.js';

const NOT_A_PEER = new ReplyError('NOPERM Only a node of this cluster may send CLUSTER PEER');
const NO_PASSWORD = new ReplyError(
  'NOAUTH masteruser and masterauth of the calling node are not valid here',
);
const OTHER_NODE = new ReplyError('ERR Another node has this address now');

interface Peer {
  /** For the next command. */
  order?: Order | undefined;
  freeze?: Freeze | undefined;
}

export class PeerSteps {
  private readonly peers = new WeakMap<ClientApi, Peer>();

  constructor(private readonly parts: FanOutParts) {}

  orderOf(client: ClientApi): Order | undefined {
    return this.peers.get(client)?.order;
  }

  run(call: Call): void {
    const { args, client, reply } = call;
    const is = (step: string, count: number) => args.is(2, step) && args.count === 3 + count;
    const peer = this.peers.get(client);
    if (peer !== undefined) peer.order = undefined;
    if (is('LOGIN', 3)) this.login(call);
    else if (is('VOUCH', 2))
      reply.int(Number(this.parts.links.vouches(args.text(3), args.text(4))));
    else if (peer === undefined) throw NOT_A_PEER;
    else if (is('ORDER', 1)) this.takeOrder(call, peer);
    else if (is('FREEZE', 1)) this.freeze(call, peer);
    else if (is('THAW', 0)) reply.int(Number(this.parts.freezes.delete(peer.freeze!)));
    else call.server.cluster!.definitions.peerStep();
  }

  private login({ args, canBlock, client }: Call): void {
    const { config, links, view } = this.parts;
    if (!canBlock) throw NOT_A_PEER;
    // Where the nodes have a password, it is needed as well, so that joining the bus gives no access to data.
    if (config.values.masterauth && (client.gate & ClientGate.NeedsAuth) !== 0) throw NO_PASSWORD;
    if (args.text(4) !== view.myself.id) throw OTHER_NODE;
    const node = view.nodes.get(args.text(3));
    if (node === undefined || node === view.myself) throw new ReplyError(UNKNOWN_NODE);
    let cancel = () => {};
    const answer = this.replyLater(client, () => cancel());
    cancel = links.verify(node, args.text(5), (problem) => {
      if (problem === undefined) this.admit(client);
      answer((reply) => {
        if (problem === undefined) reply.ok();
        else reply.error(`NOPERM The calling node does not confirm this connection: ${problem}`);
      });
    });
  }

  private admit(client: ClientApi): void {
    this.peers.set(client, {});
    if ((client.gate & ClientGate.NeedsAuth) !== 0) this.parts.acl.admitNode(client as Client);
  }

  private takeOrder({ args, client, keyspace, reply }: Call, peer: Peer): void {
    const { acl } = this.parts;
    const refuse = (error: string): void => {
      reply.error(error);
      // The command that follows must not run.
      client.close(true);
    };
    const order = decode(args.view(3)) as Order | undefined;
    const user = typeof order?.user === 'string' ? acl.user(order.user) : undefined;
    const db = order && keyspace.databases[order.db];
    if (!order) refuse(UNDECODABLE_REQUEST.text);
    else if (!user?.isOn) refuse(`NOPERM User ${order.user} is missing or disabled`);
    else if (db === undefined) refuse('ERR DB index is out of range');
    else {
      acl.become(client as Client, user, true);
      client.db = db;
      client.resp = order.resp;
      peer.order = order;
      reply.ok();
    }
  }

  private freeze({ args, client }: Call, peer: Peer): void {
    const { clock, freezes } = this.parts;
    const untilMs = clock.monotonicNow() + args.int(3);
    const answer = this.replyLater(client, () => freezes.delete(freeze));
    const freeze = {
      untilMs,
      onGranted: () => answer((reply) => reply.ok()),
      isAbandoned: () => (client as Client).closed,
    };
    peer.freeze = freeze;
    freezes.add(freeze);
  }

  /** Blocks a client. The returned function replies, and may be called before the handler has returned. */
  private replyLater(
    client: ClientApi,
    onClose: () => void,
  ): (write: (reply: ReplyWriter) => void) => void {
    const reason = { kind: 'async', onClose } as const;
    client.block(reason);
    return (write) =>
      this.parts.clock.defer(() => {
        if (client.blockedBy === reason) client.unblock(write);
      });
  }
}
