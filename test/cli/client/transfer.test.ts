// @slow
/** `--export` and `--import`: files, reports, databases and clusters. */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { Nodes } from '../../cluster/nodes.js';
import { distFile } from '../../support/dist.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { cliArgs, ownCli } from '../../support/redis-cli.js';

const opened = new Opened();
const nodes = new Nodes(opened);
const cli = ({ port }: { port: number }, line: string, input = '') =>
  ownCli(cliArgs(`-p ${port} ${line}`), { input }, 'respd cli');
const failure = (text: string) => ({ status: 1, err: expect.stringContaining(text) });

function oldFile(): string {
  const path = join(opened.folder(), 'keys.redis');
  writeFileSync(path, 'old', { mode: 0o600 });
  return path;
}

test('copies matching keys between databases, and reports what it skips', async () => {
  const server = await opened.start({}, ['SET a1 mine', 'SELECT 2', 'MSET a1 1 a2 2 b 3']);
  const file = oldFile();
  expect((await cli(server, `-n 2 --export ${file} --pattern a*`)).err).toBe(
    'Exported 2 keys from database 2.\nOther databases with keys: 0. Choose one with -n.\n',
  );
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(await cli(server, `--import ${file}`)).toMatchObject({
    status: 0,
    err: 'Imported 1 key into database 0.\nSkipped 1 key that existed (see --replace):\n  "a1"\n',
  });
  await cli(server, `--import ${file} --replace`);
  expect((await cli(server, 'MGET a1 a2 b')).out).toBe('1\n2\n\n');
  await server.run('CONFIG SET maxmemory 1');
  expect(await cli(server, `--import ${file} --replace`)).toMatchObject(failure('"a2": OOM'));
});

test('an export leaves the idle times, and warns of a disconnected replica', async () => {
  const { ask, port, run, server } = await opened.start({ clock: 'manual' }, ['SET k v']);
  await server.advance(60_000);
  await run(`REPLICAOF 127.0.0.1 ${await freePort()}`);
  expect((await cli({ port }, '--export -')).err).toMatch(/not connected.*\nExported 1 key/);
  expect(await ask('OBJECT IDLETIME k')).toBe(':60');
});

test('an export warns of the compaction rules that it lacks', async () => {
  const server = await opened.start({}, ['TS.CREATE raw', 'TS.CREATE hourly']);
  expect((await cli(server, '--export -')).err).not.toContain('compaction');
  await server.run('TS.CREATERULE raw hourly AGGREGATION avg 3600000');
  expect((await cli(server, '--export -')).err).toContain('compaction rules of 2 time series');
});

test.each([
  ['trailing spaces', ' \t\n'],
  ['trailing spaces and CRLF', '  \r\n'],
  ['lines of spaces', '\n   \n'],
  ['indentation', '\n  '],
])('an export with %s is imported, with the spaces in its values', async (_, lineEnd) => {
  const server = await opened.start({ data: { ' k ': ' v ' } });
  const file = (await cli(server, '--export -')).out.replaceAll('\n', lineEnd);
  await server.run('FLUSHALL');
  expect((await cli(server, '--import -', ` \n${file}`)).status).toBe(0);
  expect(server.server.call('GET', ' k ')).toBe(' v ');
});

test('a failed or interrupted export leaves the old file', async () => {
  const server = await opened.start({ user: 'r on >p ~a +@read' }, ['MSET a 1 b 2']);
  const file = oldFile();
  expect(await cli(server, `--user r -a p --export ${file}`)).toMatchObject(failure('"b": NOPERM'));
  let isDone = false;
  const running = cli(server, `--export ${file}`).finally(() => {
    isDone = true;
  });
  while (!isDone && readdirSync(dirname(file)).length === 1) await new Promise(setImmediate);
  process.listeners('SIGINT').at(-1)!('SIGINT');
  expect(await running).toMatchObject(failure('interrupted'));
  expect(readdirSync(dirname(file))).toEqual(['keys.redis']);
  expect(readFileSync(file, 'utf8')).toBe('old');
});

test('a truncated file or a wrong argument imports nothing', async () => {
  const data = Object.fromEntries(Array.from({ length: 150 }, (_, i) => [i, i]));
  const server = await opened.start({ data });
  const file = oldFile();
  writeFileSync(file, (await cli(server, '--export -')).out.replace('# End of export\n', ''));
  for (const [rest, text] of [
    ['', 'truncated'],
    ['x', 'No such file'],
    [' --pattern a', 'no pattern'],
    [' more', 'no argument'],
    [' --export -', 'mutually exclusive'],
  ] as const)
    expect(await cli(server, `-n 1 --import ${file}${rest}`)).toMatchObject(failure(text));
  expect((await cli(server, '-n 1 DBSIZE')).out).toBe('0\n');
});

test('the built client converts a payload that is large enough for the SIMD kernels', async () => {
  const server = await opened.start({ rdbcompression: false }, [
    `HSETEX h EX 600 FIELDS 1 f ${'x'.repeat(2_000_000)}`,
  ]);
  const args = [distFile('main.js'), ...cliArgs(`cli -p ${server.port} --export -`)];
  const { stdout } = await promisify(execFile)(process.execPath, args, { maxBuffer: 2 ** 22 });
  await cli(server, '-n 1 --import -', stdout);
  expect((await cli(server, '-n 1 HSTRLEN h f')).out).toBe('2000000\n');
});

test('covers a whole cluster, or fails', async () => {
  const single = await opened.start({}, ['MSET foo 1 bar 2']);
  const { out } = await cli(single, '--export -');
  const [a, b] = await nodes.masters(2);
  await b.ask(`CLUSTER SETSLOT 5061 IMPORTING ${a.id}`);
  await a.ask(`CLUSTER SETSLOT 5061 MIGRATING ${b.id}`);
  expect((await cli(a.server, '--import -', out)).err).toBe('Imported 2 keys into database 0.\n');
  expect(await cli(a.server, '--export -')).toMatchObject(failure('Slots are moving'));
  for (const node of [b, a]) await node.ask(`CLUSTER SETSLOT 5061 NODE ${b.id}`);
  await a.ask('SET b 3');
  await cli(single, '-n 1 --import -', (await cli(a.server, '--export -')).out);
  expect((await cli(single, '-n 1 MGET foo bar b')).out).toBe('1\n2\n3\n');
  await nodes.stop(b);
  expect(await cli(a.server, '--export -')).toMatchObject(failure(b.address));
});

test('on a terminal, `--export FILE` replaces the file without a question', async () => {
  const server = await opened.server({ data: { a: 1 } });
  const file = oldFile();
  const args = cliArgs(`-p ${server.port} --export ${file}`);
  const { err } = await ownCli(args, { input: 'n\n', isTTY: true }, 'respd cli');
  expect(err).toContain('Exported 1 key from database 0.');
  expect(readFileSync(file, 'utf8')).toContain('RESTORE');
});

test('an export says that only the last pattern counts', async () => {
  const server = await opened.server({ data: { a: 1, b: 2 } });
  expect((await cli(server, '--export - --pattern a --pattern b')).err).toMatch(
    /only the last pattern counts, which is "b"\.\nExported 1 key/,
  );
});

test('an import warns if the server evicts keys', async () => {
  const data = Object.fromEntries(Array.from({ length: 300 }, (_, i) => [i, 'v'.repeat(20_000)]));
  const { out } = await cli(await opened.server({ data }), '--export -');
  const cache = await opened.server({ maxmemory: '4mb', 'maxmemory-policy': 'allkeys-lru' });
  const { err } = await cli(cache, '--import -', out);
  expect(Number(/has evicted (\d+) keys/.exec(err)[1])).toBe(300 - cache.keys().length);
});

test.each(['little', 'big'])('an import reads UTF-16 in %s-endian order', async (order) => {
  const server = await opened.server({ data: { k: 'v' } });
  const text = (await cli(server, '--export -')).out.replaceAll('\n', '\r\n');
  const bytes = Buffer.from(`\ufeff${text}`, 'utf16le');
  const file = oldFile();
  writeFileSync(file, order === 'big' ? bytes.swap16() : bytes);
  expect((await cli(server, `-n 1 --import ${file}`)).err).toContain('Imported 1 key');
});
