/**
 * The receiving end of the connections in peer-links.ts: the steps of CLUSTER PEER.
 *
 *     LOGIN from to token   authenticates the connection as that of the node `from`; replies with a version (codec.ts)
 *     VOUCH token to        replies 1 if this node has sent that LOGIN
 *     ORDER request         makes the next command a shard's part of a query, run as the request's user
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
import { VERSION } from './codec.js';
import type { Freeze } from './freezes.js';
import { type ReceivedRequest, readRequest, UNDECODABLE_REQUEST } from './messages.js';
import type { FanOutParts } from './parts.js';
import { UNKNOWN_NODE } from './peer-links.js';

const NOT_A_PEER = new ReplyError('NOPERM Only a node of this cluster may send CLUSTER PEER');
const NO_PASSWORD = new ReplyError(
  'NOAUTH masteruser and masterauth of the calling node are not valid here',
);
const OTHER_NODE = new ReplyError('ERR Another node has this address now');

interface Peer {
  readonly nodeId: string;
  /** For the next command. */
  request?: ReceivedRequest | undefined;
  freeze?: Freeze | undefined;
}

export class PeerSteps {
  private readonly peers = new WeakMap<ClientApi, Peer>();

  constructor(private readonly parts: FanOutParts) {}

  requestOf(client: ClientApi): ReceivedRequest | undefined {
    return this.peers.get(client)?.request;
  }

  run(call: Call): void {
    const { args, client, reply } = call;
    const is = (step: string, count: number) => args.is(2, step) && args.count === 3 + count;
    const peer = this.peers.get(client);
    if (peer !== undefined) peer.request = undefined;
    if (is('LOGIN', 3)) this.login(call);
    else if (is('VOUCH', 2))
      reply.int(Number(this.parts.links.vouches(args.text(3), args.text(4))));
    else if (peer === undefined) throw NOT_A_PEER;
    // After CLUSTER RESET or FORGET, the caller must log in again.
    else if (!this.parts.view.nodes.has(peer.nodeId)) client.close(true);
    else if (is('ORDER', 1)) this.acceptRequest(call, peer);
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
      if (problem === undefined) this.admit(client, node.id);
      answer((reply) => {
        if (problem === undefined) reply.int(VERSION);
        else reply.error(`NOPERM The calling node does not confirm this connection: ${problem}`);
      });
    });
  }

  private admit(client: ClientApi, nodeId: string): void {
    this.peers.set(client, { nodeId });
    if ((client.gate & ClientGate.NeedsAuth) !== 0) this.parts.acl.admitNode(client as Client);
  }

  private acceptRequest({ args, client, keyspace, reply }: Call, peer: Peer): void {
    const { acl } = this.parts;
    const refuse = (error: string): void => {
      reply.error(error);
      // The command that follows must not run.
      client.close(true);
    };
    const request = readRequest(args.view(3));
    const user = request && acl.user(request.user);
    const db = request && keyspace.databases[request.db];
    if (!request) refuse(UNDECODABLE_REQUEST.text);
    else if (!user?.isOn) refuse(`NOPERM User ${request.user} is missing or disabled`);
    else if (db === undefined) refuse('ERR DB index is out of range');
    else {
      acl.become(client as Client, user, true);
      client.db = db;
      client.resp = request.resp;
      peer.request = request;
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
