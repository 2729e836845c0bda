/**
 * WAIT and WAITAOF: blocks clients until replicas have acknowledged their writes, or have fsynced
 * them.
 *
 *     SET k v       the client's last write ends at offset 1234
 *     WAIT 1 0      sends REPLCONF GETACK; the first ACK of 1234 or more unblocks the client
 *
 * Replicas send an ACK every second anyway; GETACK only avoids that delay. Clients are unblocked at
 * the end of the turn, after all ACKs of that turn have been read.
 * Source: `waitCommand`, `waitaofCommand` and `processClientsWaitingReplicas` in Redis 7.2's
 * replication.c.
 */
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { BlockReason, ClientApi } from '../../server/api/client.js';
import type { AckWaitsApi, AwaitedSync } from '../../server/api/replication/ack-waits.js';
import { NO_REPLICAS } from '../../server/execution/gate.js';
import type { Replica } from './replica.js';

const SWITCHED_OFF = 'ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.';

export interface AckWaitsParts {
  /** The local AOF. */
  readonly aof: { readonly isOn: boolean; syncedLocally(client: ClientApi): number };
  replicas(): Iterable<Replica>;
  /** Schedules a REPLCONF GETACK. */
  requestAcks(): void;
  scheduleTurn(): void;
}

export class AckWaits implements AckWaitsApi {
  private readonly waiting = new Map<ClientApi, Waiting>();

  constructor(private readonly parts: AckWaitsParts) {}

  /** Number of blocked clients. */
  get count(): number {
    return this.waiting.size;
  }

  acked(client: ClientApi): number {
    return this.countOnline((replica) => replica.ackedOffset >= client.lastWriteOffset);
  }

  synced(client: ClientApi): number {
    return this.countOnline((replica) => replica.syncedOffset >= client.lastWriteOffset);
  }

  private countOnline(counts: (replica: Replica) => boolean): number {
    let count = 0;
    for (const replica of this.parts.replicas()) {
      if (replica.state === 'online' && counts(replica)) count++;
    }
    return count;
  }

  syncedHere(client: ClientApi): number {
    return this.parts.aof.syncedLocally(client);
  }

  awaitAcks(client: ClientApi, replicas: number, deadlineMs: number): void {
    this.wait(client, deadlineMs, {
      isDone: () => this.acked(client) >= replicas,
      report: (reply) => reply.int(this.acked(client)),
    });
  }

  awaitCondition(client: ClientApi, isDone: () => boolean): void {
    this.wait(client, 0, { isDone, report: (reply) => reply.int(this.acked(client)) });
  }

  awaitSync(client: ClientApi, { local, replicas, deadlineMs }: AwaitedSync): void {
    this.wait(client, deadlineMs, {
      isDone: () => this.syncedHere(client) >= local && this.synced(client) >= replicas,
      // The AOF may be turned off while the client waits.
      error: () => (local > 0 && !this.parts.aof.isOn ? SWITCHED_OFF : undefined),
      report: (reply) => {
        reply.array(2);
        reply.int(this.syncedHere(client));
        reply.int(this.synced(client));
      },
    });
  }

  runWhenAcked(client: ClientApi, offset: number, deadlineMs: number, run: () => void): void {
    const isDone = () => this.countOnline((replica) => replica.ackedOffset < offset) === 0;
    this.wait(client, deadlineMs, {
      isDone,
      report(reply) {
        try {
          if (!isDone()) throw new ReplyError(NO_REPLICAS);
          run();
          reply.ok();
        } catch (error) {
          if (!(error instanceof ReplyError)) throw error;
          reply.error(error.text);
        }
      },
    });
  }

  private wait(client: ClientApi, deadlineMs: number, wanted: Wanted): void {
    const waiting = new Waiting(wanted, deadlineMs, () => this.waiting.delete(client));
    this.waiting.set(client, waiting);
    client.block(waiting);
    this.parts.requestAcks();
    this.parts.scheduleTurn();
  }

  /**
   * Called at the end of a turn: unblocks the clients whose condition is met or has become
   * impossible.
   */
  answer(): void {
    for (const [client, { wanted }] of this.waiting) {
      const error = wanted.error?.();
      if (error !== undefined) client.unblock((reply) => reply.error(error));
      else if (wanted.isDone()) client.unblock((reply) => wanted.report(reply));
    }
  }
}

interface Wanted {
  isDone(): boolean;
  /** An error reply if the condition can no longer be met. */
  error?(): string | undefined;
  report(reply: ReplyWriter): void;
}

/** One client's WAIT or WAITAOF. */
class Waiting implements BlockReason {
  readonly kind = 'wait';
  readonly deadlineMs: number | undefined;

  constructor(
    readonly wanted: Wanted,
    deadlineMs: number,
    private readonly done: () => void,
  ) {
    this.deadlineMs = deadlineMs === 0 ? undefined : deadlineMs;
  }

  onTimeout(reply: ReplyWriter): void {
    this.wanted.report(reply);
  }

  onUnblock(): void {
    this.done();
  }

  onClose(): void {
    this.done();
  }
}
