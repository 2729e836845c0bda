/**
 * `io-threads`: worker threads own the sockets, while the main thread parses and executes commands.
 *
 *     main thread   accept ──socket──────────────────────> thread: TLS, read, write
 *                   client <── RingTransport <══ rings ══> ThreadConnection <──> peer
 *
 * A connection is assigned to the thread with the fewest connections and stays there, which keeps
 * its data in order. A Client sees only a Transport. Unix sockets and outgoing links stay on the
 * main thread.
 *
 * If a thread dies, its connections are closed and a replacement is started.
 */
import type { Socket } from 'node:net';
import { IS_NODE } from '../../platform/runtime.js';
import type { Peer } from '../clients/peers.js';
import type { SocketThreads, SocketThreadsParts } from '../network/socket-threads.js';
import type { TlsSettings } from '../network/tls/acceptor.js';
import { IoThread } from './io-thread.js';

/** Once this many threads have died within the period, the last one is not replaced. */
const DEATHS_MAX = 3;
const DEATHS_PERIOD_MS = 60_000;

export class IoThreads implements SocketThreads {
  private readonly threads = new Set<IoThread>();
  private starting: Promise<unknown> = Promise.resolve();
  private tls: TlsSettings | undefined = undefined;
  private deathsMs: number[] = [];
  private isStopped = false;

  constructor(private readonly parts: SocketThreadsParts) {}

  get handshakes(): number {
    let count = 0;
    for (const thread of this.threads) count += thread.handshakes.size;
    return count;
  }

  async start(count: number): Promise<void> {
    if (!IS_NODE || process.platform === 'win32') {
      this.parts.log.warning(
        `io-threads ${count} needs Node.js, and not Windows. One thread serves all clients.`,
      );
      return;
    }
    for (let i = 1; i < count; i++) this.add(i);
    await this.starting;
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    for (const thread of this.threads) thread.handshakes.clear();
    await this.starting;
    await Promise.all([...this.threads].map((thread) => thread.stop()));
  }

  useTls(settings: TlsSettings | undefined): void {
    this.tls = settings;
    for (const thread of this.threads) thread.useTls(settings);
  }

  adopt(socket: Socket, peer: Peer): boolean {
    let chosen: IoThread | undefined;
    for (const thread of this.threads) {
      if (chosen === undefined || thread.connections < chosen.connections) chosen = thread;
    }
    chosen?.adopt(socket, peer);
    return chosen !== undefined;
  }

  private add(number: number): void {
    const thread: IoThread = new IoThread(this.parts, number, (why) => this.ended(thread, why));
    const started = thread.start().then((runs) => {
      if (!runs) return;
      thread.useTls(this.tls);
      this.threads.add(thread);
      this.parts.stats.hasIoThreads = true;
    });
    this.starting = this.starting.then(() => started);
  }

  private ended(thread: IoThread, why: string): void {
    const { clock, log, stats } = this.parts;
    this.threads.delete(thread);
    stats.hasIoThreads = this.threads.size > 0;
    if (this.isStopped) return;
    const now = clock.monotonicNow();
    this.deathsMs = [...this.deathsMs.filter((ms) => now - ms < DEATHS_PERIOD_MS), now];
    const isReplaced = this.deathsMs.length < DEATHS_MAX;
    const next = isReplaced
      ? 'Starting a replacement.'
      : `After ${this.deathsMs.length} failures in a minute, it is not replaced.`;
    log.warning(`An I/O thread has exited (${why}), and its connections are closed. ${next}`);
    if (isReplaced) this.add(thread.number);
  }
}
