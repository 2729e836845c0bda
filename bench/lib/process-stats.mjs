/**
 * Reads a process's CPU time and resident memory from the operating system.
 *
 * CPU time is the preferred measure on a busy machine: a competing process lowers the requests per
 * second, but adds little to the CPU time of a request. Linux counts nanoseconds per thread in
 * schedstat. The fallback is the 10 ms ticks in /proc/PID/stat, and `ps` on other systems.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';

const NS_PER_TICK = 10_000_000;
const NS_PER_SECOND = 1e9;
const BYTES_PER_KIB = 1024;
const RESET_PEAK = '5';

/**
 * CPU time, user and system, of all live threads of a process.
 * @param {number} pid
 * @returns {number} nanoseconds
 */
export function cpuTimeNs(pid) {
  if (process.platform !== 'linux') return psCpuTimeNs(pid);
  try {
    return schedstatNs(pid);
  } catch {
    return statNs(pid);
  }
}

/**
 * Like `cpuTimeNs`, but it includes threads that have exited, and its resolution is 10 ms.
 * @param {number} pid
 */
export function lifetimeCpuNs(pid) {
  return process.platform === 'linux' ? statNs(pid) : psCpuTimeNs(pid);
}

/** @param {number} pid */
function schedstatNs(pid) {
  let sumNs = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    sumNs += threadCpuNs(pid, Number(thread));
  }
  if (!(sumNs > 0)) throw new Error('schedstat does not count here');
  return sumNs;
}

/**
 * CPU time of one thread (Linux only). The main thread's ID is the PID.
 * @param {number} pid
 * @param {number} thread
 */
export function threadCpuNs(pid, thread) {
  return Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ')[0]);
}

/** @param {number} pid */
function statNs(pid) {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // The program's name, in parentheses, may hold spaces; utime and stime are fields 14 and 15.
  const afterName = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(afterName[11]) + Number(afterName[12])) * NS_PER_TICK;
}

/** @param {number} pid */
function psCpuTimeNs(pid) {
  const text = execFileSync('ps', ['-o', 'time=', '-p', String(pid)], { encoding: 'utf8' }).trim();
  return parsePsTime(text) * NS_PER_SECOND;
}

/**
 * `[[days-]hours:]minutes:seconds[.hundredths]`
 * @param {string} text
 * @returns {number} seconds
 */
export function parsePsTime(text) {
  const [clock, days = '0'] = text.split('-').reverse();
  return clock.split(':').reduce((sum, part) => sum * 60 + Number(part), 0) + Number(days) * 86_400;
}

/**
 * Resident memory of a process.
 * @param {number} pid
 * @returns {number} bytes
 */
export function residentBytes(pid) {
  if (process.platform === 'linux') {
    const line = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
    if (line !== null) return Number(line[1]) * BYTES_PER_KIB;
  }
  const text = execFileSync('ps', ['-o', 'rss=', '-p', String(pid)], { encoding: 'utf8' });
  return Number(text.trim()) * BYTES_PER_KIB;
}

/**
 * The resident memory that is not a mapped file, and so is not shared with other processes.
 * @param {number} pid
 * @returns {number | undefined} bytes; undefined outside Linux
 */
export function privateBytes(pid) {
  if (process.platform !== 'linux') return undefined;
  const line = /RssAnon:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
  return Number(line?.[1]) * BYTES_PER_KIB;
}

/**
 * The peak resident memory of a process since its start or the previous call (Linux only).
 * @param {number} pid
 * @returns {number} bytes
 */
export function takePeakResidentBytes(pid) {
  const line = /VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
  if (line === null) throw new Error(`Process ${pid} has exited, so its peak RSS is unknown.`);
  writeFileSync(`/proc/${pid}/clear_refs`, RESET_PEAK);
  return Number(line[1]) * BYTES_PER_KIB;
}

/**
 * The proportional set size (PSS): shared pages are divided among their processes, so the values of
 * several processes can be added. Outside Linux, resident memory.
 * @param {number} pid
 * @returns {number} bytes; 0 if the process has exited
 */
export function proportionalBytes(pid) {
  if (process.platform !== 'linux') return residentBytes(pid);
  try {
    const line = /^Pss:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'));
    return Number(line?.[1] ?? 0) * BYTES_PER_KIB;
  } catch {
    return 0;
  }
}

/**
 * The PIDs of all processes below one: a snapshot worker is a child of its launcher. Empty outside Linux.
 * @param {number} pid
 * @returns {number[]}
 */
export function descendantsOf(pid) {
  try {
    const text = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
    const children = text.trim().split(' ').filter(Boolean).map(Number);
    return children.flatMap((child) => [child, ...descendantsOf(child)]);
  } catch {
    return [];
  }
}
