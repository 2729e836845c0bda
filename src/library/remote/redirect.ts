/**
 * Redirects this thread's connections to Redis's default address to the server of the test setup. It replaces
 * `net.Socket.prototype.connect`, which `net.connect` and `tls.connect` call, so it covers every client library.
 */
import { Socket } from 'node:net';
import { addressOf } from '../environment.js';
import { currentDescriptor } from './descriptor.js';

const DEFAULT_PORT = 6379;
const LOCAL_HOSTS = ['localhost', '127.0.0.1', '::1', '0.0.0.0'];
/** Jest runs this module again for each test file, on the same prototype. The wrappers must not pile up. */
const ORIGINAL = Symbol.for('respd.originalConnect');

type Connect = ((this: Socket, ...args: unknown[]) => Socket) & { [ORIGINAL]?: Connect };
interface Target {
  readonly host?: unknown;
  readonly port?: unknown;
  readonly path?: unknown;
}

export function redirectDefaultAddress(): void {
  const current = Socket.prototype.connect as Connect;
  const original = current[ORIGINAL] ?? current;
  const connect: Connect = function (...given) {
    // `net.connect` passes its arguments as one array.
    const args: unknown[] = Array.isArray(given[0]) ? given[0] : given;
    const target = targetOf(args);
    if (!isDefault(target)) return original.apply(this, given);
    // Without a setup this throws, so that a test never reaches a real Redis by mistake.
    const address = addressOf(currentDescriptor().url);
    const listener = args.find((arg) => typeof arg === 'function');
    return original.call(this, { ...target, port: undefined, ...address }, listener);
  };
  connect[ORIGINAL] = original;
  Socket.prototype.connect = connect;
}

/** `connect` takes options, or a port and a host. */
function targetOf([first, second]: unknown[]): Target {
  if (typeof first === 'object' && first !== null) return first;
  return { port: first, host: typeof second === 'string' ? second : undefined };
}

function isDefault({ host, port, path }: Target): boolean {
  const name = String(host || 'localhost').toLowerCase();
  return !path && Number(port) === DEFAULT_PORT && LOCAL_HOSTS.includes(name);
}
