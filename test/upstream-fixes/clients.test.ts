// @slow
/** Upstream's fixes to the protocol, authentication, transactions, blocking and monitoring. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { RequestReader } from '../../src/resp/request-reader.js';
import { Opened } from '../support/opened.js';
import {
  ask,
  encodeCommand,
  type RespClient,
  run,
  showReply,
  text,
  wordsOf,
} from '../support/resp-client.js';

const opened = new Opened();
const start = opened.starter({ clock: 'manual' });
const as = (rules: string) => `ACL SETUSER u on nopass +@all ${rules}; AUTH u x`;
const LOG_ALL = 'CONFIG SET slowlog-log-slower-than 0';
const MANY_ERRORS = Array.from({ length: 200 }, (_, i) => `EVAL "return {err='E${i} x'}" 0`).join(
  '; ',
);

async function next(client: RespClient): Promise<string> {
  return showReply((await client.nextOutOfBand()).reply);
}

/** A title, a pipeline, and the reply to its last command. */
// biome-ignore format: one case in two lines
const REPLIES: [string, string, RegExp][] = [
  ['a key rule needs R or W (CVE-2024-31227)',
    'ACL SETUSER u %~k', /Syntax error/],
  ['a lone % is no rule (CVE-2024-51741)',
    'ACL SETUSER u (%)', /Syntax error/],
  ['ACL LIST omits alldbs (Valkey 3964)',
    'ACL LIST', /&\* \+@all/],
  ['EXEC checks keys again (Redis 15673)',
    `${as('~*')}; MULTI; ACL SETUSER u resetkeys; GET k; EXEC`, /^\[\+OK -NOPERM/],
  ['MSETEX checks all keys (Redis 14659)',
    `${as('~a')}; MSETEX 2 a 1 b 2`, /^-NOPERM/],
  ['HGETEX needs write access (Valkey 4576)',
    `${as('%R~*')}; HGETEX h PERSIST FIELDS 1 f`, /^-NOPERM/],
  ['COPY checks and logs each DB (Valkey 3801, 3888)',
    `${as('~* db=0')}; COPY a b REPLACE DB 0 DB 3; ACL LOG`, /"object" "3"/],
  ['a permission check survives missing arguments (Redis 14847)',
    `${as('~a')}; EVAL "return redis.acl_check_cmd('eval')" 0`, /^:1/],
  ['a failed AUTH has its reply in EXEC (Valkey 2287)',
    'MULTI; AUTH a b; PING; EXEC', /^\[-WRONGPASS.* \+PONG]/],
  ['CLIENT REPLY cannot shorten the reply of EXEC (Valkey 1966)',
    'MULTI; CLIENT REPLY OFF; CLIENT REPLY SKIP; PING; EXEC', /^\[(-ERR Command not allowed.*){2}\+PONG]/],
  ['a transaction may read and delete above maxmemory (Redis 12961)',
    'SET k v; CONFIG SET maxmemory 1; MULTI; GET k; DEL k; EXEC', /^\["v" :1]/],
  ['a transaction may not add data above maxmemory',
    'CONFIG SET maxmemory 1; MULTI; GET k; SET k v; EXEC', /^-EXECABORT/],
  ['overlapping later prefixes leave tracking off (Redis 15073)',
    'CLIENT TRACKING ON BCAST PREFIX a PREFIX b PREFIX bc; CLIENT GETREDIR', /^:-1/],
  ['an error cannot contain a line break (Redis 15496)',
    'FUNCTION LIST "a\\r\\n+b"', /a {2}\+b$/],
  ['no subcommands are an empty array (Valkey 3939)',
    'HELLO 3; COMMAND INFO ping', / \[]]]$/],
  ['RESET ends IMPORT-SOURCE (Valkey 3973)',
    'CONFIG SET import-mode yes; CLIENT IMPORT-SOURCE ON; RESET; CLIENT INFO', / flags=N /],
  ['the slow log hides user names and key passwords (Redis 12860)',
    `${LOG_ALL}; ACL GETUSER s; CONFIG SET tls-key-file-pass s; SLOWLOG GET 2`, /redacted.*redacted/],
  ["the slow log names a script's client (Valkey 805)",
    `${LOG_ALL}; CLIENT SETNAME me; EVAL "redis.call('ping')" 0; SLOWLOG GET 2`, /\["ping"] "\S+" "me"/],
  ['COMMANDLOG counts a reply of unknown length (Valkey 1760)',
    'SET key v; CONFIG SET commandlog-reply-larger-than 9; KEYS *; COMMANDLOG GET 1 large-reply', / :13 \["KEYS"/],
  ['the size of an empty dataset does not underflow (Valkey 3005)',
    'INFO memory', /used_memory_dataset:\d{1,9}\D/],
  ["a replica's address cannot add a line to INFO",
    'REPLCONF ip-address "a\\r\\nrole:slave"', /^-ERR/],
  ["a replica's address cannot add a field to INFO",
    'REPLCONF ip-address a,port=1', /^-ERR/],
  ['MOVE needs access to the current database (Valkey 9.1.2)',
    `SET k v; ${as('~* db=1')}; MOVE k 1`, /^-NOPERM/],
  ['COPY needs access to the current database',
    `SET k v; ${as('~* db=1')}; COPY k k DB 1`, /^-NOPERM/],
  ['the slow log redacts each command of a transaction apart (Valkey 9.1.2)',
    `${LOG_ALL}; MULTI; ACL GETUSER s; SET k v; EXEC; SLOWLOG GET 2`, /"SET" "k" "v".*redacted/],
  ['requests without their keys can be pipelined (Valkey 9.1.2)',
    'SET k v; GET; MSET k; EVAL x; GET k', /^"v"/],
  ['scripts cannot fill errorstats (Redis 13141)',
    `${MANY_ERRORS}; INFO errorstats`, /^(?!.*errorstat_E199)/s],
  ['HOTKEYS has HELP (Redis 14785)',
    'HOTKEYS HELP', /^\[\+HOTKEYS/],
];

test.each(REPLIES)('%s', async (_, lines, wanted) => {
  const client = await start();
  const replies = await client.pipeline(lines.split('; ').map(wordsOf));
  expect(showReply(replies.at(-1)!.reply)).toMatch(wanted);
});

const SET = '*3\r\n$3\r\nSET\r\n$1\r\nk\r\n';
const BAD_CRLF = '-ERR Protocol error: invalid CRLF in request';

test.each([
  ['a value longer than its length (Valkey 2872)', SET, '$2\r\néé\r\n', BAD_CRLF],
  ['a CR without LF after a value', `${SET}$1\r\nv\r`, 'x', BAD_CRLF],
  ['a wrong length in an unfinished long request', '*9000\r\n$1\r\na', 'bc', BAD_CRLF],
  [
    'an error in a later read (Redis 15795)',
    SET,
    '$x\r\n',
    '-ERR Protocol error: invalid bulk length',
  ],
  ['an inline command after empty requests (CVE-2026-27623)', '*0\r\n', '*-1\r\nPING\r\n', '+PONG'],
])('the parser handles %s', async (_, first, second, wanted) => {
  const client = await start();
  await client.request(`PING\r\n${first}`, 1);
  expect(showReply((await client.request(second, 1))[0].reply)).toBe(wanted);
});

test('a client that has not authenticated cannot pile up replies (CVE-2025-21605)', async () => {
  const { client, server } = await start({ requirepass: 'secret' });
  const other = await opened.client(server);
  await expect(other.pipeline(Array(2000).fill(['PING']))).rejects.toThrow();
  const replies = await client.pipeline([['AUTH', 'secret'], ...Array(5000).fill(['PING'])]);
  expect(replies).toHaveLength(5001);
});

test.each([
  ['AUTH secret', 50_000],
  ['HELLO 2 AUTH default secret', 8_000_000],
])('RESET keeps the pending replies: %s, GET of %i bytes', async (login, size) => {
  const setup = ['AUTH secret', `SETRANGE k ${size - 1} x`];
  const client = await opened.client(await start({ requirepass: 'secret' }, setup));
  const replies = await client.pipeline(
    [login, 'GET k', 'RESET', 'GET k'].map((line) => wordsOf(line)),
  );
  expect(replies[1].raw).toHaveLength(`$${size}\r\n\r\n`.length + size);
  expect(replies.slice(2).map(({ reply }) => showReply(reply))).toEqual([
    '+RESET',
    '-NOAUTH Authentication required.',
  ]);
});

test('queued commands count toward client-query-buffer-limit (Redis 12961)', async () => {
  const client = await start({ 'client-query-buffer-limit': '1mb' }, ['MULTI']);
  const echoes = (count: number) => Array(count).fill(`ECHO ${'x'.repeat(10_000)}`);
  expect(await run(client, ...echoes(90))).toBe('+QUEUED');
  await expect(run(client, ...echoes(30))).rejects.toThrow();
});

test.each([
  ['a protocol error', '*2\r\n$7\r\nprivate\r\n$x\r\n'],
  ['a full query buffer', encodeCommand(['SET', 'private', Buffer.alloc(2_000_000)])],
])('hide-user-data-from-log covers %s (Valkey 1889)', async (_, bytes) => {
  const lines: string[] = [];
  const note = (line: string) => void lines.push(line);
  const client = await start({
    'hide-user-data-from-log': true,
    'client-query-buffer-limit': '1mb',
    loglevel: 'verbose',
    log: { verbose: note, warning: note },
  });
  client.stream.write(bytes);
  await client.closed();
  expect(lines.join()).toContain('*redacted*');
  expect(lines.join()).not.toContain('private');
});

test.each([
  ['ACL SETUSER u resetchannels', ''],
  ['ACL LOAD', 'user u on nopass +@all'],
  ['ACL LOAD', ''],
])('%s may disconnect its own client (Redis 13274; Valkey 3182, 3800)', async (line, users) => {
  const aclfile = join(opened.folder(), 'users.acl');
  writeFileSync(aclfile, users);
  const client = await start({ aclfile }, [...as('&*').split('; '), 'HELLO 3']);
  client.stream.write(`SUBSCRIBE c\r\n${line}\r\n`);
  await client.closed();
  expect(await ask(await opened.client(client), 'PUBLISH c m')).toBe(':0');
});

test('hide-user-data-from-log covers the name of a configured user (Redis 14645)', async () => {
  const lines: string[] = [];
  const log = { notice: (line: string) => void lines.push(line) };
  await start({ 'hide-user-data-from-log': true, user: ['private off'], log });
  expect(lines.join()).toContain("The user '*redacted*' is disabled");
});

test('MONITOR escapes quotes and backslashes (Valkey 2036)', async () => {
  const monitor = await start({}, ['MONITOR']);
  await ask(await opened.client(monitor), 'ECHO a"b\\c');
  expect(await next(monitor)).toContain('"a\\"b\\\\c"');
});

test('a large message to its own publisher arrives whole (Valkey 4253)', async () => {
  const client = await start({}, ['HELLO 3']);
  const message = 'm'.repeat(200_000);
  client.write('SUBSCRIBE', 'c');
  await next(client);
  expect(await ask(client, `PUBLISH c ${message}`)).toBe(':1');
  expect((await client.nextOutOfBand()).raw.toString()).toContain(`$200000\r\n${message}\r\n`);
});

test('a redirection to a closing client is reported as broken (Valkey 1823)', async () => {
  const client = await start({}, ['HELLO 3']);
  const id = (await ask(await opened.client(client), 'CLIENT ID')).slice(1);
  await client.run(
    `CLIENT TRACKING ON REDIRECT ${id}`,
    'GET k',
    'MULTI',
    `CLIENT KILL ID ${id}`,
    'SET k v',
    'EXEC',
  );
  expect(await next(client)).toContain('tracking-redir-broken');
});

/** Starts a server, runs `lines`, and lets a second client block on `request`. */
async function withBlocked(lines: string[], request: string) {
  const admin = await start({}, lines);
  const blocked = await opened.client(admin);
  const id = (await run(blocked, 'CLIENT NO-TOUCH ON', 'CLIENT ID')).slice(1);
  blocked.stream.write(request);
  await expect.poll(() => admin.field('blocked_clients')).toBe(1);
  return { admin, blocked, id };
}

test('a paused command cannot be unblocked, and later times out (Redis 14164, 14165)', async () => {
  const { admin, blocked, id } = await withBlocked(['CLIENT PAUSE 9000 WRITE'], 'BLPOP l 1\r\n');
  expect(await admin.ask(`CLIENT UNBLOCK ${id}`)).toBe(':0');
  await admin.run('CLIENT UNPAUSE');
  await expect.poll(() => admin.field('total_blocking_keys')).toBe(1);
  admin.server.advance(1100);
  expect(await next(blocked)).toMatch(/^n/);
});

test('a blocked NO-TOUCH client is served, and finishes a partial request (Valkey 2347, 4531)', async () => {
  const { admin, blocked } = await withBlocked([], `BLPOP l 0\r\n${SET}`);
  await admin.run('RPUSH l a');
  expect(await next(blocked)).toBe('["l" "a"]');
  blocked.stream.write('$1\r\nv\r\n');
  expect(await next(blocked)).toBe('+OK');
});

test('a command that blocks again keeps its deadline (Redis 13004)', async () => {
  const read = 'XREADGROUP GROUP g c BLOCK 1000 STREAMS s >';
  const { admin, blocked } = await withBlocked(['XGROUP CREATE s g $ MKSTREAM'], `${read}\r\n`);
  admin.server.advance(800);
  await admin.run('MULTI', 'XADD s * f v', read, 'EXEC');
  admin.server.advance(300);
  expect(await next(blocked)).toMatch(/^n/);
});

test('blocked clients may be evicted while they are served (CVE-2026-23479, Redis 15594)', async () => {
  const move = 'BLMOVE l l LEFT LEFT 0\r\n';
  const { admin } = await withBlocked(['CLIENT NO-EVICT ON'], move);
  (await opened.client(admin)).stream.write(move);
  await expect.poll(() => admin.field('blocked_clients')).toBe(2);
  await admin.run(
    'MULTI',
    `RPUSH l ${'x'.repeat(400_000)}`,
    'CONFIG SET maxmemory-clients 1',
    'EXEC',
  );
  expect([await admin.field('blocked_clients'), await admin.ask('LLEN l')]).toEqual([0, ':1']);
});

test('WAIT does not cut its count to 32 bits (Valkey 3407)', async () => {
  const { admin } = await withBlocked([], 'WAIT 4294967296 0\r\n');
  admin.server.advance(2000);
  expect(await admin.field('blocked_clients')).toBe(1);
});

test('RANDOMKEY ends during a pause although all keys have expired (Redis 13863)', async () => {
  const client = await start({}, ['SET k v PX 10', 'CLIENT PAUSE 9000 WRITE']);
  client.server.advance(20);
  expect(await text(client, 'RANDOMKEY')).toBe('k');
});

const LONG_NAME = 'n'.repeat(1000);

test.each([
  ['watched keys (Valkey 3359)', 'PING', 'WATCH'],
  ['tracking prefixes (Valkey 2360)', 'HELLO 3', 'CLIENT TRACKING ON BCAST PREFIX'],
  ['queued commands (Redis 15163)', 'MULTI', 'GET'],
])("a client's memory includes its %s", async (_, first, command) => {
  const client = await start({}, [first]);
  await client.run(...Array.from({ length: 200 }, (_, i) => `${command} ${i}${LONG_NAME}`));
  const list = await text(await opened.client(client), 'CLIENT LIST');
  const bytes = Number(/tot-mem=(\d+)/.exec(list)![1]);
  expect(bytes).toBeGreaterThan(200_000);
  expect(bytes).toBeLessThan(1_000_000);
});

test('a client that evicts itself finishes its transaction (Valkey 5435)', async () => {
  const admin = await start({}, ['CLIENT NO-EVICT ON']);
  const client = await opened.client(admin);
  await run(
    client,
    'MULTI',
    'CONFIG SET maxmemory-clients 1',
    'SETRANGE k 9000000 v',
    'GET k',
    'SET done 1',
  );
  client.write('EXEC');
  await client.closed();
  expect(await admin.ask('GET done')).toBe('"1"');
});

test.each([
  'AUTH u secret extra',
  'HELLO 9 AUTH u secret',
  'HELLO 3 wrong AUTH u secret',
  'HELLO 3 AUTH secret',
  'MIGRATE 127.0.0.1 0 k 0 1 wrong AUTH secret',
  'MIGRATE 127.0.0.1 0 k 0 1 AUTH secret AUTH other wrong',
  'MIGRATE 127.0.0.1 0 k 0 1 AUTH2 secret',
  'MIGRATE 127.0.0.1 0 k 0 1 KEYS a AUTH secret',
])('MONITOR and the slow log hide the password of the refused %s (Valkey 7.2.16)', async (line) => {
  const monitor = await start({}, [LOG_ALL, 'MONITOR']);
  const client = await opened.client(monitor);
  expect(await ask(client, line)).toMatch(/^-/);
  expect(await run(client, 'PING', 'SLOWLOG GET')).not.toContain('secret');
  expect(await next(monitor)).not.toContain('secret');
});

test('a command that has blocked counts as one call (Valkey 526)', async () => {
  const { admin } = await withBlocked([LOG_ALL], 'BLPOP l 0\r\n');
  await admin.run('RPUSH l a');
  expect(await admin.ask('INFO commandstats')).toContain('cmdstat_blpop:calls=1,');
  expect((await admin.ask('SLOWLOG GET -1')).match(/BLPOP/g)).toHaveLength(1);
});

test.each([
  ['an argument of 2 GiB (Redis 12955, Valkey 5133)', [2 ** 31], 'invalid bulk length'],
  ['an argument that starts beyond 2 GiB', [2 ** 30, 2 ** 30, 1], 'too big request'],
])('the parser refuses %s, whatever its limit', (_, lengths, error) => {
  // Only the pages that are written take memory.
  const request = Buffer.allocUnsafe(2 ** 31 + 100);
  let end = 0;
  const append = (text: string) => (end += Buffer.from(text).copy(request, end));
  append(`*${lengths.length}\r\n`);
  for (const length of lengths) {
    append(`$${length}\r\n`);
    end += length;
    append('\r\n');
  }
  const reader = new RequestReader();
  reader.maxBulkLength = 2 ** 40;
  reader.parse(request, 0, end, true);
  expect(reader.error).toContain(error);
});
