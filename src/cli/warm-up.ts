/**
 * Warming the just-in-time compiler up, once the server is in real use.
 *
 * V8 interprets a function the first thousands of times and compiles it only then: a request costs
 * 20 µs at first and under 1 µs later, so the first pipelines of a busy client would make turns of
 * the event loop of 10 ms and more. Here a second server, without sockets or data of note, is sent
 * the common commands through a stream in memory, a pipeline per turn, has keys expire and snapshots
 * taken that go nowhere, until the shared code is compiled. Clients that come meanwhile wait a
 * millisecond at most.
 *
 * It takes a second of CPU time and 20 MiB that stay. A server that has little to do does not pay for that.
 */
import { Duplex, Writable } from 'node:stream';
import { Server } from '../app/server.js';
import { beginCollection } from '../datastructs/memory/collector-release.js';
import { abandon } from '../datastructs/memory/scratch.js';
import { FrameKind } from '../persistence/snapshot/frames.js';
import type { WorkerEvents, WorkerLauncher } from '../persistence/snapshot/worker-process.js';
import { setImmediate } from '../platform/timers.js';
import { RealClock } from '../server/clock.js';
import { Config } from '../server/config/config.js';
import { nodeFiles } from '../server/config/node-files.js';
import { silentLog } from '../server/silent-log.js';

/** Pipelines sent, and requests of each. */
const PIPELINES = 300;
const DEPTH = 64;
/** It begins when the server has run so many commands, or has so much data. */
export const USED_COMMANDS = 1000;
const USED_BYTES = 1024 * 1024;
/** It ends after this time at the latest. */
const LIMIT_MS = 800;
/** Values of this size make the arena open its second segment, which is code of its own. */
const BIG_VALUE = 'x'.repeat(2000);
/** So many different keys. */
const KEYS = 1000;
/**
 * V8 takes a field for constant until it first changes, and then throws away all code that uses it. So a
 * database is flushed early, and a set grows by so many members a pipeline until it has an arena of its own.
 */
const NEW_MEMBERS = 32;
/** A snapshot is begun every so many pipelines. */
const SNAPSHOT_EVERY = 40;

/** No process: takes what a snapshot's worker is sent, and says that all is well. */
const NOWHERE: WorkerLauncher = {
  launch(events: WorkerEvents) {
    const input = new Writable({
      write(frame: Buffer, _encoding, done) {
        if (frame.readInt32LE(0) === FrameKind.End) {
          setImmediate(() => events.onEnd({ answer: { bytes: 0 }, signal: 0 }));
        }
        done();
      },
    });
    setImmediate(() => events.onReady());
    return { pid: 0, input, kill() {} };
  },
  prepare() {},
  stop() {},
};

/** Begins when this server is in real use, and resolves when it is over. */
export function warmUp({ config, cron, keyspace, stats }: Server): Promise<void> {
  let isBegun = false;
  return new Promise((done) => {
    cron.every(0, () => {
      if (isBegun) return;
      isBegun = stats.commandsProcessed >= USED_COMMANDS || keyspace.usedBytes >= USED_BYTES;
      if (isBegun) setImmediate(() => run(config.values.dir, done));
    });
  });
}

function run(workingDirectory: string, done: () => void): void {
  // A configuration of its own: a CONFIG SET is for the real server alone.
  const config = new Config({ workingDirectory, directories: nodeFiles() });
  // Its folder is the real server's: it must never save by itself.
  config.force('save', []);
  const server = new Server({ config, clock: new RealClock(), log: silentLog, workers: NOWHERE });
  const stream = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() });
  server.attach(stream);
  const end = performance.now() + LIMIT_MS;
  let sent = 0;
  const next = () => {
    if (sent === PIPELINES || performance.now() > end) {
      // Compiled code keeps this server from the garbage collector.
      stream.push(request(['FLUSHDB']));
      setImmediate(() => void free(server).then(done));
      return;
    }
    stream.push(pipeline(sent++));
    server.databasesCron.expireCycle.slow();
    setImmediate(next);
  };
  setImmediate(next);
}

/** Leaves its memory to the collector. */
async function free(server: Server): Promise<void> {
  while (server.keyspace.databases[0]!.trim(abandon));
  await server.stop();
  beginCollection();
}

function pipeline(round: number): Buffer {
  let text = round === 0 ? request(['FLUSHDB']) : '';
  if (round % SNAPSHOT_EVERY === 0) text += request(['BGSAVE']);
  text += request([
    'SADD',
    'big',
    ...Array.from({ length: NEW_MEMBERS }, (_, i) => `${round}:${i}`),
  ]);
  text += request(['SET', `big:${round}`, BIG_VALUE]);
  for (let i = 0; i < DEPTH; i++) {
    const key = `key:${String((round * 31 + i * 17) % KEYS).padStart(12, '0')}`;
    const value = `value:${round}`;
    const requests = [
      ['SET', key, value],
      ['GET', key],
      ['INCR', `counter:${i}`],
      ['PING'],
      ['MSET', key, value, `other:${i}`, value],
      ['DEL', key],
      ['SET', `soon:${i}:${round}`, value, 'PX', '5'],
      ['RPUSH', 'list', value],
      ['LPOP', 'list'],
      ['LPUSH', 'list', value],
      ['HSET', `hash:${i % 4}`, key, value],
      ['HGET', `hash:${i % 4}`, key],
      ['SADD', 'set', key],
      ['SISMEMBER', 'set', key],
      ['ZADD', 'zset', String(i * round), key],
      ['ZSCORE', 'zset', key],
    ];
    text += request(requests[i % requests.length]!);
  }
  return Buffer.from(text);
}

function request(words: readonly string[]): string {
  let text = `*${words.length}\r\n`;
  for (const word of words) text += `$${word.length}\r\n${word}\r\n`;
  return text;
}
