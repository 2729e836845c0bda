/**
 * JIT warm-up, once the server is in real use.
 *
 * V8 interprets a function for its first few thousand calls, and only then optimizes it. A request
 * costs 20 µs at first and under 1 µs later, so the first pipelines of a busy client would block
 * the event loop for 10 ms and more. To avoid that, a second server without sockets gets the common
 * commands through an in-memory stream, one pipeline per turn. It also expires keys and takes
 * snapshots that are discarded, until the shared code is optimized. Real clients wait at most a
 * millisecond meanwhile.
 *
 * This costs a second of CPU time and 20 to 70 MiB that stay allocated, so a quiet server
 * skips it. So does one that is busy from the start: V8 is already optimizing its code for the real
 * requests, and would have to discard that.
 */
import { performance } from 'node:perf_hooks';
import { Duplex, Writable } from 'node:stream';
import { Server } from '../app/server.js';
import { beginCollection } from '../datastructs/memory/collector-release.js';
import { abandon } from '../datastructs/memory/scratch.js';
import { nodeDisk } from '../formats/disk.js';
import { FrameKind } from '../formats/snapshot/frames.js';
import type { WorkerEvents, WorkerLauncher } from '../formats/snapshot/worker-process.js';
import { setImmediate } from '../platform/timers.js';
import { RealClock } from '../server/clock/clock.js';
import { Config } from '../server/config/config.js';
import { nodeFiles } from '../server/config/node-files.js';
import { silentLog } from '../server/log/silent-log.js';

/** The number of pipelines, and of requests in each. */
const PIPELINES = 300;
const DEPTH = 64;
/** The warm-up starts when the server holds this much data. */
const USED_BYTES = 1024 * 1024;
/** Or when it has run this many commands, and has outlived most test runs. */
export const USED_COMMANDS = 1000;
export const OLD_MS = 60_000;
/** A server that has run this many first has been warmed up by them. */
export const AMPLE_COMMANDS = 30_000;
/** It first watches the server for this many cron runs, and is skipped above this share of busy time. */
const WATCHED_RUNS = 5;
const BUSY_SHARE = 0.25;
/** The time limit of the warm-up. */
const LIMIT_MS = 800;
/** Values of this size make the arena open its second segment, which has its own code path. */
const BIG_VALUE = 'x'.repeat(2000);
/** The number of distinct keys. */
const KEYS = 1000;
/**
 * V8 treats a field as constant until it first changes, and then deoptimizes all code that uses it.
 * So a database is flushed early, and a set grows by this many members per pipeline, which replaces its
 * tables several times.
 */
const NEW_MEMBERS = 32;
/** A snapshot starts once in this many pipelines. */
const SNAPSHOT_EVERY = 40;

/** A fake snapshot worker, without a process: it discards its input and reports success. */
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

/** Starts when the server is in real use. Resolves when the warm-up is over. */
export function warmUp(server: Server): Promise<void> {
  const { clock, commands, config, cron, keyspace, startedMs, stats } = server;
  let runs = 0;
  let fromUs = 0;
  let busyFromUs = 0;
  // A resharding sends thousands of CLUSTER commands, which the warm-up does not speed up.
  const clusterCalls = () => {
    let calls = 0;
    for (const command of commands.byOriginalName('cluster')?.subcommands?.values() ?? [])
      calls += command.calls;
    return calls;
  };
  const hasRun = (count: number) => stats.commandsProcessed - clusterCalls() >= count;
  const isUsed = () =>
    keyspace.usedBytes >= USED_BYTES ||
    hasRun(clock.monotonicNow() - startedMs < OLD_MS ? AMPLE_COMMANDS : USED_COMMANDS);
  return new Promise((done) => {
    cron.every(0, () => {
      if (runs === 0) {
        if (!isUsed()) return;
        fromUs = clock.micros();
        busyFromUs = stats.turnMicros;
      }
      if (runs++ !== WATCHED_RUNS) return;
      const isBusy = stats.turnMicros - busyFromUs > BUSY_SHARE * (clock.micros() - fromUs);
      if (isBusy || hasRun(AMPLE_COMMANDS)) done();
      else setImmediate(() => run(config.values.dir, done));
    });
  });
}

function run(workingDirectory: string, done: () => void): void {
  // A separate configuration, so that CONFIG SET affects only the real server.
  const config = new Config({ workingDirectory, directories: nodeFiles() });
  // It shares the real server's directory, so it must never save by itself.
  config.force('save', []);
  // Its snapshots leave no file to remove, and the volume may be slow.
  const disk = { ...nodeDisk, remove() {} };
  const server = new Server({
    config,
    clock: new RealClock(),
    disk,
    log: silentLog,
    workers: NOWHERE,
  });
  const stream = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() });
  server.attach(stream);
  const end = performance.now() + LIMIT_MS;
  let sent = 0;
  const next = () => {
    if (sent === PIPELINES || performance.now() > end) {
      // Optimized code keeps this server reachable, so free its data explicitly.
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

/** Hands the server's memory to the garbage collector. */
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
