/** What the main thread and an I/O thread say to each other. A record's id is its connection's. */
import type { Socket } from 'node:net';
import type { Peer } from '../clients/peers.js';
import type { TlsSettings } from '../network/tls/acceptor.js';

export const RING_BYTES = 1024 * 1024;
/** The most bytes of one record. */
export const RECORD_BYTES = 64 * 1024;
/** So many bytes of one connection may be on their way to the kernel: the ring stays open to others. */
export const WINDOW_BYTES = RING_BYTES / 4;

export enum ToMain {
  Data,
  /** The thread has the connection, and its handshake is done. With the descriptor's number. */
  Open,
  /** The handshake has failed. With the reason in words. */
  Failed,
  /** With a number: the kernel has taken so many more bytes. */
  Sent,
  /** The same, and it takes no more for now. */
  Stalled,
  /** The peer has ended its side. */
  End,
  /** The last record of a connection that was open. */
  Close,
}

/** But for the last one, these are the methods of a Transport. */
export enum ToThread {
  Data,
  End,
  Destroy,
  Pause,
  Resume,
  DelayPackets,
  Stop,
}

/** What no ring can carry goes as a message. */
export type ThreadMessage =
  | { kind: 'socket'; id: number; socket: Socket; tlsPeer: Peer | undefined }
  | { kind: 'tls'; settings: TlsSettings | undefined }
  | { kind: 'wake' };

/** What a thread is started with. */
export interface ThreadData {
  readonly toMain: SharedArrayBuffer;
  readonly toThread: SharedArrayBuffer;
  /** Of the Unix socket by which the two wake each other; undefined: by messages. */
  readonly wakePath: string | undefined;
}
