/**
 * The actions that change one value within a key. `reference.ts` finds the value and supplies the
 * commands, which run only if the value is still the one that the web UI showed.
 */
import type { Reply } from '../../../server/network/link.js';
import type { ReplyOf } from '../../contract/routes.js';
import type { Ref, RefRequest, VersionedRequest } from '../../contract/values.js';
import type { Unchecked } from '../../http.js';
import type { ActionRequest } from '../endpoint.js';
import { fieldsOf, invalid, keyIn, ttlSecondsOf } from './input.js';
import { fieldOf, resolve, type Value } from './reference.js';
import { transact } from './transaction.js';
import { changed, digest } from './version.js';

/** The references of these types identify the old value by themselves, and need no version. */
const SELF_CHECKING: readonly unknown[] = ['list', 'set', 'zset'];
/** No larger value gets a digest as its version, so one that has grown this large is not read. */
const VERSIONED_MAX_BYTES = 16 * 1024 * 1024;
/** HEXPIRE's and HPERSIST's reply for a missing field. */
const NO_FIELD = -2;

/** Stores `value` (and a member's `score`) in place of the value at `ref`. */
export async function editValue({
  body,
  connections,
}: ActionRequest<'edit-value'>): Promise<ReplyOf<'edit-value'>> {
  const key = keyIn(body);
  const ref = refIn(body);
  const [reply] = await transact(connections, key, async (node) => {
    const value = await resolve(node, key, ref);
    if (value.replace === undefined) throw invalid('This value cannot be edited.');
    if (typeof body['version'] === 'number') throw invalid('An edit needs the whole old value.');
    await checkVersion(value, body);
    return value.replace(body);
  });
  if (reply === null) throw invalid('The server did not store the value. Is it nested too deeply?');
  return {};
}

export async function deleteValue({
  body,
  connections,
}: ActionRequest<'delete-value'>): Promise<ReplyOf<'delete-value'>> {
  const key = keyIn(body);
  const ref = refIn(body);
  // A stream entry never changes, and WATCH would make this fail on a busy stream.
  if (ref['type'] === 'stream') {
    if ((await connections.at(key).command('XDEL', key, String(ref['id']))) === 0) throw changed();
    return {};
  }
  await transact(connections, key, async (node) => {
    const value = await resolve(node, key, ref);
    if (value.remove === undefined) throw invalid('This value cannot be deleted.');
    await checkVersion(value, body);
    return value.remove();
  });
  return {};
}

/** Sets the TTL of the field or member at `ref`, or removes it if `ttlSeconds` is null. */
export async function expireField({
  body,
  connections,
}: ActionRequest<'expire-field'>): Promise<ReplyOf<'expire-field'>> {
  const key = keyIn(body);
  const node = connections.at(key);
  const { ttlSeconds } = body;
  const ref = refIn(body);
  const [expire, persist, keyword] =
    ref['type'] === 'set'
      ? (['SEXPIRE', 'SPERSIST', 'MEMBERS'] as const)
      : (['HEXPIRE', 'HPERSIST', 'FIELDS'] as const);
  const command = ttlSeconds === null ? [persist, key] : [expire, key, ttlSecondsOf(ttlSeconds)];
  const field = await fieldOf(node, key, ref);
  const [reply] = (await node.command(...command, keyword, 1, field)) as Reply[];
  if (reply === NO_FIELD) throw changed();
  return {};
}

function refIn(body: Unchecked<RefRequest>): Unchecked<Ref> {
  return fieldsOf<Ref>(body['ref'], 'reference');
}

async function checkVersion(value: Value, body: Unchecked<VersionedRequest>): Promise<void> {
  if (SELF_CHECKING.includes(refIn(body)['type'])) return;
  const { version } = body;
  if (version === undefined) throw invalid('The version of the old value is missing.');
  const isSame =
    typeof version === 'number'
      ? version === value.size
      : value.size <= VERSIONED_MAX_BYTES && version === digest(await value.read());
  if (!isSame) throw changed();
}
