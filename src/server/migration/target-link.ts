/**
 * A connection to the server that MIGRATE sends keys to: requests go out as fast as it takes them, and
 * replies come back in their order. Whatever goes on restarts the clock; when nothing has for as long
 * as the command allows, the link is given up.
 *
 *     write AUTH, SELECT, RESTORE a, RESTORE b … ──>
 *                                                <── OK, OK, OK, BUSYKEY …
 */
import type { Duplex } from 'node:stream';
import type { Clock, TimerHandle } from '../api/clock.js';
import type { LinkFailure } from '../api/migration.js';
import { RespClient } from '../network/resp-client.js';

/** So much is written in one turn, in bytes. */
const TURN_BYTES = 1024 * 1024;

export interface ExchangeEvents {
  /** A reply. @param error its text, if it is one */
  onReply(error: string | undefined): void;
  /** All replies have come, or no more will. @param isTimeout nothing has happened for too long */
  onEnd(failure: LinkFailure | undefined, isTimeout: boolean): void;
}

/** Requests under way. */
interface Exchange {
  readonly events: ExchangeEvents;
  readonly pieces: Iterator<Uint8Array>;
  readonly timeoutMs: number;
  repliesLeft: number;
  timer: TimerHandle | undefined;
  hasWritten: boolean;
}

export class TargetLink {
  /** The database that the other side has selected; -1: unknown. */
  database = -1;
  /** When it was used last, by the monotonic clock. */
  usedMs = 0;
  /** Whether it has ever come about. */
  private isConnected = false;
  private exchange: Exchange | undefined = undefined;

  private readonly client: RespClient;

  /** @param open begins to connect, and calls when that is done */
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
        // Nobody listens there: Redis finds out only when it writes, and says so.
        this.end(error?.syscall === 'connect' ? 'write' : this.failure, false);
      },
    });
  }

  get isClosed(): boolean {
    return this.client.state === 'closed';
  }

  /** Sends requests; their replies are told one by one. */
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
    for (let bytes = 0; !exchange.hasWritten; ) {
      // A target that reads as fast as it is written to must not keep others waiting.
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
    // Nobody has asked: it talks nonsense.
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
