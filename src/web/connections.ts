/**
 * A web UI user's connections: one to this server and, in a cluster, one to each node that is needed.
 *
 * The other nodes are reached as a cluster client would reach them: on their client port, with the
 * user name and password of the login. Each node therefore applies its own ACLs, and it may run Redis.
 * Only nodes of this node's cluster view are dialed, whatever a redirection names.
 *
 * Another process may listen at a dead node's address. The password is therefore sent only while the
 * cluster bus confirms the address, and the user's commands only after `identify`.
 */
import type { Server } from '../app/server.js';
import { NodeFlag } from '../cluster/bus/packet.js';
import { dialTarget, prefersTls, watchAddress } from '../cluster/dial-node.js';
import { nodeFacts } from '../cluster/node-line.js';
import type { ClusterNode } from '../cluster/state/cluster-node.js';
import { keySlot } from '../keyspace/key-slot.js';
import { clearInterval, setInterval, setTimeout } from '../platform/timers.js';
import { redirectionOf } from '../resp/redirection.js';
import type { TypedReply } from '../resp/reply-tagger.js';
import type { Selector } from '../server/acl/selector.js';
import { ClientGate } from '../server/api/client.js';
import { WEB_LIBRARY } from '../server/api/emulation.js';
import type { Client } from '../server/clients/client.js';
import { type Argument, CommandError, Link, type Reply, replyOf } from '../server/network/link.js';
import { addressText } from '../text/host-port.js';
import type { NodeStatus } from './contract/status.js';
import type { KeyLocation } from './contract/values.js';
import { HttpError } from './http.js';

const CONNECT_TIMEOUT_MS = 5000;
/** A connection is closed if it stays silent for this long after the bus has had to reconnect. */
const SUSPECT_TIMEOUT_MS = 5000;
/** How often a connection checks whether its node has failed. */
const WATCH_MS = 250;
/** How long to wait for the bus, which reopens a closed link within a tick or two. */
const CONFIRM_TIMEOUT_MS = 500;
const UNCONFIRMED = 'CLOSED it does not answer on the cluster bus';
const MAX_ATTEMPTS = 16;
const TRYAGAIN_MS = 50;
const UNUSABLE = NodeFlag.Handshake | NodeFlag.NoAddress;

export type Credentials = readonly [user: string, password: string];

export interface Commands {
  /** @throws CommandError for an error reply, and HttpError if another node is unavailable */
  command(...args: Argument[]): Promise<Reply>;
}

/** A master, or in `nodes()` any node. Outside a cluster there is one, whose `id` and `address` are empty. */
export interface Master extends Commands {
  readonly id: string;
  readonly address: string;
  readonly isLocal: boolean;
  /** The slots that it owns, as a bitmap. */
  readonly slots: Uint8Array | undefined;
}

export type Member = Master & Pick<NodeStatus, 'isReplica' | 'masterId' | 'slotCount'>;

/** A connection to this server, and the server's end of it (undefined if it was refused). */
export interface LocalConnection {
  readonly link: Link;
  readonly client: Client | undefined;
}

/** The node that ran a command after all redirections, and whether it required ASKING. */
interface Route {
  node?: ClusterNode | undefined;
  isAsking?: boolean;
}

interface Remote {
  readonly link: Link;
  /** Resolves when the link is authenticated and has selected `db`. */
  ready: Promise<unknown>;
  db: string;
}

export class Connections {
  private db = '0';
  private readonly remotes = new Map<ClusterNode, Remote>();

  constructor(
    private readonly server: Server,
    private readonly local: LocalConnection,
    private readonly credentials: Credentials | undefined,
  ) {}

  /**
   * A visitor that this server rejects must not reach other nodes through it, or learn of them.
   * @throws CommandError with the reason, such as NOAUTH
   */
  async expectAccess(): Promise<void> {
    const { client, link } = this.local;
    if (!link.isOpen || client === undefined || (client.gate & ClientGate.NeedsAuth) !== 0)
      await link.command('PING');
  }

  /** Selects the database on all connections, including later ones. */
  async select(db: string): Promise<void> {
    if (db !== this.db) await this.local.link.command('SELECT', db);
    this.db = db;
  }

  /**
   * The masters, in the order of their IDs. One without slots may be importing its first keys, so it
   * is left out only if it has failed.
   */
  masters(): Master[] {
    const view = this.server.cluster?.state.view;
    const nodes = view?.all.filter(
      (node) => node.isVoter || (node.isMaster && node.isWorking && !node.is(UNUSABLE)),
    );
    if (nodes === undefined) return [this.master(undefined)];
    return nodes.sort((a, b) => (a.id < b.id ? -1 : 1)).map((node) => this.master(node));
  }

  /** All nodes, including replicas. */
  nodes(): Master[] {
    const nodes = this.server.cluster?.state.view.all.filter((node) => !node.is(UNUSABLE));
    return (nodes ?? [undefined]).map((node) => this.master(node));
  }

  /** Like `nodes()`, with each node's role, and including those that have lost their address. */
  members(): Member[] {
    const nodes = this.server.cluster?.state.view.all.filter(
      (node) => !node.is(NodeFlag.Handshake),
    );
    return (nodes ?? [undefined]).map((node) => ({
      ...this.master(node),
      isReplica: node?.isMaster === false,
      masterId: node?.master?.id,
      slotCount: node?.slotCount ?? 0,
    }));
  }

  /** Runs commands on the master that owns `key`, and follows redirections. */
  at(key: Uint8Array): Commands & Pick<Connections, 'request'> {
    const slot = keySlot(key, 0, key.length);
    const request = (args: readonly Argument[]) => this.follow(this.ownerOf(slot), args);
    return { request, command: async (...args) => replyOf(await request(args)) };
  }

  /** The slot of a key and the address of its master; undefined outside a cluster. */
  locate(key: Uint8Array): KeyLocation | undefined {
    const slot = keySlot(key, 0, key.length);
    const owner = this.ownerOf(slot);
    return owner && { slot, node: this.addressOf(owner) };
  }

  /** Sends WATCH to the node that serves `key`, and returns the connection for the transaction. */
  async watch(key: Uint8Array): Promise<{ link: Link; isAsking: boolean }> {
    const route: Route = {};
    replyOf(await this.follow(this.ownerOf(keySlot(key, 0, key.length)), ['WATCH', key], route));
    return { link: await this.link(route.node), isAsking: route.isAsking === true };
  }

  /** Runs any command on this server, or on the node to which this server redirects it. */
  request(args: readonly Argument[]): Promise<TypedReply> {
    return this.follow(undefined, args);
  }

  /**
   * The connection to a node, ready for commands.
   * @param node undefined for this server
   * @throws HttpError if the node cannot be reached or refuses the user
   */
  async link(node: ClusterNode | undefined): Promise<Link> {
    if (node === undefined || this.isMyself(node)) return this.local.link;
    if (!this.remotes.get(node)?.link.isOpen) await waitForBus(node);
    await this.expectAccess();
    let remote = this.remotes.get(node);
    if (!remote?.link.isOpen) remote = this.connect(node);
    const { db } = this;
    const opened = remote.link;
    if (remote.db !== db) remote.ready = remote.ready.then(() => opened.command('SELECT', db));
    remote.db = db;
    try {
      await remote.ready;
      return opened;
    } catch (error) {
      opened.close();
      throw nodeError(this.addressOf(node), error as CommandError);
    }
  }

  /** The user's ACL selectors on this server that allow a command in the selected database. */
  selectorsFor(command: string): Selector[] {
    const id = this.server.commands.byName(command)?.id ?? -1;
    return (this.local.client?.user.allSelectors ?? []).filter(
      ({ allCommands, allowed, databases }) =>
        (allCommands || allowed[id] === 1) && (databases?.includes(Number(this.db)) ?? true),
    );
  }

  /** The address of a node's client port, for messages. */
  addressOf(node: ClusterNode): string {
    // This node's own ports are in its configuration, not in its entry of the view.
    const facts = nodeFacts(this.server.cluster!.state.view, node);
    const { host, port } = dialTarget(this.server, facts, prefersTls(this.server, facts));
    return addressText(host, port);
  }

  close(): void {
    this.local.link.close();
    for (const { link } of this.remotes.values()) link.close();
  }

  private isMyself(node: ClusterNode): boolean {
    return node === this.server.cluster!.state.view.myself;
  }

  private ownerOf(slot: number): ClusterNode | undefined {
    return this.server.cluster?.state.view.slots.ownerOf(slot);
  }

  private master(node: ClusterNode | undefined): Master {
    return {
      id: node?.id ?? '',
      address: node === undefined ? '' : this.addressOf(node),
      isLocal: node === undefined || this.isMyself(node),
      slots: node?.slots,
      command: async (...args) => replyOf(await this.send(node, args, false)),
    };
  }

  private async follow(
    first: ClusterNode | undefined,
    args: readonly Argument[],
    route: Route = {},
  ): Promise<TypedReply> {
    let node = first;
    let isAsking = false;
    for (let attempt = 1; ; attempt++) {
      const reply = await this.send(node, args, isAsking);
      Object.assign(route, { node, isAsking });
      const isLast = attempt === MAX_ATTEMPTS || this.server.cluster === undefined;
      if (reply.type !== 'error' || isLast) return reply;
      const target = redirectionOf(reply);
      if (String(reply.bytes).startsWith('TRYAGAIN ')) {
        await new Promise((resolve) => setTimeout(resolve, TRYAGAIN_MS));
        node = first;
      } else {
        if (target === undefined) return reply;
        const isOwn = node === undefined || this.isMyself(node);
        const named = isOwn ? undefined : this.nodeAt(target.host, target.port);
        node = named ?? this.targetOf(target.slot, target.isAsk);
        if (node === undefined || (isOwn && this.isMyself(node))) return reply;
      }
      isAsking = target?.isAsk ?? false;
    }
  }

  /**
   * Where this server redirects a slot. Its redirections name plain ports, which a TLS cluster lacks,
   * because the connection to it is in-process.
   */
  private targetOf(slot: number, isAsk: boolean): ClusterNode | undefined {
    return isAsk ? this.server.cluster?.state.view.slots.migrating.get(slot) : this.ownerOf(slot);
  }

  /** The known node that another node's redirection names. Its host is missing or ours under some settings. */
  private nodeAt(host: string, port: number): ClusterNode | undefined {
    const { view } = this.server.cluster!.state;
    const withPort = view.all.filter((node) => {
      const { clientAddress: announced, ...own } = nodeFacts(view, node);
      return [own.port, own.tlsPort, announced.port, announced.tlsPort].includes(port);
    });
    const named = withPort.find(({ clientAddress: { ipv4, ipv6 }, hostname, ip }) =>
      [ip, hostname, ipv4, ipv6].includes(host || '?'),
    );
    return named ?? (withPort.length === 1 ? withPort[0] : undefined);
  }

  private async send(
    node: ClusterNode | undefined,
    args: readonly Argument[],
    isAsking: boolean,
  ): Promise<TypedReply> {
    const link = await this.link(node);
    if (isAsking) link.request(['ASKING']).catch(() => {});
    return link.request(args).catch((error) => {
      throw link === this.local.link ? error : nodeError(this.addressOf(node!), error);
    });
  }

  private connect(node: ClusterNode): Remote {
    const { credentials, server } = this;
    if (!node.isAddressConfirmed)
      throw nodeError(this.addressOf(node), new CommandError(UNCONFIRMED));
    const busLink = node.link;
    let isConnected = false;
    const { promise: dialed, resolve: onDialed } = Promise.withResolvers<void>();
    const stream = server.dial(dialTarget(server, node, prefersTls(server, node)), () => {
      isConnected = true;
      onDialed();
    });
    const link = new Link(stream);
    link.onClose = () => onDialed();
    const hasMoved = watchAddress(node);
    let heardWith = busLink;
    stream.on('data', () => {
      heardWith = node.link;
    });
    let waitedMs = 0;
    let suspectMs = 0;
    const watch = setInterval(() => {
      waitedMs += WATCH_MS;
      suspectMs = node.link === heardWith ? 0 : suspectMs + WATCH_MS;
      if (!node.isWorking) link.close('it is marked PFAIL or FAIL');
      else if (hasMoved()) link.close('it has changed its address');
      else if (suspectMs >= SUSPECT_TIMEOUT_MS) link.close('the connection has gone silent');
      else if (!isConnected && waitedMs >= CONNECT_TIMEOUT_MS) link.close('connecting timed out');
    }, WATCH_MS).unref();
    stream.once('close', () => clearInterval(watch));
    const ready = dialed.then(async () => {
      if (!node.isAddressConfirmed || node.link !== busLink) throw new CommandError(UNCONFIRMED);
      // Nothing else is sent until AUTH has succeeded, since it would run as the default user.
      if (credentials !== undefined) await link.command('AUTH', ...credentials);
      introduce(link);
      if (!(await this.identify(node, link)))
        throw new CommandError('CLOSED another server answers at its address');
    });
    const remote = { link, ready, db: '0' };
    this.remotes.set(node, remote);
    return remote;
  }

  /**
   * Whether `link` leads to `node`. For a user who may not ask for the ID, it must lead to a cluster
   * node, and the ID is the one that the bus has checked.
   */
  private async identify(node: ClusterNode, link: Link): Promise<boolean> {
    try {
      // A command that is known to be forbidden would only add to the node's ACL log.
      if (this.selectorsFor('cluster|myid').length > 0)
        return (await link.text('CLUSTER', 'MYID')) === node.id;
    } catch (error) {
      if ((error as CommandError).code !== 'NOPERM') throw error;
    }
    const fields = (await link.text('HELLO', '2')).split(',');
    return fields[fields.indexOf('mode') + 1] === 'cluster' && node.isAddressConfirmed;
  }
}

/** Marks a connection as the web UI's. Viewing a key must not update its LRU or LFU data. */
export function introduce(link: Link): void {
  link.command('CLIENT', 'SETINFO', 'LIB-NAME', WEB_LIBRARY).catch(() => {});
  link.command('CLIENT', 'NO-TOUCH', 'ON').catch(() => {});
}

async function waitForBus(node: ClusterNode): Promise<void> {
  for (let ms = 0; ms < CONFIRM_TIMEOUT_MS; ms += TRYAGAIN_MS) {
    if (node.isAddressConfirmed || !node.isWorking) return;
    await new Promise((resolve) => setTimeout(resolve, TRYAGAIN_MS));
  }
}

/** Never status 401, which would ask for a login that this server has already accepted. */
function nodeError(address: string, { code, message }: CommandError): HttpError {
  return code === 'CLOSED'
    ? new HttpError(503, `Node ${address} cannot be reached: ${message.slice(code.length + 1)}`)
    : new HttpError(502, `Node ${address} refuses the connection: ${message}`);
}
