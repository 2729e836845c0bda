/** Callbacks that the event loop runs, made safe for a process that the server does not own. */

/** Takes what background work has thrown. Undefined: the error goes to the process, as an uncaught exception. */
export type ErrorSink = ((error: unknown) => void) | undefined;

/** `callback` itself where there is no sink, so that the command line pays nothing. */
export function guarded<Args extends unknown[]>(
  callback: (...args: Args) => void,
  onError: ErrorSink,
): (...args: Args) => void {
  if (onError === undefined) return callback;
  return (...args) => {
    try {
      callback(...args);
    } catch (error) {
      onError(error);
    }
  };
}
