/**
 * The handles beneath Node's sockets. A net.Socket costs as much to create and destroy as the system
 * calls of a short connection, and each read visits several of its objects.
 *
 * All of this is private to Node.js. Unless it is found as expected, no handle is given
 * out, and callers use the public events of sockets.
 */
import { type AddressInfo, type Server, Socket } from 'node:net';
import { privateField } from './internals.js';
import { IS_DENO, IS_NODE } from './runtime.js';
import { clearInterval, setInterval } from './timers.js';

/** A method that returns a number returns 0, or a negative error code. */
export interface SocketHandle {
  readonly fd: number;
  /** Must return nothing. It gets the result of the read from `lastRead`. */
  onread: () => void;
  useUserBuffer(buffer: Buffer): void;
  readStart(): number;
  readStop(): number;
  close(onClosed: () => void): void;
  /** A Unix socket has none. */
  setNoDelay?(isOn: boolean): void;
}

export interface TcpHandle extends SocketHandle {
  getpeername(out: Partial<AddressInfo>): void;
  getsockname(out: Partial<AddressInfo>): void;
  setKeepAlive(isOn: boolean, seconds: number): void;
  setNoDelay(isOn: boolean): void;
  unref(): void;
}

interface ListeningHandle {
  onconnection?(error: number, accepted?: TcpHandle): void;
  listen?(backlog: number): number;
}

const RESUME_ACCEPTING_MS = 250;

/** libuv's result of a read after the peer has half-closed the connection. */
export const END_OF_INPUT = -4095;

const SOCKET_MEMBERS = ['onread', 'useUserBuffer', 'readStart', 'readStop', 'close'];
const TCP_MEMBERS = ['getpeername', 'getsockname', 'setKeepAlive', 'setNoDelay', 'unref'];

/** A view of the number in which Node.js leaves the result of each read. */
const readResult: Int32Array | undefined = findReadResult();

/** A length, 0 if nothing has arrived, or an error code. */
export function lastRead(): number {
  return readResult![0]!;
}

function findReadResult(): Int32Array | undefined {
  const binding = privateField<(name: string) => Record<string, unknown>>(process, 'binding');
  // Where its use would print a warning, as with --pending-deprecation, it has another name.
  if (!IS_NODE || binding?.name !== 'binding') return undefined;
  try {
    const { kReadBytesOrError: at, streamBaseState } = binding('stream_wrap');
    const { prototype } = binding('tcp_wrap')['TCP'] as { prototype: object };
    const isComplete = [...SOCKET_MEMBERS, ...TCP_MEMBERS].every((name) => name in prototype);
    if (typeof at !== 'number' || !isComplete) return undefined;
    return (streamBaseState as Int32Array).subarray(at, at + 1);
  } catch {
    // It has changed, or the permission model forbids it.
    return undefined;
  }
}

/** A socket's file descriptor, or -1 if it is unknown. */
export function descriptorOf(socket: Socket): number {
  return privateField<SocketHandle>(socket, '_handle')?.fd ?? -1;
}

/** Removes the handle from a socket that has not read anything. The socket must then be dropped. */
export function takeHandle(socket: Socket): SocketHandle | undefined {
  if (readResult === undefined || descriptorOf(socket) < 0) return undefined;
  const handle = privateField<SocketHandle>(socket, '_handle')!;
  Reflect.set(socket, '_handle', null);
  handle.readStop();
  return handle;
}

/** Wraps a handle in a socket that only writes. From then on, only the socket may close the handle. */
export function writerOfHandle(handle: SocketHandle): Socket {
  const { onread } = handle;
  // The types name only the public kind of handle.
  const socket = new Socket({ handle: handle as never, readable: false, writable: true });
  handle.onread = onread;
  return socket;
}

/** Delivers a listening server's connections to `onHandle` instead of its 'connection' event. */
export function takeHandles(server: Server, onHandle: (handle: TcpHandle) => void): void {
  const listening = privateField<ListeningHandle>(server, '_handle');
  const usual = listening?.onconnection;
  if (readResult === undefined || usual === undefined) return;
  listening!.onconnection = (error, accepted) => {
    if (error === 0 && accepted !== undefined && accepted.fd >= 0) onHandle(accepted);
    else usual.call(listening, error, accepted);
  };
}

/**
 * Deno stops accepting after an error such as EMFILE, and emits no event. A further `listen` on the
 * handle resumes it, and otherwise has no effect.
 */
export function keepAccepting(server: Server, backlog: number): void {
  if (!IS_DENO) return;
  const timer = setInterval(() => {
    const listening = privateField<ListeningHandle>(server, '_handle');
    if (listening?.listen === undefined) clearInterval(timer);
    else listening.listen(backlog);
  }, RESUME_ACCEPTING_MS).unref();
}
