/**
 * Measures short pieces of work in CPU time, which leaves out the time that other processes had the
 * core. The process's CPU time includes its other threads, so the elapsed time caps it.
 */

/** @returns a function that gives the microseconds since the start, or since its last call */
export function cpuStopwatch(clock: { micros(): number }): () => number {
  let lastUs = 0;
  let lastCpuUs = 0;
  const lapUs = () => {
    const { system, user } = process.cpuUsage();
    const nowUs = clock.micros();
    // Windows counts CPU time in ticks of 16 ms, which are longer than the work.
    const cpuUs = process.platform === 'win32' ? nowUs : system + user;
    const spentUs = Math.min(nowUs - lastUs, cpuUs - lastCpuUs);
    lastUs = nowUs;
    lastCpuUs = cpuUs;
    return spentUs;
  };
  lapUs();
  return lapUs;
}
