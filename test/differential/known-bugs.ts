/**
 * The known bugs of the servers that respd is compared with. respd has the corrected behavior at
 * every `redis-version`, and test/upstream-fixes asserts it. Deliberate changes between versions
 * are in versions.ts.
 */

import { strictInteger } from '../../src/server/config/c-numbers.js';
import { findDirective } from '../../src/server/config/directives/index.js';
import { sameButProgress } from './collection-agreements.js';
import { type Exchange, elementsOf, errorText, errorTexts, isError } from './exchange.js';
import { isSince } from './forms.js';

type Product = 'Redis' | 'Valkey';
/** Such as `Redis 8.8.0`. */
export type Peer = `${Product} ${string}`;
type Words = readonly (string | Buffer)[];

interface KnownBug {
  /** Matches the start of the request in upper case, with a space after each word. */
  readonly requests: RegExp;
  readonly what: string;
  /** The products that have the bug, each with its first version that is known not to. */
  readonly before: Partial<Record<Product, string>>;
  /** The pull request, if it is known. */
  readonly fix?: string;
  /** Whether the request, in upper case, hits the bug. It is then not compared. */
  readonly hits?: (words: readonly string[]) => boolean;
  /** Whether two replies differ in just this bug. The data must stay the same. */
  readonly explains?: (exchange: Exchange) => boolean;
  /** How the tests keep clear of a bug that no single request shows. */
  readonly workaround?: string;
}

/** Later than any release. */
const UNFIXED = '999';
const always = () => true;

const KNOWN_BUGS: readonly KnownBug[] = [
  {
    requests: /^LSET /,
    what: 'The index is cut to 32 bits, from Redis 7.2 on.',
    before: { Redis: '8.10', Valkey: UNFIXED },
    fix: 'Redis 15407',
    hits: (words) => Math.abs(Number(words[2])) >= 2 ** 31,
  },
  {
    requests: /^BITFIELD(_RO)? .* #-?\d{18}/,
    what: 'The product of an index and a width wraps around.',
    before: { Redis: '8.10', Valkey: UNFIXED },
    fix: 'Redis 15433',
    hits: always,
  },
  {
    requests: /^BIT(COUNT|POS) /,
    what: 'The range is checked only if the key is a string.',
    before: { Redis: '7.4' },
    fix: 'Redis 11734',
    hits: (words) => {
      const range = words.slice(words[0] === 'BITPOS' ? 3 : 2);
      return range.some((word, i) =>
        i < 2 ? strictInteger(word) === undefined : i > 2 || !/^(BIT|BYTE)$/.test(word),
      );
    },
  },
  {
    requests: /^LTRIM /,
    what: 'A trim that removes nothing counts as a change for WATCH and tracking.',
    before: { Redis: UNFIXED, Valkey: '9.0.1' },
    fix: 'Valkey 2787',
    workaround: 'collection-rules.ts changes the key first.',
  },
  {
    requests: /^BITFIELD .* FAIL /,
    what: 'A failed write that grows the string is no change for WATCH and tracking.',
    before: { Redis: UNFIXED, Valkey: UNFIXED },
    workaround: 'collection-rules.ts changes the key first.',
  },
  {
    requests: /^RESTORE(-ASKING)? /,
    what: 'A relative TTL overflows, and the key is deleted.',
    before: { Redis: '8.12', Valkey: UNFIXED },
    fix: 'Redis 15756',
    hits: (words) => Number(words[2]) + Date.now() >= 2 ** 63 && !words.includes('ABSTTL'),
  },
  {
    requests: /^ARLASTITEMS /,
    what: 'Each empty slot in the reply hides one of the oldest elements.',
    before: { Redis: '8.12' },
    fix: 'Redis 15875',
    explains: ({ request, ours, theirs }) => {
      const [our, their] = [elementsOf(ours.reply), elementsOf(theirs.reply)];
      const newest = request.length > 3 ? our.slice(0, their.length) : our.slice(-their.length);
      return their.some((one) => one.startsWith('null')) && newest.join() === their.join();
    },
  },
  {
    requests: /^AR.* (-0+[1-9]|-\d{19}|\s-[1-9])/s,
    what: 'A negative index that is not a canonical 64-bit integer wraps around.',
    before: { Redis: UNFIXED },
    hits: always,
  },
  {
    requests: /^X.* (ENTRIESADDED|RETRYCOUNT) 92233720368547758/s,
    what: 'The counter later wraps around to a negative number.',
    before: { Redis: UNFIXED, Valkey: UNFIXED },
    hits: always,
  },
  {
    requests: /^X.*\d-\s*-\d/s,
    what: 'A negative sequence number that is not a canonical 64-bit integer wraps around.',
    before: { Redis: UNFIXED, Valkey: UNFIXED },
    hits: always,
  },
  {
    requests: /^ZINTER(STORE)? .* WEIGHTS /s,
    what: 'Zero times infinity counts as 0 only in the smallest input.',
    before: { Redis: UNFIXED, Valkey: '9.1.3' },
    fix: 'Valkey 4997',
    hits: (words) =>
      words.slice(words.indexOf('WEIGHTS')).some((word) => Number(word) === 0 || /INF/.test(word)),
  },
  {
    requests: /^H(PERSIST|GETDEL) /,
    what: 'Any word is taken for FIELDS.',
    before: { Valkey: '9.1.2' },
    fix: 'Valkey 4049 and 4300',
    hits: (words) => words[2] !== 'FIELDS',
  },
  {
    requests: /^HPERSIST /,
    what: 'The error for a key of another type follows the header of an array.',
    before: { Valkey: '9.1' },
    hits: always,
  },
  {
    requests: /^CONFIG GET /,
    what: 'notify-keyspace-events is shown without n, o and c if it has A.',
    before: { Redis: '8.12', Valkey: UNFIXED },
    fix: 'Redis 16142',
    workaround: 'rules.ts has no such value.',
  },
  {
    requests: /^CONFIG SET /,
    what: 'A directive and its alias are not duplicates.',
    before: { Redis: '8.10' },
    fix: 'Redis 15322',
    hits: (words) => {
      const named = [...new Set(words)].flatMap((word) => findDirective(word)?.primary ?? []);
      return new Set(named).size < named.length;
    },
  },
  {
    requests: /^SET /,
    what: 'GET with a malformed digest gets two replies.',
    before: { Redis: UNFIXED },
    hits: (words) =>
      words.includes('GET') &&
      words.some((word, i) => word.startsWith('IFD') && words[i + 1]?.length !== 16),
    workaround: 'permutations/requests.ts has only well-formed digests.',
  },
  {
    requests: /^FUNCTION LIST /,
    what: 'A line break in an argument is echoed, and splits the error into two replies.',
    before: { Redis: '8.10' },
    hits: (words) => words.some((word) => /[\r\n]/.test(word)),
  },
  {
    requests: /^(COMMAND GETKEYS(ANDFLAGS)?|ACL DRYRUN \S+) PFMERGE /,
    what: 'The key of a PFMERGE without sources is not found, and so not checked.',
    before: { Redis: '8.8', Valkey: UNFIXED },
    hits: (words) => words.at(-2) === 'PFMERGE',
  },
  {
    requests: /^XINFO (GROUPS|STREAM) /,
    what: 'entries-read and the lag are wrong after a trim, and entries-read is not capped.',
    before: { Redis: '8.8' },
    explains: sameButProgress,
  },
  {
    requests: /^XINFO (GROUPS|STREAM) /,
    what: 'The lag becomes negative after an ENTRIESREAD that is too high.',
    before: { Redis: UNFIXED },
    workaround: 'consumer-lag.long.ts compares a history up to that point.',
  },
  {
    requests: /^(COMMAND GETKEYS(ANDFLAGS)?|ACL DRYRUN \S+) (GEORADIUS|SORT|XREAD)/,
    what: 'A repeated option, or a name that looks like one, hides the keys that are used.',
    before: { Redis: '8.8.2', Valkey: '9.1.2' },
    fix: 'Redis 15478, Valkey 3971',
    hits: (words) =>
      / (STORE|STREAMS).* \1| STORE (BY|GET|LIMIT)\b|GROUP (\S* )?STREAMS/s.test(words.join(' ')),
  },
  {
    requests: /^(COMMAND GETKEYS(ANDFLAGS)?|ACL DRYRUN \S+) XREAD/,
    what: 'A malformed request has keys for permissions, but none for routing.',
    before: { Redis: '8.8.2', Valkey: UNFIXED },
    fix: 'Redis 15478',
    hits: (words) =>
      !/ XREAD(GROUP)?( NOACK| (BLOCK|COUNT|GROUP \S*) \S*)* STREAMS( \S* \S*)+$/.test(
        words.map((word) => word.replace(/\s/g, '_')).join(' '),
      ),
  },
  {
    requests: /^ACL DRYRUN \S+ X(AUTO)?CLAIM /,
    what: 'Entries are returned to a user who may only write the key.',
    before: { Redis: UNFIXED, Valkey: UNFIXED },
    hits: (words) => !words.includes('JUSTID', 8),
  },
  {
    requests: /^X(ADD|TRIM) .* MINID /,
    what: 'A trim can leave a node without live entries.',
    before: { Redis: '8.12', Valkey: UNFIXED },
    fix: 'Redis 15815',
    workaround: 'collection-agreements.ts does not compare the numbers of nodes.',
  },
  {
    requests: /^MULTI /,
    what: 'Above maxmemory, even commands that need no memory are not queued.',
    before: { Redis: '7.4' },
    fix: 'Redis 12961',
    workaround: 'eviction.long.ts queues only commands that need memory.',
  },
  {
    requests: /^/,
    what: 'The CRLF after an argument is not checked.',
    before: { Redis: UNFIXED, Valkey: '9.0.5' },
    fix: 'Valkey 2872',
    workaround: 'test/fuzz/protocol.long.ts skips such streams.',
  },
  {
    requests: /^CLIENT REPLY /,
    what: "In a transaction, OFF and SKIP leave elements out of EXEC's array.",
    before: { Redis: UNFIXED, Valkey: '9.0' },
    fix: 'Valkey 1966',
    workaround: 'rules.ts excludes the command.',
  },
  {
    requests: /^COMMAND (INFO |$)/,
    what: 'In RESP3, an empty list of subcommands is a set.',
    before: { Redis: UNFIXED, Valkey: '9.1.1' },
    fix: 'Valkey 3939',
    workaround: 'rules.ts excludes the command.',
  },
  {
    requests: /^XAUTOCLAIM /,
    what: 'Memory for COUNT entries is allocated first, so the reply depends on the machine.',
    before: { Redis: UNFIXED },
    hits: (words) => words.some((word) => Number(word) >= 2 ** 31),
  },
  {
    requests: /^/,
    what: 'A timeout that overflows is taken for a negative one.',
    before: { Redis: '7.2' },
    explains: errorTexts(/^ERR timeout is out of range$/, /^ERR timeout is negative$/),
  },
  {
    requests: /^HINCRBYFLOAT .* [+-]?INF/s,
    what: 'The refused increment leaves an empty hash.',
    before: { Redis: '7.0' },
    hits: always,
  },
  {
    requests: /^SETRANGE .* 92233720368547758/s,
    what: 'The end of the range overflows, and the server crashes.',
    before: { Redis: '7.0' },
    hits: always,
  },
  {
    requests: /^CLIENT TRACKING (.*PREFIX){3}/s,
    what: 'An overlap between later prefixes gets both an error and OK.',
    before: { Redis: '8.8' },
    workaround: 'test/interchange/emulated/histories.ts sends at most two.',
  },
  {
    requests: /^B[LRZ]/,
    what: 'A timeout that is rounded down to 0 ms, or that overflows, never ends.',
    before: { Redis: '7.0' },
    hits: (words) => words.some((word) => Math.abs(Number(word)) <= 0.001 || /INF|E\d/.test(word)),
  },
  {
    requests: /^CLIENT PAUSE /,
    what: 'The end of the pause overflows.',
    before: { Redis: '7.2' },
    explains: ({ ours, theirs }) =>
      errorText(ours) === 'ERR timeout is out of range' && !isError(theirs),
  },
  {
    requests: /^Z(ADD|INCRBY|INTERSTORE|UNIONSTORE) /,
    what: 'SORT later refuses a subnormal score as out of range.',
    before: { Redis: UNFIXED },
    hits: (words) => words.includes('4.9E-324'),
  },
  {
    requests: /^ZINCRBY /,
    what: 'Redis 8.8 takes a decimal beyond the range of doubles for infinity or zero.',
    before: { Redis: UNFIXED },
    hits: ([, , score = '']) =>
      /^[^E]*[1-9].*E/.test(score) && [0, Infinity].includes(Math.abs(Number(score))),
  },
  {
    requests: /^SORT(_RO)? /,
    what: 'An ERANGE that another command left in errno is taken for its own.',
    before: { Redis: UNFIXED },
    workaround: 'collection-rules.ts sends an SSCAN first, which clears it.',
  },
  {
    requests: /^(AUTH|HELLO) /,
    what: 'Redis 7 does not answer a wrong password that follows other requests in one write.',
    before: { Redis: UNFIXED },
    workaround: 'rules.ts sends them alone.',
  },
  {
    requests: /^\w+\0/,
    what: 'A command name is hashed whole but compared up to a NUL, and so found by chance.',
    before: { Redis: UNFIXED },
    workaround: 'requests.ts has no such name.',
  },
  {
    requests: /^ARGREP /,
    what: 'Assertions in a group that can match nothing are mishandled.',
    before: { Redis: UNFIXED },
    workaround: 'array-regex.long.ts puts each assertion next to a required byte.',
  },
  {
    requests: /^VADD .* SETATTR {2}/,
    what: 'A new element keeps an empty attribute, which otherwise means none.',
    before: { Redis: UNFIXED },
    hits: always,
  },
];

/** Whether this peer handles the request wrongly, so that it must not be compared. */
export function hitsKnownBug(peer: Peer, request: Words): boolean {
  const words = upperCase(request);
  return bugsOf(peer, words).some(({ hits }) => hits?.(words));
}

/** Whether a bug of this peer explains why the replies differ. */
export function showsKnownBug(peer: Peer, exchange: Exchange): boolean {
  return bugsOf(peer, upperCase(exchange.request)).some(({ explains }) => explains?.(exchange));
}

function bugsOf(peer: Peer, words: readonly string[]): KnownBug[] {
  const [product, version] = peer.split(' ') as [Product, string];
  const line = `${words.join(' ')} `;
  return KNOWN_BUGS.filter(
    ({ before, requests }) => requests.test(line) && !isSince(version, before[product] ?? '0'),
  );
}

function upperCase(request: Words): string[] {
  return request.map((word) => word.toString('latin1').toUpperCase());
}
