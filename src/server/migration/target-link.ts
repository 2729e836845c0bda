/**
 * A connection to the target of MIGRATE. Requests are pipelined as fast as the target accepts them,
 * and replies arrive in order. Any activity restarts the timeout; when the command's timeout
 * elapses, the link is closed.
 *
 *     write AUTH, SELECT, RESTORE a, RESTORE b … ──>
 *                                                <── OK, OK, OK, BUSYKEY …
 */
import type { Duplex } from 'node:stream';
import type { Clock, TimerHandle } from '../api/clock.js';
import type { LinkFailure } from '../api/migration.js';
import { RespClient } from '../network/resp-client.js';

/** The number of bytes written per turn. */
const TURN_BYTES = 1024 * 1024;

export interface ExchangeEvents {
  /** Called for each reply. @param error its message, if it is an error */
  onReply(error: string | undefined): void;
  /** Called when all replies have arrived or the link has failed. */
  onEnd(failure: LinkFailure | undefined, isTimeout: boolean): void;
}

/** The requests in flight. */
interface Exchange {
  readonly events: ExchangeEvents;
  readonly pieces: Iterator<Uint8Array>;
  readonly timeoutMs: number;
  repliesLeft: number;
  timer: TimerHandle | undefined;
  hasWritten: boolean;
}

export class TargetLink {
  /** The database selected on the target; -1 if unknown. */
  database = -1;
  /** The monotonic time of its last use. */
  usedMs = 0;
  /** Whether the connection was ever established. */
  private isConnected = false;
  private exchange: Exchange | undefined = undefined;

  private readonly client: RespClient;

  /** @param open starts connecting and calls `onReady` when connected */
  constructor(
    open: (onReady: () => void) => Duplex,
    private readonly clock: Clock,
  ) {
    this.client = new RespClient(open, {
      onWritable: () => {
        this.isConnected = true;
        this.resume();
      },
      onReply: (reply) => this.replied(reply instanceof Error ? reply.message : undefined),
      onClose: (error) => {
        // Redis notices a refused connection only when it writes, and reports a write error.
        this.end(error?.syscall === 'connect' ? 'write' : this.failure, false);
      },
    });
  }

  get isClosed(): boolean {
    return this.client.state === 'closed';
  }

  /** Sends requests and reports each reply to `events`. */
  send(
    pieces: Iterable<Uint8Array>,
    replies: number,
    timeoutMs: number,
    events: ExchangeEvents,
  ): void {
    this.exchange = {
      events,
      pieces: pieces[Symbol.iterator](),
      timeoutMs,
      repliesLeft: replies,
      timer: undefined,
      hasWritten: false,
    };
    if (this.isConnected) this.resume();
    else this.restartClock();
  }

  close(): void {
    this.client.close();
    this.end(this.failure, false);
  }

  private get failure(): LinkFailure {
    if (!this.isConnected) return 'connect';
    return this.exchange?.hasWritten === true && this.client.queuedBytes === 0 ? 'read' : 'write';
  }

  private resume(): void {
    const { exchange } = this;
    if (exchange === undefined) return;
    this.restartClock();
    for (let bytes = 0; !exchange.hasWritten;) {
      // Yield, so that a fast target does not starve other clients.
      if (bytes > TURN_BYTES) {
        this.clock.defer(() => this.resume());
        return;
      }
      const { done, value } = exchange.pieces.next();
      if (done === true) exchange.hasWritten = true;
      else if (!this.client.write(value)) return;
      else bytes += value.length;
    }
  }

  private replied(error: string | undefined): void {
    const { exchange } = this;
    // An unsolicited reply is a protocol error.
    if (exchange === undefined) {
      this.close();
      return;
    }
    exchange.events.onReply(error);
    if (--exchange.repliesLeft === 0) this.end(undefined, false);
    else this.restartClock();
  }

  private restartClock(): void {
    const exchange = this.exchange!;
    this.clock.clearTimer(exchange.timer);
    exchange.timer = this.clock.setTimer(() => {
      const { failure } = this;
      this.client.close();
      this.end(failure, true);
    }, exchange.timeoutMs);
  }

  private end(failure: LinkFailure | undefined, isTimeout: boolean): void {
    const { exchange } = this;
    if (exchange === undefined) return;
    this.exchange = undefined;
    this.clock.clearTimer(exchange.timer);
    exchange.events.onEnd(failure, isTimeout);
  }
}
