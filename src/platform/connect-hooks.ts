/**
 * Hooks on this thread's outgoing connections. They replace `net.Socket.prototype.connect`, which `net.connect` and
 * `tls.connect` call, so they cover every client library. Node.js's diagnostics channel does not give the address.
 */
import { channel } from 'node:diagnostics_channel';
import { Socket } from 'node:net';
import { runInThisContext } from 'node:vm';

/** The options of `connect` that name its destination. */
export interface Target {
  readonly host?: unknown;
  readonly port?: unknown;
  readonly path?: unknown;
}

export interface ConnectHook {
  /** Whether its test file has ended. */
  isOver(): boolean;
  /** @returns the arguments to connect with */
  route(socket: Socket, args: unknown[]): unknown[];
}

interface Hooks {
  readonly ownPorts: ReadonlySet<number>;
  setOwn(port: number, isOwn: boolean): void;
  use(hook: ConnectHook): void;
}

/**
 * Jest runs this module in a new sandbox for each test file, while the prototype stays. So this part is made once,
 * outside the sandbox, and holds the hooks weakly. They would otherwise keep the sandbox in memory.
 *
 * The variable passes the own ports of a global setup on to the runner's workers.
 */
const MAKE_HOOKS = `(prototype, listening) => {
  let first, last, wrapper;
  const ownPorts = new Set(process.env.RESPD_OWN_PORTS?.match(/\\d+/g)?.map(Number));
  const setOwn = (port, isOwn) => {
    ownPorts[isOwn ? 'add' : 'delete'](port);
    process.env.RESPD_OWN_PORTS = [...ownPorts].join();
  };
  listening.subscribe(({ server }) => {
    const port = server.address()?.port;
    if (port === undefined) return;
    setOwn(port, true);
    server.once('close', () => setOwn(port, false));
  });
  const use = (hook) => {
    last = new WeakRef(hook);
    first ??= last;
    const { connect } = prototype;
    // A test may have restored the original.
    if (connect === wrapper) return;
    wrapper = prototype.connect = function (...args) {
      const latest = last.deref();
      const active = latest?.isOver() === false ? latest : (first.deref() ?? latest);
      return connect.apply(this, active?.route(this, args) ?? args);
    };
  };
  return { listening, ownPorts, setOwn, use };
}`;
const HOOKS = Symbol.for('respd.connectGuard');

function installed(): Hooks | undefined {
  return (Socket.prototype as { [HOOKS]?: Hooks })[HOOKS];
}

/**
 * Replaces any earlier hook, for as long as the caller keeps this one. The thread's first hook, which is that of
 * Jest's global setup, takes over when the last one is over.
 */
export function hookConnections(hook: ConnectHook): void {
  if (installed() === undefined) {
    const listening = channel('tracing:net.server.listen:asyncEnd');
    const value = runInThisContext(MAKE_HOOKS)(Socket.prototype, listening);
    Object.defineProperty(Socket.prototype, HOOKS, { value });
  }
  installed()!.use(hook);
}

/** Whether this thread, or the one that has started it, has listened on the port or marked it since the first hook. */
export function isOwnPort(port: number): boolean {
  return installed()?.ownPorts.has(port) ?? false;
}

/** Does nothing in a thread without hooks. */
export function markOwnPorts(ports: readonly number[], isOwn = true): void {
  for (const port of ports) installed()?.setOwn(port, isOwn);
}

/** `connect` takes options, or a port and a host. `net.connect` passes them as one array. */
export function targetOf(args: unknown[]): Target {
  const [first, second] = args.flat();
  if (typeof first === 'object' && first !== null) return first;
  return { port: first, host: typeof second === 'string' ? second : undefined };
}

/**
 * Fails a socket at the moment it connects, before it has sent a byte. An address that cannot be reached still fails in
 * its own way, as with ENOTFOUND or a timeout.
 * @param errorOf returns undefined to let it connect
 */
export function failOnConnect(socket: Socket, errorOf: () => Error | undefined): void {
  const events: NodeJS.EventEmitter = socket;
  const { emit } = events;
  let error: Error | undefined;
  events.emit = (event: string | symbol, ...args: unknown[]) => {
    if (event === 'connect') error = errorOf();
    // The socket may be used again.
    if (event === 'close') events.emit = emit;
    if (error === undefined || (event !== 'connect' && event !== 'ready'))
      return emit.call(socket, event, ...args);
    socket.destroy(error);
    return false;
  };
}
