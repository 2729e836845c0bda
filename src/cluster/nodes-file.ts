/**
 * The nodes.conf format: the cluster state that survives a restart. It has one line per node
 * (node-line.ts) and one for the epochs. The file is interchangeable with those of Redis 3 to 7.4
 * and Valkey. Redis: `clusterLoadConfig`, `clusterSaveConfig`.
 *
 *     <id> 10.0.0.1:6379@16379,host.example,tls-port=0,shard-id=<id> myself,master - 0 0 3 connected 0-5460
 *     vars lastImport 1,<id>,3,<history>,52110
 *     vars currentEpoch 6 lastVoteEpoch 4
 *
 * `lastImport` is respd's own variable, which other servers ignore. It has a version, a master's
 * ID, and the epoch, history and offset of that master's last import (state/last-import.ts).
 *
 * Parsing is all or nothing: a node that started with part of its state could vote twice, or claim
 * another node's slots.
 */

import { SLOT_COUNT } from '../keyspace/key-slot.js';
import { BUS_PORT_OFFSET } from '../server/api/cluster/cluster.js';
import type { SlotRange } from '../server/api/cluster/slot-moves.js';
import { ownString } from '../text/own-string.js';
import {
  type ClientAddress,
  HISTORY_DIGITS,
  ID_LENGTH,
  type LastImport,
  NodeFlag,
  printableName,
} from './bus/packet.js';
import { FLAG_NAMES, nodeFacts, nodeLine } from './node-line.js';
import { ClusterNode } from './state/cluster-node.js';
import { noteImport } from './state/last-import.js';
import { Roles } from './state/roles.js';
import type { ClusterView } from './state/view.js';

/** Number of fields before the slots. */
const FIELDS = 8;
/** Leaves headroom for increments within the safe integer range. */
const MAX_EPOCH = 2 ** 52;
const MAX_PORT = 65535;
const FLAGS = new Map([...FLAG_NAMES, ['noflags', 0] as const]);
const ID = new RegExp(`^[a-z0-9]{${ID_LENGTH}}$`);
const SLOTS = /^(\d+)(?:-(\d+))?$/;
const OPEN_SLOT = /^\[(\d+)-([<>])-([a-z0-9]+)\]$/;
const IMPORT_VERSION = '1';
const HISTORY = new RegExp(`^[0-9a-f]{${HISTORY_DIGITS}}$`);

/** A malformed nodes.conf. The message names the line. */
export class NodesFileError extends Error {}

// ---- writing

export function writeNodes(view: ClusterView): string {
  let text = '';
  for (const node of view.nodes.values()) {
    if (node.is(NodeFlag.Handshake)) continue;
    // Save only claimed slots. After a restart, disclaimed ones would count as claimed again, under
    // the newest epoch.
    text += `${nodeLine(view, node, addressField(view, node), view.slots.claimedRangesOf(node))}\n`;
  }
  for (const { id, lastImport } of view.nodes.values()) {
    const { epoch, history, offset } = lastImport;
    if (epoch > 0) text += `vars lastImport ${[IMPORT_VERSION, id, epoch, history, offset]}\n`;
  }
  return `${text}vars currentEpoch ${view.currentEpoch} lastVoteEpoch ${view.lastVoteEpoch}\n`;
}

function addressField(view: ClusterView, node: ClusterNode): string {
  const { busPort, clientAddress, hostname, ip, nodeName, port, tlsPort } = nodeFacts(view, node);
  const name = nodeName === '' ? '' : `,nodename=${printableName(nodeName)}`;
  return `${ip}:${port}@${busPort},${hostname},tls-port=${tlsPort}${name}${clientFields(clientAddress)},shard-id=${node.shardId}`;
}

/** Valkey's fields for the client address. Each is written only if it is set. */
function clientFields({ ipv4, ipv6, port, tlsPort }: ClientAddress): string {
  const field = (name: string, value: string | number) => (value ? `,client-${name}=${value}` : '');
  return (
    field('ipv4', ipv4) + field('ipv6', ipv6) + field('tcp-port', port) + field('tls-port', tlsPort)
  );
}

// ---- reading

interface NodeRecord {
  readonly id: string;
  readonly flags: number;
  readonly address: Address;
  /** The master's node ID, or empty. */
  readonly master: string;
  readonly epoch: number;
  readonly slots: readonly SlotRange[];
  readonly open: readonly { slot: number; isMigrating: boolean; id: string }[];
}

interface Address {
  readonly ip: string;
  readonly port: number;
  readonly tlsPort: number;
  readonly busPort: number;
  readonly hostname: string;
  readonly nodeName: string;
  readonly clientAddress: ClientAddress;
  /** Empty in files from Redis before 7.2. */
  readonly shardId: string;
}

/**
 * @param view a view that knows no other nodes yet
 * @throws NodesFileError, leaving `view` unchanged
 */
export function readNodes(text: string, view: ClusterView): void {
  const records = new Map<string, NodeRecord>();
  const epochs = { currentEpoch: 0, lastVoteEpoch: 0 };
  const imports = new Map<string, LastImport>();
  text.split('\n').forEach((line, i) => {
    const words = line
      .split(/[ \t\r]+/)
      .filter((word) => word !== '')
      .map(ownString);
    if (words.length === 0) return;
    try {
      if (words[0] === 'vars' && words[1] === 'lastImport') readImport(words[2] ?? '', imports);
      else if (words[0] === 'vars') readEpochs(words, epochs);
      else {
        const record = readNode(words, view.settings.usesTls);
        if (records.has(record.id)) throw new NodesFileError(`duplicate node ${record.id}`);
        records.set(record.id, record);
      }
    } catch (error) {
      if (!(error instanceof NodesFileError)) throw error;
      throw new NodesFileError(`line ${i + 1}: ${error.message}`);
    }
  });
  const mine = [...records.values()].filter(({ flags }) => (flags & NodeFlag.Myself) !== 0);
  if (mine.length !== 1) {
    throw new NodesFileError(`${mine.length === 0 ? 'no' : 'more than one'} node is 'myself'`);
  }
  apply([...records.values()], view);
  for (const [id, lastImport] of imports) {
    const node = view.nodes.get(id);
    if (node !== undefined) noteImport(view, node, lastImport, 'own');
  }
  const greatest = Math.max(...Array.from(view.nodes.values(), ({ configEpoch }) => configEpoch));
  view.currentEpoch = Math.max(epochs.currentEpoch, epochs.lastVoteEpoch, greatest);
  view.lastVoteEpoch = epochs.lastVoteEpoch;
}

/** Parses `vars currentEpoch 6 lastVoteEpoch 4`. Unknown variables are ignored. */
function readEpochs(words: readonly string[], epochs: Record<string, number>): void {
  for (let i = 1; i < words.length; i += 2) {
    const name = words[i]!;
    if (Object.hasOwn(epochs, name)) epochs[name] = epochNumber(words[i + 1], name);
  }
}

/** A later version is ignored, like an unknown variable. */
function readImport(text: string, imports: Map<string, LastImport>): void {
  const [version, id = '', epoch, history = '', offset] = text.split(',');
  if (version !== IMPORT_VERSION) return;
  if (!HISTORY.test(history)) throw new NodesFileError(`invalid lastImport '${text}'`);
  imports.set(nodeId(id), {
    epoch: epochNumber(epoch, 'epoch'),
    history,
    offset: number(offset, 'offset'),
  });
}

function readNode(words: readonly string[], usesTls: boolean): NodeRecord {
  if (words.length < FIELDS) throw new NodesFileError(`it has fewer than ${FIELDS} fields`);
  const [id, address, flagNames, master, , , epoch] = words as string[];
  const flags = flagNames!.split(',').map((name) => {
    const flag = FLAGS.get(name);
    if (flag === undefined) throw new NodesFileError(`unknown flag '${name}'`);
    return flag;
  });
  const slots: SlotRange[] = [];
  const open: NodeRecord['open'][number][] = [];
  for (const word of words.slice(FIELDS)) {
    const range = SLOTS.exec(word);
    if (range !== null) {
      const from = slotNumber(range[1]!);
      slots.push({ from, to: range[2] === undefined ? from : slotNumber(range[2]) });
      continue;
    }
    const [, slot, direction, other] = OPEN_SLOT.exec(word) ?? [];
    if (slot === undefined) throw new NodesFileError(`invalid slot '${word}'`);
    open.push({ slot: slotNumber(slot), isMigrating: direction === '>', id: nodeId(other!) });
  }
  return {
    id: nodeId(id!),
    flags: possibleFlags(flags.reduce((all, flag) => all | flag, 0)),
    address: readAddress(address!, usesTls),
    master: master === '-' ? '' : nodeId(master!),
    epoch: epochNumber(epoch, 'epoch'),
    slots,
    open,
  };
}

/** Normalizes flags: a node has exactly one role, and `myself` has no failure flags. */
function possibleFlags(flags: number): number {
  const role = flags & NodeFlag.Replica || NodeFlag.Master;
  const kept =
    (flags & NodeFlag.Myself) === 0 ? ~NodeFlag.Master : NodeFlag.Myself | NodeFlag.NoFailover;
  return role | (flags & kept);
}

/** Parses `ip:port[@busport][,hostname][,name=value …]`. Unknown names are ignored. */
function readAddress(text: string, usesTls: boolean): Address {
  const [place, hostname = '', ...pairs] = text.split(',');
  const values = new Map(pairs.map((pair) => pair.split('=', 2) as [string, string | undefined]));
  const colon = place!.lastIndexOf(':');
  if (colon === -1) throw new NodesFileError(`invalid address '${place}'`);
  const [main, bus] = place!.slice(colon + 1).split('@');
  const port = portNumber(main);
  // Old files have a single port. It is the TLS port if the bus uses TLS.
  const isOld = !values.has('tcp-port') && !values.has('tls-port');
  const ofKind = (name: string, isMain: boolean) =>
    values.has(name) ? portNumber(values.get(name)) : isMain ? port : 0;
  return {
    ip: place!.slice(0, colon),
    port: ofKind('tcp-port', !isOld || !usesTls),
    tlsPort: ofKind('tls-port', !isOld || usesTls),
    busPort: portNumber(bus ?? String(port + BUS_PORT_OFFSET)),
    hostname,
    nodeName: values.get('nodename') ?? '',
    clientAddress: {
      ipv4: values.get('client-ipv4') ?? '',
      ipv6: values.get('client-ipv6') ?? '',
      port: ofKind('client-tcp-port', false),
      tlsPort: ofKind('client-tls-port', false),
    },
    shardId: values.has('shard-id') ? nodeId(values.get('shard-id')!) : '',
  };
}

function number(text: string | undefined, what: string): number {
  const value = /^\d+$/.test(text ?? '') ? Number(text) : Number.NaN;
  if (!Number.isSafeInteger(value)) throw new NodesFileError(`${what} '${text}' is not a number`);
  return value;
}

function epochNumber(text: string | undefined, what: string): number {
  const epoch = number(text, what);
  if (epoch > MAX_EPOCH) throw new NodesFileError(`${what} ${epoch} is out of range`);
  return epoch;
}

function portNumber(text: string | undefined): number {
  const port = number(text, 'port');
  if (port > MAX_PORT) throw new NodesFileError(`port ${port} is out of range`);
  return port;
}

function slotNumber(text: string): number {
  const slot = number(text, 'slot');
  if (slot >= SLOT_COUNT) throw new NodesFileError(`slot ${slot} is out of range`);
  return slot;
}

function nodeId(text: string): string {
  if (!ID.test(text)) throw new NodesFileError(`invalid node ID '${text}'`);
  return text;
}

// ---- applying the parsed records

function apply(records: readonly NodeRecord[], view: ClusterView): void {
  for (const record of records) {
    // A node that was still in handshake must be met again.
    if ((record.flags & NodeFlag.Handshake) === 0) addNode(record, view);
  }
  for (const { id, slots } of records) {
    const node = view.nodes.get(id);
    if (node?.isMaster) giveSlots(node, slots, view);
  }
  const roles = new Roles(view);
  for (const { flags, id, master, open } of records) {
    const node = view.nodes.get(id);
    if (node === undefined) continue;
    // A replica gets its master's shard ID, since some Redis versions write a different one.
    const leader = view.nodes.get(master);
    if ((flags & NodeFlag.Replica) !== 0 && leader !== node) roles.setReplica(node, leader);
    if (node !== view.myself || !node.isMaster) continue;
    for (const { id: other, isMigrating, slot } of open) {
      const partner = view.nodes.get(other);
      const { importing, migrating } = view.slots;
      if (partner !== undefined) (isMigrating ? migrating : importing).set(slot, partner);
    }
  }
}

function addNode({ address, epoch, flags, id }: NodeRecord, view: ClusterView): void {
  const { nowMs } = view;
  const isMyself = (flags & NodeFlag.Myself) !== 0;
  if (isMyself) view.rename(view.myself, id);
  const node = isMyself ? view.myself : new ClusterNode(id, flags, nowMs);
  const { busPort, clientAddress, hostname, ip, nodeName, port, shardId, tlsPort } = address;
  Object.assign(node, { busPort, clientAddress, flags, hostname, ip, nodeName, port, tlsPort });
  node.shardId = shardId || id;
  if (!isMyself && ip === '') node.flags |= NodeFlag.NoAddress;
  // A replica's line holds its master's config epoch.
  node.configEpoch = (flags & NodeFlag.Replica) === 0 ? epoch : 0;
  node.failedMs = (flags & NodeFlag.Fail) === 0 ? 0 : nowMs;
  node.failedWithSlots = node.isMaster;
  view.add(node);
}

function giveSlots(node: ClusterNode, slots: NodeRecord['slots'], view: ClusterView): void {
  const free = view.slots.holdings(slots).filter(({ owner }) => owner === undefined);
  view.give(free, node);
}
