/**
 * `supervised`: notifies a service manager that the server is ready.
 *
 * systemd expects a datagram on the Unix socket in NOTIFY_SOCKET. Node.js has no Unix datagram
 * sockets, so systemd-notify sends it. systemd accepts it only from processes that the unit's
 * NotifyAccess allows, and only root may notify on behalf of another process. upstart expects the
 * process to stop itself with SIGSTOP once it is ready.
 */
import { spawnSync } from 'node:child_process';
import type { Log } from '../server/api/log.js';

export type SupervisorKind = 'no' | 'systemd' | 'upstart';

export class Supervisor {
  /** The supervisor, with `auto` resolved from the environment. */
  readonly kind: SupervisorKind;

  constructor(
    mode: SupervisorKind | 'auto',
    private readonly log: Log,
  ) {
    if (mode === 'auto') {
      this.kind = process.env['NOTIFY_SOCKET']
        ? 'systemd'
        : process.env['UPSTART_JOB']
          ? 'upstart'
          : 'no';
    } else {
      this.kind = mode;
    }
  }

  ready(): void {
    if (this.kind === 'systemd') this.notifySystemd();
    else if (this.kind === 'upstart') this.stopForUpstart();
  }

  private notifySystemd(): void {
    if (!process.env['NOTIFY_SOCKET']) {
      this.log.warning('systemd supervision requested but NOTIFY_SOCKET not found');
      return;
    }
    this.log.notice(
      'Supervised by systemd. Please make sure you set appropriate values for TimeoutStartSec and TimeoutStopSec in your service unit.',
    );
    if (process.getuid?.() !== 0) {
      this.log.notice(
        'systemd-notify tells systemd that the server is ready. If the start times out, set NotifyAccess=all in your service unit.',
      );
    }
    const args = ['--ready', `--pid=${process.pid}`, '--status=Ready to accept connections'];
    const { error, status } = spawnSync('systemd-notify', args, { timeout: 5000 });
    if (error === undefined && status === 0) return;
    this.log.warning(
      `Could not tell systemd that the server is ready: ${error?.message ?? `systemd-notify ended with status ${status}`}`,
    );
  }

  private stopForUpstart(): void {
    if (!process.env['UPSTART_JOB']) {
      this.log.warning('upstart supervision requested, but UPSTART_JOB not found');
      return;
    }
    this.log.notice('supervised by upstart, will stop to signal readiness');
    process.kill(process.pid, 'SIGSTOP');
  }
}
