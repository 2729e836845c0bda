/** Sends the same pipelines to respd and to another server, and measures their CPU time. */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import Parser from 'redis-parser';
import { OWN_KEY } from './data-cases.mjs';
import { cpuTimeNs, threadCpuNs } from './process-stats.mjs';
import { bringIntoUse, redisCommand, respdCommand, startServer } from './servers.mjs';
import { encode } from './wire.mjs';

/**
 * A row's warm-up ends after QUIET_RUNS consecutive runs without compilation, or after
 * WARM_UP_RUNS_MAX runs.
 */
const QUIET_RUNS = 3;
const WARM_UP_RUNS_MAX = 40;
/** A run is quiet if background threads take less than this fraction of the CPU time. */
const QUIET_SHARE = 0.2;
const END_MARK = 'end of the pipeline';
const END_REPLY = `${END_MARK}\r\n`;

/** @param {string[][]} requests */
export const pipelineOf = (requests) =>
  Buffer.from([...requests, ['ECHO', END_MARK]].map(encode).join(''));

/** A connection to one of the servers. Timed replies are not parsed; only their end is detected. */
export class Side {
  tail = '';
  /** @type {Parser | undefined} */
  parser = undefined;

  /** @param {import('./servers.mjs').BenchServer} server */
  constructor(server) {
    this.server = server;
    const buffer = Buffer.allocUnsafe(1 << 20);
    const callback = (/** @type {number} */ length) => {
      this.parser?.execute(Buffer.from(buffer.subarray(0, length)));
      const last = buffer.toString('latin1', Math.max(0, length - END_REPLY.length), length);
      this.tail = (this.tail + last).slice(-END_REPLY.length);
      if (this.tail === END_REPLY) this.socket.emit('answered');
      return true;
    };
    const { port } = server;
    this.socket = createConnection({
      port,
      host: '127.0.0.1',
      noDelay: true,
      onread: { buffer, callback },
    });
    this.socket.once('end', () =>
      this.socket.destroy(new Error(`${server.name} closed the connection.`)),
    );
  }

  /** @param {Buffer} pipeline */
  send(pipeline) {
    this.socket.write(pipeline);
    return once(this.socket, 'answered');
  }

  /**
   * @param {string[][]} requests
   * @returns {Promise<unknown[]>} the replies, including errors
   */
  async ask(requests) {
    /** @type {unknown[]} */
    const replies = [];
    const keep = (/** @type {unknown} */ reply) => replies.push(reply);
    this.parser = new Parser({ returnReply: keep, returnError: keep });
    await this.send(pipelineOf(requests));
    this.parser = undefined;
    return replies.slice(0, -1);
  }

  /** @param {string[]} request */
  async accepts(request) {
    const replies = await this.ask([['DEL', 'to'], ['COPY', 'a', OWN_KEY, 'REPLACE'], request]);
    return !(replies[2] instanceof Error);
  }

  /**
   * @param {Buffer} pipeline
   * @param {Buffer | undefined} before untimed setup, sent before each pipeline
   * @param {number} ms duration of the run
   * @returns {Promise<number>} ns of CPU per pipeline
   */
  async time(pipeline, before, ms) {
    const until = performance.now() + ms;
    let ns = 0;
    let sent = 0;
    do {
      if (before !== undefined) await this.send(before);
      const fromNs = cpuTimeNs(this.server.pid);
      do {
        await this.send(pipeline);
        sent++;
      } while (before === undefined && performance.now() < until);
      ns += cpuTimeNs(this.server.pid) - fromNs;
    } while (performance.now() < until);
    return ns / sent;
  }
}

/**
 * CPU time of all threads except the main thread, or 0 if the system does not report it.
 * @param {number} pid
 */
function helperThreadsNs(pid) {
  try {
    return cpuTimeNs(pid) - threadCpuNs(pid, pid);
  } catch {
    return 0;
  }
}

/** @param {number} pid @param {() => Promise<unknown>} run */
export async function warmUp(pid, run) {
  for (let runs = 0, quiet = 0; runs < WARM_UP_RUNS_MAX && quiet < QUIET_RUNS; runs++) {
    const [allNs, helpersNs] = [cpuTimeNs(pid), helperThreadsNs(pid)];
    await run();
    const isQuiet = helperThreadsNs(pid) - helpersNs < QUIET_SHARE * (cpuTimeNs(pid) - allNs);
    quiet = isQuiet ? quiet + 1 : 0;
  }
}

/**
 * Starts both servers, and stops them after `use`.
 * @template T
 * @param {(sides: Side[]) => Promise<T>} use gets respd first
 */
export async function withSides(use) {
  const sides = [
    new Side(await startServer('respd', respdCommand())),
    new Side(await startServer('redis-server', redisCommand())),
  ];
  await bringIntoUse(sides[0].server);
  const result = await use(sides);
  for (const { socket, server } of sides) {
    socket.destroy();
    await server.stop();
  }
  return result;
}
