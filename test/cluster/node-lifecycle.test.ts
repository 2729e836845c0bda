// @slow
/** A single cluster node: nodes.conf, its lock and the cluster bus port. */
import { once } from 'node:events';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { expect, test } from 'vitest';
import { makeCertificates } from '../support/certificates.js';
import { infoNumber } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { run } from '../support/resp-client.js';
import { Nodes } from './nodes.js';

const opened = new Opened();
const nodes = new Nodes(opened);
const ID = 'a'.repeat(40);
const FILE = `${ID} :0@0 myself,master - 0 0 3 connected 0-99 10923-16383\nvars currentEpoch 3 lastVoteEpoch 0\n`;

function startWith(content: string | Buffer) {
  const dir = opened.folder();
  writeFileSync(join(dir, 'nodes.conf'), content);
  return nodes.start({ dir });
}

test('a node keeps its ID across a restart, and a second node cannot use its nodes.conf', async () => {
  const dir = opened.folder();
  const [node] = await nodes.masters(1, () => ({ dir }));
  await run(node.client, 'SET foo 1', 'SAVE');
  await expect(nodes.start({ dir })).rejects.toThrow('already used by a different');
  const lock = readFileSync(join(dir, 'nodes.conf.lock'));
  await nodes.stop(node);
  // A stale lock, as after a crash when the PID has been reused.
  writeFileSync(join(dir, 'nodes.conf.lock'), lock);
  const again = await nodes.start({ dir });
  expect(again.id).toBe(node.id);
  expect(await again.ask('CLUSTER GETKEYSINSLOT 12182 9')).toBe('["foo"]');
});

test.each([
  ['CRLF and a byte order mark', `\ufeff${FILE.replaceAll('\n', '\r\n\r\n')}`, '0-99 10923-16383'],
  ['UTF-16', Buffer.from(`\ufeff${FILE}`, 'utf16le'), '0-99 10923-16383'],
  ['half of its last line', FILE.slice(0, -9), '0-99 10923-16383'],
  ['half of a slot', FILE.slice(0, FILE.indexOf('23-')), '0-99'],
])('nodes.conf with %s is read', async (_, content, slots) => {
  const node = await startWith(content);
  expect(await node.text('CLUSTER NODES')).toMatch(new RegExp(`^${ID} .* connected ${slots}\n$`));
});

test.each([
  ['only zeros', '\0'.repeat(200), 'line 1: zero bytes'],
  ['a zeroed first sector', '\0'.repeat(512) + FILE, 'line 1: zero bytes'],
  ['a zeroed sector inside', FILE.replace('\n', `\n${'\0'.repeat(512)}`), 'line 2: zero bytes'],
  ['a tail of zeros', FILE.slice(0, FILE.indexOf('23-')).padEnd(200, '\0'), 'line 1: zero bytes'],
  ['one zero byte', FILE.replace('99 ', '99\0'), 'line 1: invalid slot'],
  ['only other nodes', FILE.replace('myself,', ''), "no node is 'myself'"],
  ['half of its own line', FILE.slice(0, 50), 'line 1: the file ends without'],
])('nodes.conf with %s is refused and left alone', async (_, content, place) => {
  const dir = opened.folder();
  const path = join(dir, 'nodes.conf');
  writeFileSync(path, content);
  await expect(nodes.start({ dir })).rejects.toThrow(
    new RegExp(`nodes.conf, ${place}.*remove the file`),
  );
  expect(readFileSync(path, 'latin1')).toBe(content);
});

test('an empty nodes.conf makes a new node', async () => {
  expect((await startWith('')).id).toMatch(/^[\da-f]{40}$/);
});

test('an invalid line in nodes.conf is reported by number', async () => {
  await expect(startWith(FILE.replace('0-99', '0-x'))).rejects.toThrow(
    "line 1: invalid slot '0-x'",
  );
});

test('a node that cannot write nodes.conf warns once, keeps serving and retries', async () => {
  const dir = opened.folder();
  const [node] = await nodes.masters(1, () => ({ dir }));
  mkdirSync(join(dir, 'nodes.conf.tmp'));
  expect(await run(node.client, 'CLUSTER SAVECONFIG', 'CLUSTER SAVECONFIG')).toContain(
    'error saving',
  );
  expect(node.log.filter((line) => line.includes('cannot vote'))).toHaveLength(1);
  expect(await node.ask('SET foo 1')).toBe('+OK');
  rmdirSync(join(dir, 'nodes.conf.tmp'));
  await nodes.until(node, 'CLUSTER EXPLAIN', 'No problems');
});

test('the cluster bus closes connections that send malformed packets, and logs one line', async () => {
  const node = await nodes.start();
  for (const bytes of ['GET / HTTP/1.1\r\n\r\n', 'RCmb\xff\xff\xff\xff', 'RCmb\0\0\0\x08']) {
    const socket = connect(node.busPort, '127.0.0.1');
    socket.write(bytes, 'latin1');
    await once(socket.resume(), 'close');
  }
  expect(node.log.filter((line) => line.includes('Cluster bus'))).toHaveLength(1);
});

test('with tls-cluster the bus requires a certificate, and MOVED gives the TLS port only to TLS clients', async () => {
  const { path, remove } = await makeCertificates();
  opened.keep({ close: remove });
  const [a, b] = await nodes.masters(2, () => ({
    port: 'any',
    'tls-port': 'any',
    'tls-cluster': true,
    'tls-auth-clients': 'no',
    'tls-cert-file': path('server.crt'),
    'tls-key-file': path('server.key'),
    'tls-ca-cert-file': path('ca.crt'),
  }));
  await nodes.until(a, 'GET foo', `-MOVED 12182 ${b.address}`);
  const tls = { host: '127.0.0.1', rejectUnauthorized: false };
  const secure = connectTls({ ...tls, port: a.server.tlsPort });
  const ticket = once(secure, 'session');
  secure.write('GET foo\r\n');
  expect(String(await once(secure, 'data'))).toBe(`-MOVED 12182 127.0.0.1:${b.server.tlsPort}\r\n`);
  secure.write(`EVAL "return redis.call('cluster', 'slots')[1][3][2]" 0\r\n`);
  expect(String(await once(secure, 'data')), 'Valkey 1072').toBe(`:${a.server.tlsPort}\r\n`);
  const [session] = await ticket;
  secure.destroy();
  // A session from the client port does not replace a certificate (Redis 16127).
  const [error] = await once(connectTls({ ...tls, port: a.busPort, session }).resume(), 'error');
  expect(error.message).toContain('certificate required');
});

test('a master that cannot save the epoch that resolves a collision stops serving the disputed slot', async () => {
  const dirs = [opened.folder(), opened.folder()];
  const start = (i: number, slots: string) => {
    const line = `${'ab'[i]!.repeat(40)} :0@0 myself,master - 0 0 1 connected ${slots}`;
    writeFileSync(join(dirs[i]!, 'nodes.conf'), `${line}\nvars currentEpoch 1 lastVoteEpoch 0\n`);
    return nodes.start({ dir: dirs[i], 'cluster-node-timeout': 10_000 });
  };
  const a = await start(0, '0-5061');
  const b = await start(1, '5061-16383');
  mkdirSync(join(dirs[0]!, 'nodes.conf.tmp'));
  await a.ask(`CLUSTER MEET 127.0.0.1 ${b.server.port} ${b.busPort}`);
  await nodes.untilUp();
  expect(await a.ask('SET bar 1')).toBe('-CLUSTERDOWN Hash slot not served');
  expect(await a.text('CLUSTER EXPLAIN')).toContain('does not serve slot 5061');
  expect([await a.ask('SET b 1'), await b.ask('SET bar 2')]).toEqual(['+OK', '+OK']);
  await nodes.until(a, 'GET bar', `MOVED 5061 ${b.address}`);
  const updates = infoNumber(await b.text('CLUSTER INFO'), 'cluster_stats_messages_update_sent');
  expect(updates).toBeLessThan(100);
});

test('a crash during a resharding loses no SETSLOT, and epochs are in nodes.conf itself', async () => {
  const dirs = [opened.folder(), opened.folder()];
  const unused = [...dirs];
  const [a, b] = await nodes.masters(2, () => ({ dir: unused.shift() }));
  const [file, journal] = ['nodes.conf', 'nodes.conf.journal'];
  const afterCrash = async (damage: (dir: string) => void) => {
    const dir = opened.folder();
    for (const name of [file, journal]) cpSync(join(dirs[0]!, name), join(dir, name));
    damage(dir);
    const node = await nodes.start({ dir });
    const lines = await node.text('CLUSTER NODES');
    await nodes.stop(node);
    expect(existsSync(join(dir, journal))).toBe(false);
    return lines + node.log.filter((line) => line.includes('.torn')).join();
  };
  for (const slot of [9000, 9001]) {
    await a.ask(`CLUSTER SETSLOT ${slot} IMPORTING ${b.id}`);
    await a.ask(`CLUSTER SETSLOT ${slot} NODE ${a.id}`);
  }
  await a.ask(`CLUSTER SETSLOT 9002 IMPORTING ${b.id}`);
  expect(readFileSync(join(dirs[0]!, file), 'latin1')).toContain('3 connected 0-8191 9000\n');
  const torn = (dir: string) => appendFileSync(join(dir, journal), 'half a record\nend 12\n');
  expect(await afterCrash(torn)).toContain(`0-8191 9000-9001 [9002-<-${b.id}]`);
  expect(await afterCrash((dir) => writeFileSync(join(dir, file), FILE))).not.toContain(b.id);
  const sound = readFileSync(join(dirs[0]!, journal));
  const zeroed = (from: number, to?: number) => (dir: string) =>
    writeFileSync(join(dir, journal), Buffer.from(sound).fill(0, from, to));
  expect(await afterCrash(zeroed(0, 50))).toContain('[9002');
  expect(await afterCrash(zeroed(sound.length - 50))).toMatch(/9000-9001\n.*journal is truncated/s);
  await expect(afterCrash(zeroed(sound.length - 150, sound.length - 100))).rejects.toThrow(
    'journal is damaged after byte',
  );
  a.server.advance(1100);
  expect(readFileSync(join(dirs[0]!, file), 'latin1')).toContain('9000-9001 [9002');
  expect(existsSync(join(dirs[0]!, journal))).toBe(false);
});
