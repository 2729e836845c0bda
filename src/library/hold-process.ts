/**
 * Keeps the process alive for a shared server, but not past the application's own shutdown. An application that
 * handles Ctrl-C closes what it has opened, and expects the process to end then.
 *
 * A signal is observed only while the application has a listener for it, so its default action stays. The observer
 * runs first and removes itself, because packages such as signal-exit count the listeners.
 */
import { clearInterval, setInterval } from '../platform/timers.js';
import type { EmbeddedServer } from './embedded-server.js';

const SIGNALS = ['SIGINT', 'SIGTERM'];
/** How soon the process ends after a client's SHUTDOWN. */
const CHECK_MS = 500;
/** Marks the observers of all servers, and of all copies of respd in the process. */
export const OBSERVER = Symbol.for('respd.signalObserver');

/**
 * If the application has handled a signal and has nothing left to do, this closes the server, which saves its data.
 * @returns a function that releases the process
 */
export function holdProcess(server: EmbeddedServer): () => void {
  const events: NodeJS.EventEmitter = process;
  const timer = setInterval(() => (server.core.isStopped ? timer.unref() : timer.ref()), CHECK_MS);
  const onIdle = (): void => void server.close();
  const release = (): void => {
    clearInterval(timer);
    events.off('newListener', onAdded).off('removeListener', onRemoved).off('beforeExit', onIdle);
    for (const signal of SIGNALS) events.off(signal, observer);
  };
  const observer = Object.assign(
    (): void => {
      release();
      events.once('beforeExit', onIdle);
    },
    { [OBSERVER]: true },
  );
  const isHandled = (signal: string): boolean =>
    events.listeners(signal).some((listener) => !(OBSERVER in listener));
  const observe = (signal: string): void => {
    if (!events.listeners(signal).includes(observer)) events.prependListener(signal, observer);
  };
  function onAdded(event: string, listener: object): void {
    if (SIGNALS.includes(event) && !(OBSERVER in listener)) observe(event);
  }
  function onRemoved(event: string): void {
    if (SIGNALS.includes(event) && !isHandled(event)) events.off(event, observer);
  }
  for (const signal of SIGNALS) if (isHandled(signal)) observe(signal);
  events.on('newListener', onAdded).on('removeListener', onRemoved);
  return release;
}
