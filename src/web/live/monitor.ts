/**
 * The source of the Monitor tab: MONITOR on this server, or on every node of its cluster.
 *
 * This server does not report its web UI sessions to these monitors (observability/monitors.ts). Between
 * cluster nodes the web UI is an ordinary client, which is recognized by its library name; its reads are
 * left out, and its writes are shown.
 */

import { NodeFlag } from '../../cluster/bus/packet.js';
import { nodeFacts } from '../../cluster/node-line.js';
import type { ClusterView } from '../../cluster/state/view.js';
import { MAY_CHANGE } from '../../server/api/command-table.js';
import { WEB_LIBRARY } from '../../server/api/emulation.js';
import { type Link, optional } from '../../server/network/link.js';
import { quoteBytes } from '../../text/quote.js';
import { filterTerms, type Node, SHOWN_BYTES, type Source, type SourceParts } from './source.js';

const MONITOR = [['MONITOR']] as const;
/** The time, database, client and command name. An IPv6 address contains brackets. */
const HEAD = /^(\d+\.\d+) \[(\d+) (.*?)\] (?="([^"]*))/;
const WEB_CLIENT = / addr=(\S+) laddr=(\S+) .* lib-name=respd-web /g;
const SETS_LIBRARY = /^"client" "setinfo" "lib-name" "(.*)"$/i;
const MAX_WEB_CLIENTS = 1000;
/** Another node buffers without limit for a slow monitor, so the connection is closed at this lag. */
const MAX_LAG_MS = 3000;
const BYTES_PER_LAG_CHECK = 256 * 1024;

export function monitorSource(parts: SourceParts<'monitor'>): Source {
  const { body, connections, queue, server } = parts;
  const view = server.cluster?.state.view;
  const matches = matcher(filterTerms(body));
  return {
    plan() {
      const others = view?.all.filter((node) => !node.is(NodeFlag.Handshake | NodeFlag.NoAddress));
      return new Map([view?.myself, ...(others ?? [])].map((node) => [node, MONITOR]));
    },
    async open(node, link) {
      const address = node && connections.addressOf(node);
      const isOwnRead = node && (await webReadTest(parts, link));
      const checkLag = node === view?.myself ? undefined : lagCheck(parts, link);
      return (reply) => {
        if (reply.type !== 'status') return false;
        const { bytes } = reply;
        const line = bytes.toString('latin1', 0, SHOWN_BYTES);
        const [head, time, db, client = '', name = ''] = HEAD.exec(line) ?? [];
        if (head === undefined) return false;
        const command = line.slice(head.length);
        checkLag?.(Number(time) * 1000, bytes.length);
        if (isFromMaster(view, node, client) || isOwnRead?.(client, name, command)) return true;
        if (!matches(bytes, time!.length, address)) return true;
        const length = bytes.length > SHOWN_BYTES ? bytes.length - head.length : undefined;
        queue.offer(() => ({
          time: Number(time) * 1000,
          db,
          client,
          node: address,
          command,
          length,
        }));
        return true;
      };
    },
  };
}

/** Searches a whole line after its timestamp. A term matches as typed, or in MONITOR's quoting. */
function matcher(terms: readonly string[]) {
  const forms = terms.map((term) =>
    [term, quoteBytes(Buffer.from(term)).slice(1, -1)].map((form) => form.toLowerCase()),
  );
  return (line: Buffer, start: number, node = ''): boolean => {
    if (forms.length === 0) return true;
    const text = line.toString('latin1', start).toLowerCase();
    return forms.every((both) => both.some((form) => text.includes(form) || node.includes(form)));
  };
}

/** Whether a replica received the command from its master, which has reported it already. */
function isFromMaster(view: ClusterView | undefined, node: Node, client: string): boolean {
  if (view === undefined || node?.master === undefined) return false;
  const master = nodeFacts(view, node.master);
  const colon = client.lastIndexOf(':');
  const port = Number(client.slice(colon + 1));
  if (port !== master.port && port !== master.tlsPort) return false;
  // A node may not know its own IP address.
  return master.ip === '' || client.slice(0, colon).replace(/^\[|\]$/g, '') === master.ip;
}

/** @returns a test for reads that a web UI on another node sends to the link's node */
async function webReadTest({ local, server }: SourceParts<'monitor'>, link: Link) {
  const list = String(await optional(link.command('CLIENT', 'LIST', 'TYPE', 'normal')));
  // A local session has the address of a browser's connection, which the console also uses.
  const addresses = new Set(
    [...list.matchAll(WEB_CLIENT)].flatMap(([, addr, laddr]) =>
      laddr === local.client?.laddr ? [] : [addr!],
    ),
  );
  return (client: string, name: string, command: string): boolean => {
    const library = SETS_LIBRARY.exec(command)?.[1];
    if (library === WEB_LIBRARY) {
      if (addresses.size >= MAX_WEB_CLIENTS) addresses.delete(addresses.values().next().value!);
      addresses.add(client);
    }
    if (!addresses.has(client)) return false;
    // The start of a connection: another client may have been given the same port.
    if (/^(auth|hello)$/i.test(name) || (library ?? WEB_LIBRARY) !== WEB_LIBRARY)
      return !addresses.delete(client);
    const bits = server.commands.byName(name)?.bits ?? MAY_CHANGE;
    return (bits & MAY_CHANGE) === 0;
  };
}

/** The smallest difference between the two nodes' clocks counts as no lag. */
function lagCheck({ server: { clock } }: SourceParts<'monitor'>, link: Link) {
  let bytesUntilCheck = 0;
  let offsetMs = Number.POSITIVE_INFINITY;
  return (sentMs: number, bytes: number): void => {
    bytesUntilCheck -= bytes;
    if (bytesUntilCheck > 0) return;
    bytesUntilCheck = BYTES_PER_LAG_CHECK;
    const differenceMs = clock.unixMicros() / 1000 - sentMs;
    offsetMs = Math.min(offsetMs, differenceMs);
    if (differenceMs - offsetMs > MAX_LAG_MS)
      link.close('it runs commands faster than the web UI can read them');
  };
}
