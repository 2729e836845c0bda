/** The client's tools, such as --scan and --pipe, have the output and exit status of redis-cli's. */
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer as listen } from 'node:net';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runClient } from '../../../src/cli/client/run-client.js';
import { createServer, type RespdServer } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { cliArgs, describeWithRedisCli, ownCli, realCli } from '../../support/redis-cli.js';

const opened = new Opened();
let server: RespdServer;
beforeAll(async () => {
  server = await createServer();
  for (let i = 0; i < 40; i++) server.call('SET', `user:${i}`, 'x'.repeat(i));
  const input = 'RPUSH "l\\xff" a b\nHSET h a b\nSADD s 1\nXADD x 1-1 a b\nARSET array 1 a\n';
  await ownCli(['-p', String(server.port)], { input });
  await ownCli(cliArgs(`-p ${server.port} ACL SETUSER limited on nopass +config|get`));
  // A rehash changes the order of SCAN. Each lookup advances it, so that it ends here.
  for (let i = 0; i < 64; i++) server.call('EXISTS', 'x');
});
afterAll(() => server.close());

/** @param normalize removes what differs between two runs */
async function compare(line: string, input = '', normalize = (text: string): unknown => text) {
  const args = cliArgs(`-p ${server.port} ${line}`);
  const results = [];
  for (const cli of [realCli, ownCli]) {
    const { err, out, status } = await cli(args, { input });
    results.push({ status, out: normalize(out), err: normalize(err) });
  }
  expect(results[1], line).toEqual(results[0]);
}

const withoutNumbers = (text: string) => text.replace(/\d+/g, 'N');

describeWithRedisCli('redis-cli tools', () => {
  test.each([
    '--scan',
    '--scan --no-raw --count 1000',
    '--scan --pattern user:1* -i 0.001',
    String.raw`--scan --quoted-pattern '"l\xff"'`,
    '--scan --count 0',
    '--scan -n 99',
    '--scan -a wrong',
    '--scan --user limited -a any',
    '--stat --user limited -a any',
  ])('%s', (line) => compare(line));

  // redis-cli lists the types in a random order.
  test.each([
    '--bigkeys',
    '--bigkeys -n 1',
    '--bigkeys --pattern user:*',
    '--memkeys',
    '--memkeys-samples 0',
  ])('%s', (line) => compare(line, '', (text) => text.split('\n').sort()));

  test.each(['', 'PING', '*2\r\n$4\r\nECHO\r\n$1\r\n\xff\r\nnonsense\r\nPING\r\n'])(
    '--pipe with %j',
    (input) => compare('--pipe', input),
  );

  test('--pipe with more input than the buffers hold', () =>
    compare('--pipe', `ECHO ${'x'.repeat(5000)}\r\n`.repeat(1000)));

  test.each(['', '--csv', '--json'])('--latency %s', (format) =>
    compare(`--latency -i 0.02 ${format}`, '', withoutNumbers),
  );

  test.each(['yes', 'no'])('--rdb with repl-diskless-sync %s', async (diskless) => {
    const source = await opened.server({
      dir: opened.folder(),
      'repl-diskless-sync': diskless,
      'repl-diskless-sync-delay': 0,
    });
    source.call('SET', 'key', 'value');
    const dir = opened.folder();
    const args = cliArgs(`-p ${source.port} --rdb ${join(dir, 'dump.rdb')}`);
    const real = await realCli(args);
    const own = await ownCli(args);
    expect({ ...own, err: withoutNumbers(own.err) }).toEqual({
      ...real,
      err: withoutNumbers(real.err),
    });
    expect(own.err).toContain(` ${readFileSync(join(dir, 'dump.rdb')).length} bytes`);
    expect((await opened.server({ dir })).call('GET', 'key')).toBe('value');
  });
});

const MARKER = 'm'.repeat(40);
test.each([
  [`\n\n$EOF:${MARKER}\r\nREDISmm.${MARKER}`, 0, 'REDISmm.'],
  ['$5\r\nREDIS*1\r\n', 0, 'REDIS'],
  [`$EOF:${MARKER}\r\nREDIS`, 1, ''],
  ['$6\r\nREDIS', 1, 'REDIS'],
  ['-NOPERM no\r\n', 1, ''],
])('--rdb - reads %j, sent a byte at a time', async (reply, status, out) => {
  const master = listen({ noDelay: true }, (socket) => {
    socket.on('error', () => {});
    socket.on('data', async (request) => {
      if (!request.includes('SYNC')) return void socket.write('+OK\r\n');
      for (const byte of reply)
        await new Promise((done) => socket.write(byte, () => setImmediate(done)));
      socket.end();
    });
  });
  await once(opened.keep(master).listen(0, '127.0.0.1'), 'listening');
  const { port } = master.address() as AddressInfo;
  expect(await ownCli(cliArgs(`-p ${port} --rdb -`))).toMatchObject({ status, out });
});

test('a failed --rdb leaves the earlier file of that name', async () => {
  const master = listen((socket) =>
    socket.on('data', (request) =>
      request.includes('SYNC') ? socket.end('$6\r\nREDIS') : socket.write('+OK\r\n'),
    ),
  );
  await once(opened.keep(master).listen(0, '127.0.0.1'), 'listening');
  const { port } = master.address() as AddressInfo;
  const dir = opened.folder();
  const file = join(dir, 'backup.rdb');
  writeFileSync(file, 'earlier');
  expect(await ownCli(cliArgs(`-p ${port} --rdb ${file}`))).toMatchObject({ status: 1 });
  expect([readdirSync(dir), readFileSync(file, 'utf8')]).toEqual([['backup.rdb'], 'earlier']);
});

test('--pipe fails when the replies stop', async () => {
  const args = cliArgs(`-p ${server.port} --pipe --pipe-timeout 1`);
  expect(await ownCli(args, { input: 'BLPOP missing 0\r\n' })).toEqual({
    status: 1,
    out: 'All data transferred. Waiting for the last reply...\nerrors: 1, replies: 0\n',
    err: 'No replies for 1 seconds: exiting.\n',
  });
});

test("--stat prints rows in redis-cli's columns", async () => {
  const own = await opened.server();
  own.call('SET', 'a', 'b');
  let text = '';
  const stdout = new Writable({
    write(bytes, _encoding, done) {
      text += bytes;
      done();
    },
  });
  const stdio = { stdin: Readable.from([]), stdout, stderr: stdout, env: {} };
  const status = runClient(cliArgs(`-p ${own.port} --stat -i 0.001`), 'redis-cli', stdio);
  await expect.poll(() => text).toContain('(+1)');
  // An error reply ends it.
  await ownCli(cliArgs(`-p ${own.port} ACL SETUSER default -info`));
  expect(await status).toBe(1);
  const [, header, row] = text.split('\n');
  expect(header).toBe(
    'keys       mem      clients blocked requests            connections          ',
  );
  expect(row).toMatch(/^1 {10}[\d.KM ]{9}1 {7}0 {7}[\d (+)]{20}[\d ]{12}$/);
});
