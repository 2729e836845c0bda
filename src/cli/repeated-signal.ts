/**
 * Tells a person's second Ctrl-C from a copy of the first. The terminal signals the whole process
 * group, and launchers such as npm and concurrently then forward that signal, or send SIGTERM.
 */
import { performance } from 'node:perf_hooks';

/** Signals within this time of the first one count as copies of it. */
export const COPY_WINDOW_MS = 2000;

export class RepeatedSignal {
  private firstMs = Number.NEGATIVE_INFINITY;

  /** Records the signal that starts a shutdown. */
  begin(): void {
    this.firstMs = performance.now();
  }

  /** Whether a SIGINT that arrives now is a separate request. */
  get isSeparate(): boolean {
    return performance.now() - this.firstMs >= COPY_WINDOW_MS;
  }
}
