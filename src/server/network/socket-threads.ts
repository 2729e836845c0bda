/** The network's interface to the I/O threads that take over its sockets. See ../io-threads. */
import type { Socket } from 'node:net';
import type { Clock } from '../api/clock.js';
import type { Log } from '../api/log.js';
import type { Peer } from '../clients/peers.js';
import type { Transport } from '../clients/transport.js';
import type { Stats } from '../stats.js';
import type { SpareFiles } from './open-files.js';
import type { TlsSettings } from './tls/acceptor.js';

export interface SocketThreadsParts {
  readonly clock: Clock;
  readonly files: SpareFiles;
  readonly keepsProcess: boolean;
  readonly log: Log;
  /** From `newReadBuffer`. */
  readonly readBuffer: Buffer;
  readonly stats: Stats;
  onConnection(transport: Transport, peer: Peer): void;
  onHandshakeFailed(peer: Peer, words: string): void;
}

export interface SocketThreads {
  /** The number of TLS handshakes in progress. */
  readonly handshakes: number;
  /**
   * Starts the threads, or logs a warning if they are unsupported. @param count includes the main
   * thread
   */
  start(count: number): Promise<void>;
  /** Stops the threads after they have written their pending output. */
  stop(): Promise<void>;
  /** Applies the settings to future handshakes. */
  useTls(settings: TlsSettings | undefined): void;
  /**
   * Takes over a TCP connection that has not been read from. @returns false if no thread is running
   */
  adopt(socket: Socket, peer: Peer): boolean;
}
