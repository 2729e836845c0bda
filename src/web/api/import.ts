/**
 * Imports a file while it is uploaded. The server does not keep the file, so the browser sends it
 * twice: first to `/api/check-import`, which refuses a truncated one before anything is written.
 */
import type { ServerResponse } from 'node:http';
import type { Server } from '../../app/server.js';
import { setImmediate } from '../../platform/timers.js';
import { utf8Stream } from '../../text/plain-file.js';
import { evictedKeys } from '../../transfer/evictions.js';
import { checkExport, importKeys } from '../../transfer/import-keys.js';
import { FIELD_BYTES } from '../../transfer/peer.js';
import type { ImportResult } from '../contract/keys.js';
import type { ReplyOf, RequestOf } from '../contract/routes.js';
import { asHttpError, HttpError, sendJson } from '../http.js';
import { expectRoom } from '../json-body.js';
import type { Session } from '../sessions.js';
import { connectAsUser, expectAuthorized, expectType, expectWritable } from '../user-request.js';
import { askEachNode } from './each-node.js';
import type { Query } from './endpoint.js';
import { choose } from './values/input.js';

/** Node.js ends a request whose body takes more than five minutes. */
const FILE_MAX_MIB = 256;
/** Other clients are served after this much of the file. */
const TURN_BYTES = 8192;
const LF = 10;

export async function checkImport(
  server: Server,
  response: ServerResponse,
  session: Session | undefined,
): Promise<void> {
  const keys = await checkExport(uploaded(server, response, session));
  sendJson(response, 200, { keys } satisfies ReplyOf<'check-import'>);
}

export async function runImport(
  server: Server,
  response: ServerResponse,
  session: Session | undefined,
  query: Query<keyof RequestOf<'import'>>,
): Promise<void> {
  const { connections } = connectAsUser(server, response, session);
  const existing = query.get('existing') ?? 'skip';
  const replaces = choose({ skip: false, replace: true }, existing, 'parameter existing');
  await connections.select(query.get('db') ?? '0');
  let soFar: ImportResult | undefined;
  const onProgress = (counts: ImportResult) => {
    soFar = counts;
  };
  const file = uploaded(server, response, session);
  const evictions = async () => {
    const { answers } = await askEachNode(
      connections.masters(),
      async (master) => [master.id, await evictedKeys(master)] as const,
    );
    return new Map(answers);
  };
  try {
    const before = await evictions();
    const result = await importKeys(file, (key) => connections.at(key), { replaces, onProgress });
    let evicted = 0;
    for (const [id, count] of await evictions())
      evicted += Math.max(count - (before.get(id) ?? count), 0);
    sendJson(response, 200, { ...result, ...(evicted > 0 && { evicted }) } satisfies ImportResult);
  } catch (error) {
    const { message, status } = asHttpError(error);
    if (soFar === undefined || status === 500) throw error;
    sendJson(response, 200, { ...soFar, error: message } satisfies ImportResult);
  }
}

/** The request's body, for as long as the user may write. @throws HttpError */
async function* uploaded(
  server: Server,
  { req: request }: ServerResponse,
  session: Session | undefined,
): AsyncGenerator<Buffer> {
  expectType(request, 'application/octet-stream');
  const length = request.headers['content-length'];
  if (length === undefined) throw new HttpError(411, 'Send Content-Length.');
  if (Number(length) > FILE_MAX_MIB * 2 ** 20)
    throw new HttpError(413, `The file exceeds ${FILE_MAX_MIB} MiB. Import it with respd cli.`);
  let lines = 0;
  try {
    for await (const chunk of utf8Stream(request.iterator({ destroyOnReturn: false }))) {
      for (let at = 0; at < chunk.length; at += TURN_BYTES) {
        expectWritable(server);
        expectAuthorized(session);
        const part = chunk.subarray(at, at + TURN_BYTES);
        // The reader keeps objects for each field TTL of one key.
        if (part.includes('\nRESTORE ')) lines = 0;
        for (const byte of part) if (byte === LF) lines++;
        expectRoom(FIELD_BYTES * lines);
        yield part;
        await new Promise((resolve) => setImmediate(resolve));
      }
    }
  } catch (error) {
    throw error instanceof HttpError ? error : new HttpError(400, 'The upload was interrupted.');
  } finally {
    // A browser reads the response only after it has sent the whole body.
    request.resume();
  }
}
