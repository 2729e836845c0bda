/**
 * The messages of a group. The join and the fetch are part of the replication handshake, and precede PSYNC.
 * member-report.ts has those of the election.
 *
 *     REPLCONF group-join "v=1 name=orders seat=2 size=3 run=ID promise=7 term=7 offset=912 …"
 *         +WAIT <reason>             after a second without news; the member asks again
 *         +OFFER <term>              the member saves the term, and asks again with accepted=<term>
 *         +ADMIT <term> <offset> [<id>]   the member saves the term and the group's ID, and sends PSYNC
 *         -NOGROUP …                 the server is in no group
 *         -GROUP …                   any other refusal
 *     REPLCONF group-fetch "v=1 run=ID term=7 offset=912"
 *         +OK                        this is that process, still at that position; PSYNC follows
 *     REPLCONF group-forward "v=1&addr=10.0.0.9%3A50412&laddr=…&local=0&tls=1&user=alice"
 *         +OK                        the connection is now that client's, and is not authenticated
 *
 * `term=0 offset=0` is position zero, and an unknown position has `known=0`. A member without an ID sends
 * `id=none`. One that omits the field, as 0.10.0 does, gets no ID. A later release may add fields, which are
 * ignored, and must raise `v` for any other change.
 */
import { URLSearchParams } from 'node:url';
import type { GroupSeat } from '../../../formats/group-seat.js';
import { type Position, type Report, ZERO } from './position.js';

export interface JoinRequest extends GroupSeat, Report {
  /** Tells a member's new connection from another process that claims its seat. */
  readonly runId: string;
  /** The term that was offered on this connection; 0 if none was. */
  readonly accepted: number;
  /** Whether the sender has run FAILOVER, and asks the receiver to become the master. */
  readonly isFailover: boolean;
  /** False if its last attempt to write group.conf has failed. */
  readonly canSave: boolean;
  readonly knowsIds: boolean;
}

export interface FetchRequest {
  readonly runId: string;
  readonly position: Position;
}

/** A client of `synchronous-port`, as the member sees it that has accepted its connection. */
export interface Forwarded {
  readonly addr: string;
  readonly laddr: string;
  readonly isLocal: boolean;
  readonly isTls: boolean;
  /** The users that its certificate names. */
  readonly userNames?: readonly string[];
}

export type Answer =
  | { readonly kind: 'wait'; readonly reason: string }
  | { readonly kind: 'offer'; readonly term: number }
  | { readonly kind: 'admit'; readonly position: Position; readonly id: string | undefined };

const VERSION = 1;
const NUMBER = /^\d{1,15}$/;
const WORD = /^[\w.-]{1,64}$/;
const ID = /^[0-9a-f]{1,64}$/;
const ADDRESS = /^[\w.:%?[\]-]{1,100}$/;
export const NO_ID = 'none';

export function formatJoin(request: JoinRequest): string {
  const { accepted, name, position, promise, runId, seat, size } = request;
  return formatFields({
    name,
    seat,
    size,
    run: runId,
    promise,
    ...(position ?? ZERO),
    known: Number(position !== undefined),
    intact: Number(request.isIntact),
    keys: Number(request.hasKeys),
    accepted,
    failover: Number(request.isFailover),
    saves: Number(request.canSave),
    ...(request.knowsIds && { id: request.id ?? NO_ID }),
  });
}

/** @returns undefined if the text is malformed, or of another version */
export function parseJoin(text: string): JoinRequest | undefined {
  const fields = parseFields(
    text,
    ['name', 'run'],
    [
      'seat',
      'size',
      'promise',
      'term',
      'offset',
      'known',
      'intact',
      'keys',
      'accepted',
      'failover',
      'saves',
    ],
  );
  const id = / id=(\S*)/.exec(text)?.[1];
  const hasId = id !== undefined && id !== NO_ID;
  if (fields === undefined || (hasId && !ID.test(id))) return undefined;
  const { accepted, name, offset, promise, seat, size, term } = fields;
  return {
    name,
    seat,
    size,
    runId: fields.run,
    promise,
    position: fields.known === 1 ? { term, offset } : undefined,
    isIntact: fields.intact === 1,
    hasKeys: fields.keys === 1,
    accepted,
    isFailover: fields.failover === 1,
    canSave: fields.saves === 1,
    knowsIds: id !== undefined,
    id: hasId ? id : undefined,
  };
}

export function formatFetch({ position, runId }: FetchRequest): string {
  return formatFields({ run: runId, ...position });
}

export function parseFetch(text: string): FetchRequest | undefined {
  const fields = parseFields(text, ['run'], ['term', 'offset']);
  return fields && { runId: fields.run, position: { term: fields.term, offset: fields.offset } };
}

export function formatForward({ addr, isLocal, isTls, laddr, userNames = [] }: Forwarded): string {
  const [v, local, tls] = [`${VERSION}`, `${Number(isLocal)}`, `${Number(isTls)}`];
  const fields = new URLSearchParams({ v, addr, laddr, local, tls });
  for (const name of userNames) fields.append('user', name);
  return `${fields}`;
}

export function parseForward(text: string): Required<Forwarded> | undefined {
  const fields = new URLSearchParams(text);
  const [addr, laddr] = [fields.get('addr') ?? '', fields.get('laddr') ?? ''];
  if (fields.get('v') !== `${VERSION}` || !ADDRESS.test(addr) || !ADDRESS.test(laddr))
    return undefined;
  const [isLocal, isTls] = [fields.has('local', '1'), fields.has('tls', '1')];
  return { addr, laddr, isLocal, isTls, userNames: fields.getAll('user') };
}

/** The text of the status reply. */
export function formatAnswer(answer: Answer): string {
  if (answer.kind === 'wait') return `WAIT ${answer.reason}`;
  if (answer.kind === 'offer') return `OFFER ${answer.term}`;
  const { id, position } = answer;
  return ['ADMIT', position.term, position.offset, id ?? []].flat().join(' ');
}

/** @param line a reply with its type character. @returns undefined if it is no answer */
export function parseAnswer(line: string): Answer | undefined {
  const [kind, ...words] = line.split(' ');
  if (kind === '+WAIT') return { kind: 'wait', reason: words.join(' ') };
  const [numbers, id] = [words.slice(0, 2), words[2]];
  if (!numbers.every((word) => NUMBER.test(word)) || !ID.test(id ?? '0')) return undefined;
  const [term = 0, offset] = numbers.map(Number);
  if (term === 0) return undefined;
  if (kind === '+OFFER') return { kind: 'offer', term };
  if (kind !== '+ADMIT' || offset === undefined) return undefined;
  return { kind: 'admit', position: { term, offset }, id };
}

export function formatFields(fields: Record<string, string | number>): string {
  return Object.entries({ v: VERSION, ...fields })
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
}

export function parseFields<Word extends string, Count extends string>(
  text: string,
  words: readonly Word[],
  numbers: readonly Count[],
): (Record<Word, string> & Record<Count, number>) | undefined {
  const given = new Map(text.split(' ').map((field) => field.split('=', 2) as [string, string]));
  const allMatch = (names: readonly string[], form: RegExp) =>
    names.every((name) => form.test(given.get(name) ?? ''));
  if (given.get('v') !== `${VERSION}` || !allMatch(words, WORD) || !allMatch(numbers, NUMBER))
    return undefined;
  return Object.fromEntries([
    ...words.map((name) => [name, given.get(name)]),
    ...numbers.map((name) => [name, Number(given.get(name))]),
  ]);
}
