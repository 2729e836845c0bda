/**
 * Saves a shared server that has save points when its process ends without closing it, as Ctrl-C
 * ends a dev server. The save is synchronous, because the process may be gone in the next turn.
 */
import type { EmbeddedServer } from './embedded-server.js';
import { OBSERVER } from './hold-process.js';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'];

/** @returns a function that ends the watch */
export function saveAtExit(server: EmbeddedServer): () => void {
  const save = (): void => {
    const { config, isStopped, persistence, scripting } = server.core;
    // A script that is running may have made half of its writes.
    if (isStopped || config.values.save.length === 0 || scripting.isSuspended) return;
    persistence.cancelSave();
    if (!persistence.save()) process.stderr.write('respd could not save its data at exit.\n');
  };
  // A `once` listener of the application that runs before ours has just been removed.
  let handled: string | symbol | undefined;
  const onRemoved = (event: string | symbol, listener: object): void => {
    if (OBSERVER in listener || !SIGNALS.includes(event as string)) return;
    handled = event;
    void Promise.resolve().then(() => {
      handled = undefined;
    });
  };
  // It runs early and once, so that packages such as signal-exit, which count listeners, miss it.
  const onSignal = (signal: string): void => {
    save();
    if (handled !== signal && process.listenerCount(signal) === 0)
      process.kill(process.pid, signal);
  };
  Object.assign(onSignal, { [OBSERVER]: true });
  const events: NodeJS.EventEmitter = process;
  events.on('exit', save).on('removeListener', onRemoved);
  for (const signal of SIGNALS) process.prependOnceListener(signal, onSignal);
  return () => {
    events.off('exit', save).off('removeListener', onRemoved);
    for (const signal of SIGNALS) process.off(signal, onSignal);
  };
}
