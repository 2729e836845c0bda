/**
 * Encodes and decodes cluster bus packets (`clusterMsg` in Redis's cluster.h). All integers are
 * big-endian.
 *
 *     header (2256 bytes) │ PING, PONG, MEET: gossip entries (104 bytes each), then extensions
 *                         │ other types: see `bodyOf`
 *
 * Received packets are untrusted. The decoder rejects a packet with inconsistent lengths, malformed
 * node IDs or out-of-range numbers.
 */
import { isIP, isIPv4, isIPv6 } from 'node:net';
import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import {
  type ClientAddress,
  type Extensions,
  type GossipEntry,
  type Header,
  HISTORY_DIGITS,
  ID_LENGTH,
  type LastImport,
  MessageFlag,
  NO_CLIENT_ADDRESS,
  type OpenSlots,
  PACKET_TYPES,
  type Packet,
  type PacketType,
  type PingPacket,
  printableName,
} from './packet.js';

const SIGNATURE = 0x52436d62; // RCmb
const RESPD_MARK = 0x72737064; // rspd
const VERSION = 1;
/** Earlier releases leave zeros in the field `lastImport`. */
const IMPORT_VERSION = 1;
const SLOT_BYTES = SLOT_COUNT / 8;
const IP_LENGTH = 46;
/** Byte offsets of the header fields. */
const At = {
  length: 4,
  version: 8,
  port: 10,
  type: 12,
  gossipCount: 14,
  currentEpoch: 16,
  configEpoch: 24,
  offset: 32,
  sender: 40,
  slots: 80,
  master: 2128,
  ip: 2168,
  extensionCount: 2214,
  importVersion: 2216,
  importHistory: 2217,
  importEpoch: 2224,
  importOffset: 2232,
  mark: 2240,
  otherPort: 2246,
  busPort: 2248,
  flags: 2250,
  state: 2252,
  messageFlags: 2253,
  body: 2256,
} as const;
export const HEADER_LENGTH = At.body;
const GOSSIP_LENGTH = 104;
const MAX_TEXT_LENGTH = 256;
const EXTENSION_HEAD = 8;
const Extension = {
  Hostname: 0,
  NodeName: 1,
  Forgotten: 2,
  ShardId: 3,
  /** Redis 8 uses this number for its internal secret. */
  ClientIpv4: 4,
  ClientIpv6: 5,
  ClientPort: 6,
  ClientTlsPort: 7,
  OpenSlots: 0x7273,
  Secret: 0x7274,
} as const;
/**
 * Open slots are sent in groups: partner's node ID, 1 if migrating (2 bytes), count (2), then the
 * slots (2 each).
 */
const GROUP_HEAD = ID_LENGTH + 4;
/** A valid node or shard ID. */
const ID = /^[0-9a-z]{40}$/;
const HOST_NAME = /^[\w.-]{1,255}$/;

/** Length of the packet at `off`. @returns undefined for a bad signature or length */
export function packetLength(buf: Buffer, off: number): number | undefined {
  if (buf.readUInt32BE(off) !== SIGNATURE) return undefined;
  const length = buf.readUInt32BE(off + At.length);
  return length < HEADER_LENGTH ? undefined : length;
}

// ---- encoding

export function encodePacket(packet: Packet): Buffer {
  const body = bodyOf(packet);
  let at = At.body + ('gossip' in packet ? packet.gossip.length * GOSSIP_LENGTH : 0);
  const buf = Buffer.allocUnsafe(body.reduce((sum, part) => sum + part.length, at)).fill(0, 0, at);
  for (const part of body) {
    buf.set(part, at);
    at += part.length;
  }
  buf.writeUInt32BE(SIGNATURE, 0);
  buf.writeUInt32BE(buf.length, At.length);
  buf.writeUInt16BE(VERSION, At.version);
  buf.writeUInt16BE(PACKET_TYPES.indexOf(packet.type), At.type);
  writeHeader(packet.header, buf);
  if ('gossip' in packet) {
    buf.writeUInt16BE(packet.gossip.length, At.gossipCount);
    buf.writeUInt16BE(body.length, At.extensionCount);
    for (let i = 0; i < packet.gossip.length; i++)
      writeGossip(packet.gossip[i]!, buf, At.body + i * GOSSIP_LENGTH);
  }
  return buf;
}

function writeHeader(header: Header, buf: Buffer): void {
  writeNumber(header.currentEpoch, buf, At.currentEpoch);
  writeNumber(header.configEpoch, buf, At.configEpoch);
  writeNumber(header.offset, buf, At.offset);
  buf.write(header.sender, At.sender, ID_LENGTH, 'latin1');
  buf.set(header.slots, At.slots);
  buf.write(header.master, At.master, ID_LENGTH, 'latin1');
  buf.write(header.ip, At.ip, IP_LENGTH - 1, 'latin1');
  buf.writeUInt16BE(header.port, At.port);
  buf.writeUInt16BE(header.otherPort, At.otherPort);
  buf.writeUInt16BE(header.busPort, At.busPort);
  buf.writeUInt16BE(header.flags, At.flags);
  if (header.isRespd) buf.writeUInt32BE(RESPD_MARK, At.mark);
  if (header.lastImport !== undefined) writeImport(header.lastImport, buf);
  buf[At.state] = header.isClusterOk ? 0 : 1;
  buf[At.messageFlags] = header.messageFlags;
}

function writeImport({ epoch, history, offset }: LastImport, buf: Buffer): void {
  buf[At.importVersion] = IMPORT_VERSION;
  buf.write(history, At.importHistory, HISTORY_DIGITS / 2, 'hex');
  writeNumber(epoch, buf, At.importEpoch);
  writeNumber(offset, buf, At.importOffset);
}

/** What follows the header and the gossip. */
function bodyOf(packet: Packet): Uint8Array[] {
  switch (packet.type) {
    case 'ping':
    case 'pong':
    case 'meet':
      return extensionsOf(packet.extensions);
    case 'fail':
      return [Buffer.from(packet.node, 'latin1')];
    case 'publish':
    case 'publishshard': {
      const lengths = Buffer.alloc(8);
      lengths.writeUInt32BE(packet.channel.length, 0);
      lengths.writeUInt32BE(packet.message.length, 4);
      return [lengths, packet.channel, packet.message];
    }
    case 'update': {
      const body = Buffer.alloc(8 + ID_LENGTH + SLOT_BYTES);
      writeNumber(packet.configEpoch, body, 0);
      body.write(packet.node, 8, ID_LENGTH, 'latin1');
      body.set(packet.slots, 8 + ID_LENGTH);
      return [body];
    }
    default:
      return [];
  }
}

function writeGossip(entry: GossipEntry, buf: Buffer, at: number): void {
  buf.write(entry.id, at, ID_LENGTH, 'latin1');
  buf.writeUInt32BE(entry.pingSent, at + 40);
  buf.writeUInt32BE(entry.pongReceived, at + 44);
  buf.write(entry.ip, at + 48, IP_LENGTH - 1, 'latin1');
  buf.writeUInt16BE(entry.port, at + 94);
  buf.writeUInt16BE(entry.busPort, at + 96);
  buf.writeUInt16BE(entry.flags, at + 98);
  buf.writeUInt16BE(entry.otherPort, at + 100);
}

function extensionsOf(extensions: Extensions): Buffer[] {
  const { clientAddress, forgotten = [], hostname, nodeName, openSlots, shardId } = extensions;
  const all: Buffer[] = [];
  if (hostname !== undefined) all.push(extension(Extension.Hostname, `${hostname}\0`));
  if (nodeName !== undefined) all.push(extension(Extension.NodeName, `${nodeName}\0`));
  for (const { id, seconds } of forgotten) {
    const buf = extension(Extension.Forgotten, id.padEnd(ID_LENGTH + 8, '\0'));
    writeNumber(seconds, buf, EXTENSION_HEAD + ID_LENGTH);
    all.push(buf);
  }
  if (shardId !== undefined) all.push(extension(Extension.ShardId, shardId));
  if (extensions.secret !== undefined) all.push(extension(Extension.Secret, extensions.secret));
  if (clientAddress !== undefined) all.push(...clientAddressExtensions(clientAddress));
  if (openSlots !== undefined)
    all.push(extension(Extension.OpenSlots, openSlots.map(encodeGroup).join('')));
  return all;
}

function clientAddressExtensions({ ipv4, ipv6, port, tlsPort }: ClientAddress): Buffer[] {
  const all: Buffer[] = [];
  if (ipv4 !== '') all.push(extension(Extension.ClientIpv4, `${ipv4}\0`));
  if (ipv6 !== '') all.push(extension(Extension.ClientIpv6, `${ipv6}\0`));
  if (port !== 0) all.push(extension(Extension.ClientPort, uint16(port)));
  if (tlsPort !== 0) all.push(extension(Extension.ClientTlsPort, uint16(tlsPort)));
  return all;
}

function uint16(n: number): string {
  return String.fromCharCode(n >> 8, n & 0xff);
}

function encodeGroup({ isMigrating, partner, slots }: OpenSlots): string {
  const numbers = [Number(isMigrating), slots.length, ...slots];
  return partner + numbers.map(uint16).join('');
}

function extension(type: number, data: string): Buffer {
  const buf = Buffer.allocUnsafe(EXTENSION_HEAD + Math.ceil(data.length / 8) * 8).fill(0);
  buf.writeUInt32BE(buf.length, 0);
  buf.writeUInt16BE(type, 4);
  buf.write(data, EXTENSION_HEAD, 'latin1');
  return buf;
}

function writeNumber(value: number, buf: Buffer, off: number): void {
  buf.writeUInt32BE(Math.floor(value / 2 ** 32), off);
  buf.writeUInt32BE(value >>> 0, off + 4);
}

// ---- decoding

/**
 * Decodes a packet. The result does not reference `buf`.
 * @param buf exactly one complete packet
 * @returns undefined if the packet is malformed or has another protocol version
 */
export function decodePacket(buf: Buffer): Packet | undefined {
  if (buf.readUInt16BE(At.version) !== VERSION) return undefined;
  const type = PACKET_TYPES[buf.readUInt16BE(At.type)];
  const header = readHeader(buf);
  if (type === undefined || header === undefined) return undefined;
  return readPacket(type, header, buf);
}

/** The type field of an unvalidated packet, for statistics. Undefined for an unknown type. */
export function packetType(buf: Buffer): PacketType | undefined {
  return PACKET_TYPES[buf.readUInt16BE(At.type)];
}

function readHeader(buf: Buffer): Header | undefined {
  const sender = text(buf, At.sender, ID_LENGTH);
  const master = text(buf, At.master, ID_LENGTH);
  const currentEpoch = readNumber(buf, At.currentEpoch);
  const configEpoch = readNumber(buf, At.configEpoch);
  const offset = readNumber(buf, At.offset);
  if (!ID.test(sender) || (master !== '' && !ID.test(master))) return undefined;
  const ip = readIp(buf, At.ip);
  if (ip === undefined || currentEpoch === undefined || configEpoch === undefined) return undefined;
  const isRespd = buf.readUInt32BE(At.mark) === RESPD_MARK;
  return {
    sender,
    currentEpoch,
    configEpoch,
    slots: new Uint8Array(buf.subarray(At.slots, At.slots + SLOT_BYTES)),
    // A replica that has no master yet sends -1.
    offset: offset ?? 0,
    master,
    ip,
    port: buf.readUInt16BE(At.port),
    otherPort: buf.readUInt16BE(At.otherPort),
    busPort: buf.readUInt16BE(At.busPort),
    flags: buf.readUInt16BE(At.flags),
    isRespd,
    lastImport: isRespd ? readImport(buf) : undefined,
    isClusterOk: buf[At.state] === 0,
    messageFlags: buf[At.messageFlags]!,
  };
}

function readImport(buf: Buffer): LastImport | undefined {
  if (buf[At.importVersion] !== IMPORT_VERSION) return undefined;
  const epoch = readNumber(buf, At.importEpoch);
  const offset = readNumber(buf, At.importOffset);
  if (epoch === undefined || offset === undefined) return undefined;
  return { epoch, history: buf.toString('hex', At.importHistory, At.importEpoch), offset };
}

function readPacket(type: PacketType, header: Header, buf: Buffer): Packet | undefined {
  const bodyLength = buf.length - At.body;
  switch (type) {
    case 'ping':
    case 'pong':
    case 'meet':
      return readPing(type, header, buf);
    case 'fail': {
      const node = text(buf, At.body, ID_LENGTH);
      return bodyLength === ID_LENGTH && ID.test(node) ? { type, header, node } : undefined;
    }
    case 'publish':
    case 'publishshard': {
      if (bodyLength < 8) return undefined;
      const channelAt = At.body + 8;
      const messageAt = channelAt + buf.readUInt32BE(At.body);
      if (messageAt + buf.readUInt32BE(At.body + 4) !== buf.length) return undefined;
      const channel = Buffer.from(buf.subarray(channelAt, messageAt));
      return { type, header, channel, message: Buffer.from(buf.subarray(messageAt)) };
    }
    case 'update': {
      if (bodyLength !== 8 + ID_LENGTH + SLOT_BYTES) return undefined;
      const configEpoch = readNumber(buf, At.body);
      const node = text(buf, At.body + 8, ID_LENGTH);
      if (configEpoch === undefined || !ID.test(node)) return undefined;
      const slots = new Uint8Array(buf.subarray(At.body + 8 + ID_LENGTH));
      return { type, header, node, configEpoch, slots };
    }
    case 'module':
      return { type, header };
    default:
      return bodyLength === 0 ? { type, header } : undefined;
  }
}

function readPing(type: PingPacket['type'], header: Header, buf: Buffer): PingPacket | undefined {
  const count = buf.readUInt16BE(At.gossipCount);
  const end = At.body + count * GOSSIP_LENGTH;
  if (end > buf.length) return undefined;
  const gossip: GossipEntry[] = [];
  for (let at = At.body; at < end; at += GOSSIP_LENGTH) {
    const entry = readGossip(buf, at);
    if (entry === undefined) return undefined;
    gossip.push(entry);
  }
  const hasExtensions = (header.messageFlags & MessageFlag.Extensions) !== 0;
  const extensionCount = hasExtensions ? buf.readUInt16BE(At.extensionCount) : 0;
  const extensions = readExtensions(buf, end, extensionCount);
  return extensions === undefined ? undefined : { type, header, gossip, extensions };
}

function readGossip(buf: Buffer, at: number): GossipEntry | undefined {
  const id = text(buf, at, ID_LENGTH);
  if (!ID.test(id)) return undefined;
  return {
    id,
    pingSent: buf.readUInt32BE(at + 40),
    pongReceived: buf.readUInt32BE(at + 44),
    ip: readIp(buf, at + 48) ?? '',
    port: buf.readUInt16BE(at + 94),
    busPort: buf.readUInt16BE(at + 96),
    flags: buf.readUInt16BE(at + 98),
    otherPort: buf.readUInt16BE(at + 100),
  };
}

/** Skips extensions of unknown types. @returns undefined if the lengths are inconsistent */
function readExtensions(buf: Buffer, begin: number, count: number): Extensions | undefined {
  let hostname: string | undefined;
  let nodeName: string | undefined;
  let shardId: string | undefined;
  let secret: string | undefined;
  let openSlots: OpenSlots[] | undefined;
  let clientAddress: ClientAddress | undefined;
  const forgotten: { id: string; seconds: number }[] = [];
  let at = begin;
  for (let i = 0; i < count; i++) {
    if (at + EXTENSION_HEAD > buf.length) return undefined;
    const length = buf.readUInt32BE(at);
    if (length < EXTENSION_HEAD || length % 8 !== 0 || at + length > buf.length) return undefined;
    const dataAt = at + EXTENSION_HEAD;
    const data = text(buf, dataAt, Math.min(length - EXTENSION_HEAD, MAX_TEXT_LENGTH));
    const type = buf.readUInt16BE(at + 4);
    if (type === Extension.Hostname && HOST_NAME.test(data)) hostname = data;
    else if (type === Extension.NodeName) nodeName = printableName(data);
    else if (type === Extension.OpenSlots) openSlots = readGroups(buf, dataAt, at + length);
    else if (type === Extension.ShardId && ID.test(data)) shardId = data;
    else if (type === Extension.Secret && ID.test(data)) secret = data;
    else if (type === Extension.Forgotten && length === EXTENSION_HEAD + ID_LENGTH + 8) {
      const seconds = readNumber(buf, dataAt + ID_LENGTH);
      const id = text(buf, dataAt, ID_LENGTH);
      if (seconds !== undefined && ID.test(id)) forgotten.push({ id, seconds });
    } else if (length > EXTENSION_HEAD) {
      const field = clientAddressField(type, data, buf.readUInt16BE(dataAt));
      if (field !== undefined) clientAddress = { ...NO_CLIENT_ADDRESS, ...clientAddress, ...field };
    }
    at += length;
  }
  if (at !== buf.length) return undefined;
  return { clientAddress, hostname, nodeName, shardId, secret, forgotten, openSlots };
}

/** @param ip @param port the extension's data, read as a string and as a number */
function clientAddressField(
  type: number,
  ip: string,
  port: number,
): Partial<ClientAddress> | undefined {
  if (type === Extension.ClientIpv4 && isIPv4(ip)) return { ipv4: ip };
  if (type === Extension.ClientIpv6 && isIPv6(ip)) return { ipv6: ip };
  if (type === Extension.ClientPort) return { port };
  return type === Extension.ClientTlsPort ? { tlsPort: port } : undefined;
}

function readGroups(buf: Buffer, begin: number, end: number): OpenSlots[] | undefined {
  const groups: OpenSlots[] = [];
  let capacity = 2 * SLOT_COUNT;
  for (let at = begin; at + GROUP_HEAD <= end;) {
    const partner = text(buf, at, ID_LENGTH);
    const isMigrating = buf.readUInt16BE(at + ID_LENGTH) === 1;
    const length = buf.readUInt16BE(at + ID_LENGTH + 2);
    const first = at + GROUP_HEAD;
    at = first + 2 * length;
    capacity -= length;
    if (at > end || length === 0 || capacity < 0) return undefined;
    const slots = Array.from({ length }, (_, i) => buf.readUInt16BE(first + 2 * i));
    if (slots.some((slot) => slot >= SLOT_COUNT)) return undefined;
    groups.push({ partner, isMigrating, slots });
  }
  return groups;
}

/**
 * Also accepts a host name, because Redis lets nodes announce one as their IP. @returns undefined
 * if it is neither
 */
function readIp(buf: Buffer, at: number): string | undefined {
  const ip = text(buf, at, IP_LENGTH);
  return ip === '' || HOST_NAME.test(ip) || isIP(ip) !== 0 ? ip : undefined;
}

/** Reads a NUL-terminated field. An all-zero node ID reads as ''. */
function text(buf: Buffer, at: number, length: number): string {
  if (buf[at] === 0) return '';
  const all = buf.toString('latin1', at, at + length);
  const end = all.indexOf('\0');
  return end < 0 ? all : all.slice(0, end);
}

/** Reads a uint64. @returns undefined if it is not a safe integer */
function readNumber(buf: Buffer, at: number): number | undefined {
  const value = buf.readUInt32BE(at) * 2 ** 32 + buf.readUInt32BE(at + 4);
  return Number.isSafeInteger(value) ? value : undefined;
}
