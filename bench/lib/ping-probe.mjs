/**
 * A process that sends about 1,000 PINGs per second on one connection and records their latencies.
 *
 * It sends on schedule even if the previous PING is unanswered, so a stall shows in every PING sent
 * during it. The first IPC message starts the probe. Each later one ends a phase, and is answered
 * with that phase's latencies.
 *
 *     sent                                   answered
 *      |-- the server waits for a core --|-- it works, or waits for its own threads --|
 *      |<---------------------------- latency --------------------------------------->|
 *
 * Linux counts a thread's run-queue time (schedstat). It is read when a PING is sent and when the
 * reply arrives, and `worstOwn` excludes the difference. A wait that was in progress when the PING
 * was sent is subtracted in full, so the remainder may be up to a millisecond too low.
 */
import { openSync, readSync } from 'node:fs';
import { createConnection } from 'node:net';

const INTERVAL_MS = 1;
const PONG_BYTES = '+PONG\r\n'.length;
const PING = '*1\r\n$4\r\nPING\r\n';
/** Probing stops above this many unanswered PINGs, since the server is presumably dead. */
const MAX_PENDING = 1 << 16;
const NS_PER_MS = 1e6;

const [port, pid] = process.argv.slice(2).map(Number);

/** Unanswered PINGs: when each was sent, and the server's total run-queue time at that moment. */
/** @type {{ at: number, waited: number }[]} */
let pending = [];
let answered = 0;
let bytes = 0;
/** @type {number[]} */
let latencies = [];
let worstOwn = 0;

/**
 * Returns a function that reads the total run-queue time of the server's main thread. Without
 * schedstat, the function returns 0.
 * @returns {() => number} milliseconds
 */
function waitReader() {
  try {
    const file = openSync(`/proc/${pid}/schedstat`, 'r');
    const buffer = Buffer.alloc(128);
    return () => {
      const text = buffer.toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0));
      return Number(text.split(' ')[1]) / NS_PER_MS;
    };
  } catch {
    return () => 0;
  }
}
const waitedMs = waitReader();

/** @param {{ at: number, waited: number }} ping @param {number} now @param {number} waited */
function note({ at, waited: before }, now, waited) {
  const latency = now - at;
  latencies.push(latency);
  worstOwn = Math.max(worstOwn, latency - (waited - before));
}

function begin() {
  const socket = createConnection({ port, host: '127.0.0.1', noDelay: true });
  socket.on('data', (chunk) => {
    const now = performance.now();
    const waited = waitedMs();
    bytes += chunk.length;
    for (; bytes >= PONG_BYTES; bytes -= PONG_BYTES) note(pending[answered++], now, waited);
    if (answered === pending.length) {
      pending = [];
      answered = 0;
    }
  });
  socket.once('connect', () => {
    const timer = setInterval(() => {
      if (pending.length > MAX_PENDING) return;
      pending.push({ at: performance.now(), waited: waitedMs() });
      socket.write(PING);
    }, INTERVAL_MS);
    socket.once('close', () => clearInterval(timer));
  });
  socket.on('error', () => socket.destroy());
}

process.once('message', begin);
process.on('message', () => {
  // An unanswered PING counts with its latency so far.
  const now = performance.now();
  const waited = waitedMs();
  for (const ping of pending.slice(answered)) note(ping, now, waited);
  const sorted = Float64Array.from(latencies).sort();
  const at = (/** @type {number} */ part) =>
    sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] ?? 0;
  process.send?.({ count: sorted.length, p50: at(0.5), p999: at(0.999), worst: at(1), worstOwn });
  latencies = [];
  worstOwn = 0;
});
process.once('disconnect', () => process.exit());
