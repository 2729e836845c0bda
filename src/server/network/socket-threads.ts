/** What the network wants of threads that take over its sockets. They are in ../io. */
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
  /** How many handshakes are under way. */
  readonly handshakes: number;
  /** Where there can be no threads, the log says so. @param count with the main thread */
  start(count: number): Promise<void>;
  /** Ends them, once they have written what they were given. */
  stop(): Promise<void>;
  /** For the handshakes to come. */
  useTls(settings: TlsSettings | undefined): void;
  /** Takes a TCP connection that has not read yet. @returns false: there is no thread for it */
  adopt(socket: Socket, peer: Peer): boolean;
}
