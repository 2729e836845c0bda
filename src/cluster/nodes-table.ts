/** Parses node addresses and the reply of CLUSTER NODES. */
import { toRanges } from '../server/api/cluster/slot-moves.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface NodeEntry extends Address {
  readonly id: string;
  readonly busPort: number;
  readonly flags: readonly string[];
  readonly masterId: string | undefined;
  readonly epoch: number;
  readonly isConnected: boolean;
  /** In ascending order. */
  slots: readonly number[];
  readonly migrating: readonly number[];
  readonly importing: readonly number[];
}

/** Accepts `host:port` and `host:port@bus-port`. An IPv6 address may be in brackets. */
export function parseAddress(text: string): Address | undefined {
  const [, host, port] = /^\[?(.*?)\]?:(\d{1,5})(?:@.*)?$/.exec(text) ?? [];
  return host === undefined ? undefined : { host, port: Number(port) };
}

export function parseNodes(text: string): NodeEntry[] {
  return text.trim().split(/\r?\n/).map(parseLine);
}

function parseLine(line: string): NodeEntry {
  const [id = '', address = '', flags = '', master, , , epoch, linkState, ...slots] =
    line.split(' ');
  const open = (arrow: string) =>
    slots.filter((word) => word.includes(arrow)).map((word) => Number.parseInt(word.slice(1), 10));
  return {
    id,
    ...(parseAddress(address) ?? { host: '', port: 0 }),
    busPort: Number(/@(\d+)/.exec(address)?.[1]),
    flags: flags.split(','),
    masterId: master === '-' ? undefined : master,
    epoch: Number(epoch),
    isConnected: linkState === 'connected',
    slots: slots.filter((word) => /^\d/.test(word)).flatMap(expandRange),
    migrating: open('->-'),
    importing: open('-<-'),
  };
}

function expandRange(range: string): number[] {
  const [first = 0, last = first] = range.split('-').map(Number);
  return slotsBetween(first, last);
}

export function slotsBetween(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

export function rangesText(slots: readonly number[]): string {
  return toRanges(slots)
    .map(({ from, to }) => (from === to ? `[${from}]` : `[${from}-${to}]`))
    .join();
}
