/** INFO sentinel: TILT, scripts, and the state of each monitored master. */
import { CRASH_POINTS } from '../../sentinel/state/view.js';
import type { InfoSection } from './context.js';

export const sentinelSection: InfoSection = {
  name: 'sentinel',
  shown: 'default',
  write(out, { sentinel }): void {
    const { scripts, state } = sentinel!;
    const { view } = state;
    const { crashPoints, groups, nowMs, tilt } = view;
    out.add('sentinel_masters', groups.size);
    out.add('sentinel_tilt', Number(tilt.isOn));
    out.add(
      'sentinel_tilt_since_seconds',
      tilt.isOn ? Math.floor((nowMs - tilt.sinceMs) / 1000) : -1,
    );
    out.add('sentinel_total_tilt', tilt.count);
    out.add('sentinel_running_scripts', scripts.running);
    out.add('sentinel_scripts_queue_length', scripts.jobs.size);
    out.add(
      'sentinel_simulate_failure_flags',
      [...crashPoints].reduce((bits, point) => bits | (1 << CRASH_POINTS.indexOf(point)), 0),
    );
    for (const [i, { odownSinceMs, master, name, peers, replicas }] of [
      ...groups.values(),
    ].entries()) {
      const status = odownSinceMs !== 0 ? 'odown' : master.isSdown ? 'sdown' : 'ok';
      const address = view.words(master.address).join(':');
      out.add(
        `master${i}`,
        `name=${name},status=${status},address=${address},slaves=${replicas.length},sentinels=${peers.length + 1}`,
      );
    }
  },
};
