// @slow
/** As redis-cli, the client runs commands with the output and exit status of the real one. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createServer, type RespdServer } from '../../../src/index.js';
import { USES_INTERNALS } from '../../../src/platform/internals.js';
import { type Certificates, makeCertificates } from '../../support/certificates.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import {
  type CliSetting,
  cliArgs,
  describeWithRedisCli,
  ownCli,
  realCli,
} from '../../support/redis-cli.js';

const opened = new Opened();
let server: RespdServer;
beforeAll(async () => {
  server = await createServer();
  await ownCli(cliArgs(`-p ${server.port} ACL SETUSER ann on >p@ss +@all ~*`));
});
afterAll(() => server.close());

async function compare(line: string, setting?: CliSetting, port = server.port) {
  const args = ['-p', String(port), ...cliArgs(line.replace('PORT', String(port)))];
  const real = await realCli(args, setting);
  expect(await ownCli(args, setting), line).toEqual(real);
  return real;
}

const lua = (value: string) => `EVAL "return ${value}" 0`;
const REPLIES = [
  'PING',
  'ECHO ""',
  String.raw`ECHO "a\"b\\ \n\t\b\x0c\x01\x7f\xc3\xbc\xff"`,
  'GET missing',
  'INCRBY missing x',
  'KEYS none',
  'HGETALL missing',
  'SMEMBERS missing',
  'LATENCY DOCTOR',
  'INFO cluster',
  lua("{1,{2,{},{'a',false}},3,4,5,6,7,8,9,{err='NO way'},{ok='fine'}}"),
  lua('{map={a={1,2}}},{set={x=true}}'),
  lua('{{map={[1]={map={k={7}}}}},{set={x=true}},{double=1.5},{double=1/0}}'),
  lua("{verbatim_string={format='txt',string='a b'}}"),
  'EVAL "redis.setresp(3) return {true,false}" 0',
];

describeWithRedisCli('redis-cli commands', () => {
  const formats = ['', '--no-raw', '--csv', '--json', '--quoted-json', '--raw -d ü -D ;'];
  test.each(formats)('formats replies with %j', async (format) => {
    for (const protocol of ['-2', '-3'])
      await compare(`${format} ${protocol}`, { input: REPLIES.join('\n') });
  });

  test.each([
    'ping',
    'nonsense',
    '-e nonsense',
    '-e -r 3 --json nonsense',
    '-r 3 -i 0.001 echo a',
    '-r 0 ping',
    '--json hgetall missing',
    'echo -n',
    "-n '' ping",
    '--name worker client getname',
    "--name 'a b' ping",
    '-a wrong ping',
    "-a '' --no-auth-warning ping",
    '--user ann acl whoami',
    '--user ann --pass p@ss acl whoami',
    '-u redis://ann:p%40ss@127.0.0.1:PORT/2 acl whoami',
    '-u ftp://127.0.0.1 ping',
    '-4 -h localhost -t 30 ping',
    '-s /nonexistent/redis.sock ping',
    String.raw`--quoted-input echo '"a\x00b"'`,
    '--nonsense',
    '-n',
    '-p 99999 ping',
    '-t x ping',
    '-2 -3 ping',
    '-x -X a ping',
    '-x echo',
    '-X tag echo tag',
    '-X tag echo other',
    '--eval /nonexistent.lua',
    'subscribe',
    'unsubscribe a b',
  ])('%s', async (line) => {
    await compare(line, { input: 'in\xff\r\nput\n' });
  });

  test('runs the lines of standard input', async () => {
    const input = 'nonsense\r\n\n2 ping\n0 ping\n"a\nmulti\necho a\nexec\nquit\nping\n';
    await compare('-e', { input });
  });

  test.each(['-2', '-3'])('runs the lines after SUBSCRIBE with %s', async (protocol) => {
    const input =
      'subscribe a b\npsubscribe c\nget k\nping\nunsubscribe\npunsubscribe c\nget k\nssubscribe d\nreset\nget k\nsubscribe e\n';
    await compare(protocol, { input });
  });

  test('--hotkeys and --keystats', async () => {
    await compare('--keystats -n 9');
    const lfu = await opened.server({ 'maxmemory-policy': 'allkeys-lfu', 'lfu-decay-time': 0 });
    for (let i = 0; i < 20; i++) lfu.call('SET', 'k'.repeat(2 * i), 'x'.repeat(i ** 3));
    // These lookups also finish the rehash, which changes the order of SCAN.
    for (let i = 0; i < 64; i++) lfu.call('GET', 'kk');
    for (const line of ['--hotkeys', '--keystats --top 3', '--keystats --cursor 2', '--top x'])
      await compare(line, {}, lfu.port);
  });

  test('--eval separates keys from arguments', async () => {
    const file = join(opened.folder(), 'script.lua');
    writeFileSync(file, 'return {KEYS, ARGV}');
    for (const args of ['', 'a b', 'a , b , c', ', -1'])
      await compare(`--json --eval ${file} ${args}`);
    await compare(`-n 99 --eval ${file}`);
  });

  test('authenticates', async () => {
    const guarded = await opened.server({ requirepass: 'secret' });
    const { port } = guarded;
    await compare('ping', {}, port);
    await compare('-e ping', {}, port);
    await compare('-a wrong -n 1 ping', {}, port);
    await compare('-u redis://secret@127.0.0.1:PORT ping', {}, port);
    await compare('ping', { env: { REDISCLI_AUTH: 'secret' } }, port);
    await compare('--askpass', { input: 'secret\nping\n' }, port);
    guarded.call('SET', 'key', 'in database 0');
    await compare('-n 1', { input: 'auth secret\nget key\n' }, port);
  });

  test('reports a closed port and a closed connection', async () => {
    const port = await freePort();
    expect((await compare('ping', {}, port)).status).toBe(1);
    await compare('', { input: 'ping\n' }, port);
    await compare('-r 2 client kill type normal skipme no');
  });

  test('connects with TLS', async () => {
    const files: Certificates = await makeCertificates();
    opened.keep({ close: files.remove });
    const port = await freePort();
    const tls = `tls-cert-file ${files.path('server.crt')} tls-key-file ${files.path('server.key')}`;
    await ownCli(
      cliArgs(
        `-p ${server.port} CONFIG SET ${tls} tls-ca-cert-file ${files.path('ca.crt')} tls-port ${port}`,
      ),
    );
    const identity = `--cert ${files.path('client.crt')} --key ${files.path('client.key')}`;
    const trusted = `${identity} --cacert ${files.path('ca.crt')}`;
    for (const flags of [
      `--tls ${trusted}`,
      `--tls ${identity} --insecure`,
      `-u rediss://localhost:PORT ${trusted}`,
      `--tls --sni other.example ${trusted}`,
    ])
      expect((await compare(`${flags} ping`, {}, port)).out).toBe('PONG\n');
    const untrusted = cliArgs(
      `-p ${port} --tls ${identity} --cacert ${files.path('other-ca.crt')} ping`,
    );
    for (const cli of [realCli, ownCli])
      expect(await cli(untrusted)).toMatchObject({ status: 1, out: '' });
  });
});

/** Without internals, the failed write of a long input hides the error. */
const FOLLOWING = USES_INTERNALS ? [0, 200_000] : [0];

test.each(FOLLOWING)('--pipe shows a protocol error that %i commands follow', async (count) => {
  const input = `SET b "x\r\n${'PING\r\n'.repeat(count)}`;
  const { err, status } = await ownCli(cliArgs(`-p ${server.port} --pipe`), { input });
  expect([status, err]).toEqual([1, expect.stringMatching(/^ERR Protocol error: unbalanced/)]);
});

test('respd cli has the line commands of redis-cli', async () => {
  const other = await opened.server({ data: { n: '5' } });
  const input = `connect 127.0.0.1 ${other.port}\n2 incr n\nclear\nhelp @sorted_set\n`;
  const { out } = await ownCli(['-p', String(server.port)], { input }, 'respd cli');
  expect(out).toContain('6\n7\n\x1b[H\x1b[2JBZMOVE');
});

test('valkey-cli reads its own environment variable and URL scheme', async () => {
  const args = ['-u', `valkey://127.0.0.1:${server.port}`, '--user', 'ann', 'acl', 'whoami'];
  const { out } = await ownCli(args, { env: { VALKEYCLI_AUTH: 'p@ss' } }, 'valkey-cli');
  expect(out).toBe('ann\n');
});

test('respd cli keeps its own error handling with the flags of redis-cli', async () => {
  const run = (line: string, input = '') =>
    ownCli(cliArgs(`-p ${server.port} ${line}`), { input }, 'respd cli');
  expect(await run('--csv -r 2 -x echo', 'a')).toEqual({ status: 0, out: '"a"\n"a"\n', err: '' });
  expect(await run('-e', 'incrby a b\nping\n')).toEqual({
    status: 1,
    out: '',
    err: 'ERR value is not an integer or out of range\n',
  });
  expect(await run('-n 99 ping')).toEqual({
    status: 1,
    out: '',
    err: 'respd cli: ERR DB index is out of range\n',
  });
});
