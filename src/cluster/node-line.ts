/**
 * Formats a node as a line of nodes.conf or CLUSTER NODES (Redis: `clusterGenNodeDescription`):
 *
 *     <id> <address> <flags> <master's id or -> <ping sent> <pong received> <epoch> <link> <slots> …
 *
 * Source: https://redis.io/docs/latest/commands/cluster-nodes/
 */

import type { SlotRange } from '../server/api/cluster/slot-moves.js';
import { type ClientAddress, NO_CLIENT_ADDRESS, NodeFlag } from './bus/packet.js';
import type { ClusterNode } from './state/cluster-node.js';
import type { ClusterView } from './state/view.js';

/** In output order. */
export const FLAG_NAMES: readonly (readonly [name: string, flag: number])[] = [
  ['myself', NodeFlag.Myself],
  ['master', NodeFlag.Master],
  ['slave', NodeFlag.Replica],
  ['fail?', NodeFlag.Pfail],
  ['fail', NodeFlag.Fail],
  ['handshake', NodeFlag.Handshake],
  ['noaddr', NodeFlag.NoAddress],
  ['nofailover', NodeFlag.NoFailover],
];

/** A node's addresses and names. */
export interface NodeFacts {
  readonly ip: string;
  readonly port: number;
  readonly tlsPort: number;
  readonly busPort: number;
  readonly hostname: string;
  readonly nodeName: string;
  readonly clientAddress: ClientAddress;
}

/** Other nodes' values come from the bus; this node's come from its configuration. */
export function nodeFacts({ myself, settings }: ClusterView, node: ClusterNode): NodeFacts {
  if (node !== myself) return node;
  const { announced } = settings;
  return {
    ip: announced.ip || myself.ip,
    port: announced.port,
    tlsPort: announced.tlsPort,
    busPort: announced.busPort,
    hostname: announced.hostname,
    nodeName: announced.nodeName,
    clientAddress: announced.clientAddress ?? NO_CLIENT_ADDRESS,
  };
}

/** @param address the second field of the line @param ranges the slots to list */
export function nodeLine(
  view: ClusterView,
  node: ClusterNode,
  address: string,
  ranges: readonly SlotRange[] = view.slots.rangesOf(node),
): string {
  const unixMs = (ms: number) => (ms === 0 ? 0 : Math.floor(view.facts.unixMs(ms)));
  const isMyself = node === view.myself;
  const flags = FLAG_NAMES.filter(([, flag]) => node.is(flag)).map(([name]) => name);
  return [
    node.id,
    address,
    flags.join(',') || 'noflags',
    node.master?.id ?? '-',
    unixMs(node.pingSentMs),
    unixMs(node.pongReceivedMs),
    node.epoch,
    isMyself || node.link?.isOpen ? 'connected' : 'disconnected',
    ...(ranges.length === 0 ? [] : [rangesText(ranges)]),
    // A replica mirrors its master's open slots but hides them: tools would try to close them
    // there.
    ...(isMyself && node.isMaster ? openSlots(view) : []),
  ].join(' ');
}

/** A fragmented cluster has thousands of ranges, and a change leaves most nodes' lists as they are. */
const RANGES_TEXTS = new WeakMap<readonly SlotRange[], string>();

function rangesText(ranges: readonly SlotRange[]): string {
  const text =
    RANGES_TEXTS.get(ranges) ??
    ranges.map(({ from, to }) => (from === to ? from : `${from}-${to}`)).join(' ');
  RANGES_TEXTS.set(ranges, text);
  return text;
}

/** MIGRATING and IMPORTING slots, sorted: `[5->-<target>]`, `[7-<-<source>]`. */
function openSlots({ slots }: ClusterView): string[] {
  const open = [
    ...Array.from(slots.migrating, ([slot, { id }]) => ({ slot, text: `[${slot}->-${id}]` })),
    ...Array.from(slots.importing, ([slot, { id }]) => ({ slot, text: `[${slot}-<-${id}]` })),
  ];
  return open.sort((a, b) => a.slot - b.slot).map(({ text }) => text);
}
