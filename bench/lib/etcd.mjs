/** Three etcd members with their defaults, and a load of gRPC calls like that of `drive` in wire.mjs. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from './servers.mjs';

const START_TIMEOUT_MS = 30_000;
const POLL_MS = 100;
/** etcd takes its options from variables too. */
export const ETCD_ENV = { PATH: process.env.PATH };

/** @param {number} i its place among `peers` @param {string} url for clients @param {string[]} peers */
export function etcdArguments(i, url, peers) {
  return [
    ...['--name', `m${i}`, '--initial-cluster', `${peers.map((peer, n) => `m${n}=${peer}`)}`],
    ...['--listen-client-urls', url, '--advertise-client-urls', url],
    ...['--listen-peer-urls', peers[i], '--initial-advertise-peer-urls', peers[i]],
  ];
}

/** @param {string} program */
export function etcdVersion(program) {
  const text = execFileSync(program, ['--version'], { encoding: 'utf8' });
  return `etcd ${/Version: (\S+)/.exec(text)?.[1]}`;
}

/**
 * Their files are beside those of the other servers.
 * @param {string} program
 * @param {{ stop: () => unknown }[]} servers receives them
 * @returns {Promise<{ pid: number, url: string }>} the leader
 */
export async function startEtcd(program, servers) {
  const dir = mkdtempSync(join(tmpdir(), 'respd-bench-'));
  const urls = (await freePorts(6)).map((port) => `http://127.0.0.1:${port}`);
  const peers = urls.splice(3);
  const children = urls.map((url, i) =>
    spawn(program, etcdArguments(i, url, peers), { cwd: dir, env: ETCD_ENV, stdio: 'ignore' }),
  );
  const stop = () => {
    process.off('exit', stop);
    for (const child of children) child.kill('SIGKILL');
    rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  };
  process.once('exit', stop);
  servers.push({ stop });
  for (const deadline = Date.now() + START_TIMEOUT_MS; Date.now() < deadline;) {
    for (const [i, url] of urls.entries()) {
      const metrics = await fetch(`${url}/metrics`).then((reply) => reply.text(), String);
      if (/^etcd_server_is_leader 1/m.test(metrics)) return { pid: Number(children[i].pid), url };
    }
    await sleep(POLL_MS);
  }
  throw new Error(`The three members of ${program} have elected no leader.`);
}

/**
 * A Put or, without a value, a Range of one key, which is linearizable by default.
 * @param {import('node:http2').ClientHttp2Session} session
 * @param {string[]} fields the key and the value: ASCII, and together shorter than 124 bytes
 * @returns {Promise<void>}
 */
function call(session, fields) {
  // Protobuf's fields 1 and 2, after gRPC's flag and length.
  const parts = fields.map((text, i) => String.fromCharCode(8 * i + 10, text.length) + text);
  const message = parts.join('');
  const stream = session.request({
    ':method': 'POST',
    ':path': `/etcdserverpb.KV/${fields.length === 2 ? 'Put' : 'Range'}`,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  stream.end(`\0\0\0\0${String.fromCharCode(message.length)}${message}`, 'latin1');
  return new Promise((resolve, reject) => {
    /** @type {import('node:http2').IncomingHttpHeaders} */
    let last = {};
    for (const event of ['response', 'trailers']) stream.once(event, (headers) => (last = headers));
    stream.once('error', reject).resume();
    stream.once('close', () => {
      if (last['grpc-status'] === '0') resolve();
      else reject(new Error(`etcd answered: ${JSON.stringify(last)}`));
    });
  });
}

/**
 * Each connection makes `depth` calls at once, and waits for all of them.
 * @param {string} url
 * @param {(index: number) => string[]} fields of each call
 * @param {{ connections: number, depth: number, until: number, onBatch: (sentAt: number) => void }} plan
 */
export async function driveEtcd(url, fields, { connections, depth, onBatch, until }) {
  let sent = 0;
  const line = async () => {
    const session = connect(url);
    await once(session, 'connect');
    while (performance.now() < until) {
      const sentAt = performance.now();
      await Promise.all(Array.from({ length: depth }, () => call(session, fields(sent++))));
      onBatch(sentAt);
    }
    session.close();
  };
  await Promise.all(Array.from({ length: connections }, line));
  return { sent };
}
