/** The differences that remain with `emulate`. docs/emulation-design.md gives the reasons. */
import { type Exchange, isError } from '../../differential/exchange.js';
import { type Peer, showsKnownBug } from '../../differential/known-bugs.js';
import { showReply } from '../../support/resp-client.js';
import { STREAM_FACTS } from './comparison.js';

/** Each pattern matches `peer: request => respd's reply <> the peer's`. */
const OF_ONE_REPLY = [
  // Skipped checks.
  /^Redis (6.2|7.[02])\S*: bit(count|pos) .* => -ERR syntax/is,
  /^Redis 6\S*: (geo\w+|command getkeys|client caching|xinfo) .* => -ERR/is,
  /^Valkey \S*: hp?(ttl|expiretime) .* => -ERR Mandatory/is,
  // Bugs.
  /^Redis 6\S*: [lr]pop .* => (\[\]|null-array|-WRONGTYPE.*) <> null/is,
  /^Redis (6.2|7.0)\S*: b?z.* <> .*[",]-0\b(?!\.)/is,
  /: exec => -CROSSSLOT.* <> null/is,
  // Descriptions of the server itself.
  /^Redis (6.2|7.0)\S*: acl (getuser v|list) => [^-]/is,
  /: (arinfo|object encoding|command getkeys\w*|client list .*id) .* => [^-].* <> [^-]/is,
  /^Valkey \S*: cluster shards => \[/is,
];
/** One server runs what the other refuses, so the rest of the history may differ too. */
const OF_THE_DATA = [
  /^Redis 6.* => -ERR Unknown subcommand.* <> \+QUEUED$/s,
  /^Redis 6\S*: (p?expire(at)?|acl setuser|sort) .* => -ERR.* <> [^-]/is,
  /^Redis (6.2|7.0)\S*: xsetid .* => -ERR.* <> \+OK/is,
  /^Valkey \S*: msetex .* => -CROSSSLOT/is,
  /: pfmerge .* => -NOPERM/is,
  /^Redis 6.2: xgroup .* <> -(OOM|NOREPLICAS)/is,
  /^Redis 8.6: z.* <> -ERR min or max is not a float/is,
  /^Redis 7.4: hp?expire(at)? .* <> -OOM/is,
  /^Valkey \S*: lrem .* -9223372036854775808 .* <> -ERR value is out of range/is,
];

/** The differences of one history that are not listed. Two errors may differ in their texts. */
export function unexplained(peer: Peer, differences: readonly Exchange[]): string[] {
  const lines: string[] = [];
  for (const one of differences) {
    const [ours, theirs] = [one.ours, one.theirs].map(({ reply }) => showReply(reply));
    const line = `${peer}: ${one.request.join(' ')} => ${ours} <> ${theirs}`;
    if (OF_THE_DATA.some((pattern) => pattern.test(line))) break;
    if (isError(one.ours) && isError(one.theirs)) continue;
    if (OF_ONE_REPLY.some((pattern) => pattern.test(line))) continue;
    // The rule for XINFO's bug overlooks pending entries and the names of some fields.
    const isBug =
      one.form?.words[0] === 'XINFO' ? sameButLag(ours, theirs) : showsKnownBug(peer, one);
    if (!isBug) lines.push(line);
  }
  return lines;
}

/** The first keyspace notification that differs, with the requests that name its key. */
export function differentEvents(peer: Peer, { events, requests }): string[] {
  const lines: string[][] = requests.map((words) => words.map((word) => word.toString('latin1')));
  const [ours, theirs] = events.map((all: string[]) => comparableEvents(peer, all, lines));
  const longer = ours.length > theirs.length ? ours : theirs;
  const at = longer.findIndex((_, i) => ours[i] !== theirs[i]);
  if (at < 0) return [];
  const keys = [ours[at], theirs[at]].map((event) => event?.replace(/^\S+ /, ''));
  const related = lines.filter((words) => words.some((word) => keys.includes(word)));
  const shown = related.map((words) => words.map((word) => shortened(word)).join(' ')).join('; ');
  return [`${peer}: ${shortened(ours[at], 50)} <> ${shortened(theirs[at], 50)}, in: ${shown}`];
}

function comparableEvents(peer: Peer, events: string[], requests: string[][]): string[] {
  const isValkey = peer.startsWith('Valkey');
  if (isValkey && !requests.some(([name]) => name.toUpperCase() === 'MSETEX')) return events;
  // A key that is stored with an expiry time in the past expires at some later moment.
  const skipped = peer === 'Redis 6.2' ? /:(expired|xgroup-\w+consumer) / : /:expired /;
  const kept = events.filter((event) => !skipped.test(event));
  // Valkey's MSETEX notifies `set` before `expire`.
  return isValkey ? kept.toSorted() : kept;
}

function shortened(word = '', length = 20): string {
  return word.slice(0, length).replace(/[^ -~]/g, '?');
}

function sameButLag(...replies: string[]): boolean {
  const [ours, theirs] = replies.map((reply) =>
    reply.replace(STREAM_FACTS, '').replace(/(?<="(entries-read|lag)":? )[\w:-]+/g, ''),
  );
  return ours === theirs;
}
