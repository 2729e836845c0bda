/**
 * Starts, queries and stops the PING probe (ping-probe.mjs).
 *
 * Where the system allows it (root on Linux), the probe runs at real-time priority, so that its own
 * scheduling delays do not count as server latency.
 */
import { spawn, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { withTimeout } from './observed.mjs';

const PROBE_FILE = fileURLToPath(new URL('./ping-probe.mjs', import.meta.url));
const REAL_TIME = ['chrt', '-f', '1'];
const PROMPT = 'PINGs are sent and timed at real-time priority.';
const PATIENT =
  'PINGs are sent and timed at ordinary priority: the times include scheduling delays of the probe.';
const LESS_WAIT =
  "`excl. CPU wait` excludes the time that the server's main thread waited for a core.";

/**
 * @typedef {object} PingSummary latencies in milliseconds
 * @property {number} count
 * @property {number} p50
 * @property {number} p999
 * @property {number} worst
 * @property {number} worstOwn the maximum, excluding the server's waits for a core
 */
/**
 * @typedef {object} Probe
 * @property {string} explanation a legend for the report
 * @property {() => Promise<PingSummary>} summary the latencies since the previous call
 * @property {() => void} stop
 */

/** @param {{ port: number, pid: number }} server @returns {Probe} */
export function startProbe({ port, pid }) {
  const isRealTime = mayRunInRealTime();
  const command = [process.execPath, PROBE_FILE, String(port), String(pid)];
  const [program, ...args] = isRealTime ? [...REAL_TIME, ...command] : command;
  const child = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  return {
    explanation: `${isRealTime ? PROMPT : PATIENT} ${LESS_WAIT}`,
    summary: () =>
      withTimeout('the PING probe', (resolve) => {
        child.once('message', (summary) => resolve(/** @type {PingSummary} */ (summary)));
        child.send('phase');
      }),
    // The probe exits when the IPC channel closes, which also happens when this process dies.
    stop: () => child.disconnect(),
  };
}

function mayRunInRealTime() {
  const [program, ...args] = REAL_TIME;
  return spawnSync(program, [...args, 'true'], { stdio: 'ignore' }).status === 0;
}
