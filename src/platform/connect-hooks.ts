/**
 * Hooks on this thread's outgoing connections. They replace `net.Socket.prototype.connect`, which `net.connect` and
 * `tls.connect` call, so they cover every client library. Node.js's diagnostics channel does not give the address.
 */
import { Socket } from 'node:net';
import { runInThisContext } from 'node:vm';

/** The options of `connect` that name its destination. */
export interface Target {
  readonly host?: unknown;
  readonly port?: unknown;
  readonly path?: unknown;
}

type Observer = (socket: Socket, args: unknown[]) => boolean;

interface Hooks {
  /** @returns the arguments to connect with */
  redirect?: (args: unknown[]) => unknown[];
  observe(observer: Observer): void;
  /** Wraps `connect`, unless it is the wrapper already. A test may have restored the original. */
  install(): void;
}

/**
 * Jest runs this module in a new sandbox for each test file, while the prototype stays. So the hooks are made once,
 * outside the sandbox, and hold the observers weakly. They would otherwise keep the sandbox in memory.
 */
const MAKE_HOOKS = `(prototype) => {
  let first, last, wrapper;
  const hooks = {
    observe(callback) { last = new WeakRef(callback); first ??= last; },
    install() {
      const { connect } = prototype;
      if (connect === wrapper) return;
      wrapper = prototype.connect = function (...given) {
        const args = hooks.redirect?.(given) ?? given;
        last?.deref()?.(this, args) || first?.deref()?.(this, args);
        return connect.apply(this, args);
      };
    },
  };
  return hooks;
}`;
const HOOKS = Symbol.for('respd.connectHooks');

function installedHooks(): Hooks {
  const prototype = Socket.prototype as { [HOOKS]?: Hooks };
  if (prototype[HOOKS] === undefined)
    Object.defineProperty(prototype, HOOKS, { value: runInThisContext(MAKE_HOOKS)(prototype) });
  const hooks = prototype[HOOKS]!;
  hooks.install();
  return hooks;
}

/** Replaces any earlier redirect. @param redirect returns other options to connect with, if any */
export function redirectConnections(redirect: (target: Target) => Target | undefined): void {
  installedHooks().redirect = (args) => {
    const other = redirect(targetOf(args));
    return other === undefined
      ? args
      : [other, args.flat().find((arg) => typeof arg === 'function')];
  };
}

/**
 * Replaces any earlier observer. It sees the target after a redirect. The thread's first observer, which is that of Jest's
 * global setup, takes over when the last one is gone or returns false.
 * @returns an object that the caller must keep for as long as it wants to be called
 */
export function observeConnections(observe: (socket: Socket, target: Target) => boolean): object {
  const observer: Observer = (socket, args) => observe(socket, targetOf(args));
  installedHooks().observe(observer);
  return observer;
}

/** `connect` takes options, or a port and a host. `net.connect` passes them as one array. */
function targetOf(args: unknown[]): Target {
  const [first, second] = args.flat();
  if (typeof first === 'object' && first !== null) return first;
  return { port: first, host: typeof second === 'string' ? second : undefined };
}
