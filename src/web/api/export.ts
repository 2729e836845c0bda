/**
 * `/api/export`: the keys that match a filter, as server-sent events. A plain download could not
 * give the reason of a failure. Keys are read only as fast as the browser takes them.
 */
import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import type { Server } from '../../app/server.js';
import { setImmediate } from '../../platform/timers.js';
import { ClientGate } from '../../server/api/client.js';
import { optional } from '../../server/network/link.js';
import { globMatch } from '../../text/glob.js';
import { rulesWarning } from '../../transfer/compaction-rules.js';
import { type ExportCounts, exportKeys } from '../../transfer/export-keys.js';
import { timedType } from '../../transfer/payloads.js';
import { FIELD_BYTES } from '../../transfer/peer.js';
import type { Source } from '../../transfer/sources.js';
import { type Connections, introduce } from '../connections.js';
import type { ReplyOf, RequestOf } from '../contract/routes.js';
import { beginEvents } from '../event-stream.js';
import { asHttpError } from '../http.js';
import { expectRoom, readJson } from '../json-body.js';
import type { Session } from '../sessions.js';
import { connectAsUser, expectAuthorized, expectType } from '../user-request.js';
import { filteredMasters, filterOf, type KeyFilter } from './key-scan.js';
import { exactMatch } from './keys.js';

const BODY_MAX_BYTES = 64 * 1024;
const EVENT_TEXT_BYTES = 256 * 1024;
/** The export ends if the browser reads nothing for this long. */
const STALLED_MS = 60_000;

export async function sendExport(
  server: Server,
  response: ServerResponse,
  session: Session | undefined,
): Promise<void> {
  expectType(response.req, 'application/json');
  const body = await readJson<RequestOf<'export'>>(response, BODY_MAX_BYTES);
  const { connections, local } = connectAsUser(server, response, session);
  if (local.client !== undefined) local.client.gate |= ClientGate.Uncounted;
  introduce(local.link);
  await connections.select(String(body['db'] ?? 0));
  const keepSession = () => {
    expectAuthorized(session);
    session.lastUsedMs = server.clock.monotonicNow();
  };
  const filter = filterOf((name) => body[name]);
  beginEvents(response.setTimeout(STALLED_MS));
  await pipeline(events(server, connections, filter, keepSession), response);
}

/** @param keepSession throws once the session has ended */
async function* events(
  { log }: Server,
  connections: Connections,
  filter: KeyFilter,
  keepSession: () => void,
): AsyncGenerator<string> {
  let exported = 0;
  let withRules = 0;
  let warning: string | undefined;
  const event = (fields: Omit<ReplyOf<'export'>, 'exported'>) =>
    `data: ${JSON.stringify({ exported, ...fields })}\n\n`;
  const onProgress = (counts: ExportCounts) => {
    keepSession();
    ({ exported, withRules } = counts);
  };
  try {
    const masters = await filteredMasters(connections, filter, (text) => {
      warning = text;
    });
    const sources = await withExactMatch(masters, connections, filter);
    for await (const chunk of exportKeys(sources.map(withinHeap), { onProgress })) {
      for (let at = 0; at < chunk.length; at += EVENT_TEXT_BYTES) {
        yield event({ text: chunk.toString('latin1', at, at + EVENT_TEXT_BYTES) });
        await new Promise((resolve) => setImmediate(resolve));
      }
    }
    const warnings = [warning, rulesWarning(withRules)].filter(Boolean);
    yield event({ isComplete: true, warning: warnings.join(' ') || undefined });
  } catch (error) {
    const { message, status } = asHttpError(error);
    if (status === 500) log.warning(`Internal error during an export: ${String(error)}`);
    yield event({ error: message });
  }
}

/** The search also lists the key that the pattern names, such as `cart[1]`, which SCAN does not find. */
async function withExactMatch(
  masters: readonly Source[],
  connections: Connections,
  filter: KeyFilter,
): Promise<readonly Source[]> {
  const { match } = filter;
  if (globMatch(match, match, 0, match.length)) return masters;
  if ((await exactMatch(connections, filter)).length === 0) return masters;
  const owner = connections.locate(match)?.node ?? '';
  return masters.map((master) => ({
    ...master,
    async command(...args) {
      const reply = await master.command(...args);
      if (master.address === owner && args[0] === 'SCAN' && args[1] === '0')
        (reply as [Buffer, Buffer[]])[1].push(match);
      return reply;
    },
  }));
}

/** Refuses a key with field TTLs whose conversion would exhaust this server's heap. */
function withinHeap(master: Source): Source {
  const dump: Source['command'] = async (...args) => {
    const payload = (await master.command(...args)) as Buffer | null;
    const type = payload && timedType(payload);
    if (!type) return payload;
    const length = await optional(master.command(type === 'hash' ? 'HLEN' : 'SCARD', args[1]!));
    expectRoom(FIELD_BYTES * Number(length ?? payload.length));
    return payload;
  };
  return {
    ...master,
    command: (...args) => (args[0] === 'DUMP' ? dump(...args) : master.command(...args)),
  };
}
