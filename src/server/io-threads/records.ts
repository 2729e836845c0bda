/**
 * The protocol between the main thread and an I/O thread. A record's ID identifies its connection.
 */
import type { Socket } from 'node:net';
import type { Peer } from '../clients/peers.js';
import type { TlsSettings } from '../network/tls/acceptor.js';

export const RING_BYTES = 1024 * 1024;
/** The maximum payload of one record. */
export const RECORD_BYTES = 64 * 1024;
/**
 * The limit on one connection's output in flight, which leaves space in the ring for the others.
 */
export const WINDOW_BYTES = RING_BYTES / 4;

export enum ToMain {
  Data,
  /** The thread has the connection and any handshake is done. Payload: the descriptor. */
  Open,
  /** Precedes Open. Payload: one of `Peer.userNames`. */
  UserName,
  /** The handshake failed. Payload: the error message. */
  Failed,
  /** Payload: the number of further bytes that the kernel has accepted. */
  Sent,
  /** Like Sent, but the kernel's buffer is now full. */
  Stalled,
  /** The peer has half-closed the connection. */
  End,
  /** The last record of a connection that was open. */
  Close,
}

/** Except for Stop, these correspond to the methods of a Transport. */
export enum ToThread {
  Data,
  End,
  Destroy,
  Pause,
  Resume,
  DelayPackets,
  Stop,
}

/** Messages sent with postMessage, for values that cannot go through a ring. */
export type ThreadMessage =
  | { kind: 'socket'; id: number; socket: Socket; tlsPeer: Peer | undefined }
  | { kind: 'tls'; settings: TlsSettings | undefined }
  | { kind: 'wake' };

/** The `workerData` of an I/O thread. */
export interface ThreadData {
  readonly toMain: SharedArrayBuffer;
  readonly toThread: SharedArrayBuffer;
  /** The path of the wake-up Unix socket; undefined to wake by postMessage. */
  readonly wakePath: string | undefined;
}
