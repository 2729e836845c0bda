/**
 * Passes slow commands to the slow log and the latency monitor.
 *
 * execution/command-stats.ts compares the durations that it measures anyway with a single
 * threshold, the lower of the two. It normally times constant-time commands in runs or by sampling.
 * That is too coarse if the slow log's threshold is below a millisecond or the latency monitor is
 * on, so in those cases every command is timed individually.
 */
import type { Args } from '../../resp/args.js';
import type { ClientApi } from '../api/client.js';
import { type Command, CommandBit } from '../api/command-table.js';
import type { Config } from '../api/config.js';
import { isWebUi } from '../api/emulation.js';
import type { CommandStats } from '../execution/command-stats.js';
import type { Stats } from '../stats.js';
import type { LatencyMonitor } from './latency-monitor.js';
import type { SlowLog } from './slowlog.js';

/** A slow log threshold below this many microseconds makes every command be timed individually. */
const TIME_EACH_BELOW = 1000;

export class SlowCommands {
  /** `slowlog-log-slower-than`; Infinity while the slow log is disabled. */
  private slowLogUsec = Number.POSITIVE_INFINITY;

  constructor(
    private readonly slowLog: SlowLog,
    private readonly latency: LatencyMonitor,
    private readonly stats: Stats,
  ) {}

  /** Keeps the thresholds in sync with the configuration. */
  follow(config: Config, commandStats: CommandStats): void {
    const apply = () => {
      const { values } = config;
      const slowerThan = values['slowlog-log-slower-than'];
      const monitorMs = values['latency-monitor-threshold'];
      this.slowLogUsec = slowerThan < 0 ? Number.POSITIVE_INFINITY : slowerThan;
      this.latency.setThreshold(monitorMs);
      const monitorUsec = monitorMs === 0 ? Number.POSITIVE_INFINITY : monitorMs * 1000;
      this.stats.longTurnMicros = monitorUsec;
      commandStats.slowerThanUsec = Math.min(this.slowLogUsec, monitorUsec);
      commandStats.timesEach = monitorMs > 0 || this.slowLogUsec < TIME_EACH_BELOW;
      return undefined;
    };
    apply();
    config.onChange(['slowlog-log-slower-than', 'latency-monitor-threshold'], apply);
    config.onChange(['slowlog-max-len'], () => {
      this.slowLog.trim();
      return undefined;
    });
  }

  /** Records a command that reached at least one of the two thresholds. */
  note(client: ClientApi, command: Command, args: Args, usec: number): void {
    const isFast = (command.bits & CommandBit.Fast) !== 0;
    this.latency.add(isFast ? 'fast-command' : 'command', usec / 1000);
    if (usec < this.slowLogUsec || (command.bits & CommandBit.SkipSlowLog) !== 0) return;
    // An open page polls all nodes of a cluster.
    if (isWebUi(client)) return;
    this.slowLog.add(client, command, args, usec);
    this.stats.countSlowCall(command.fullName, usec / 1000);
  }
}
