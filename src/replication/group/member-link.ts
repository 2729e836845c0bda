/** The master's connection to another member. A join blocks its client until there is an answer. */
import { type BlockReason, ClientFlag } from '../../server/api/client.js';
import type { Clock } from '../../server/api/clock.js';
import type { MasterAddress } from '../../server/api/replication/replication.js';
import type { Client } from '../../server/clients/client.js';
import type { Replicas } from '../master/replicas.js';
import { type Answer, formatAnswer } from './state/messages.js';
import type { Link } from './state/term-rules.js';

/** A member is heard every second, so this is two missed messages. */
const SILENT_MS = 2500;
/** Counted in calls of `keepAlive`, because this server may itself have been frozen. */
const MAX_MISSED = 3;

export class MemberLink implements Link, BlockReason {
  readonly kind = 'async';
  readonly isAnsweredFirst = false;
  readonly address: MasterAddress;
  private missed = 0;

  constructor(
    readonly client: Client,
    private readonly replicas: Replicas,
    private readonly clock: Clock,
  ) {
    this.address = replicas.addressOf(client);
  }

  get name(): string {
    return `${this.address.host}:${this.address.port}`;
  }

  get isAlive(): boolean {
    const { client, clock, replicas } = this;
    if (clock.monotonicNow() - client.lastInteractionMs < SILENT_MS) return true;
    // A member sends nothing while it receives a snapshot.
    return this.isInFullSync && replicas.find(client)!.makesProgress;
  }

  /** Whether it waits for a snapshot, or receives one. Then only `repl-timeout` ends its connection. */
  get isInFullSync(): boolean {
    return (this.replicas.find(this.client)?.state ?? 'online') !== 'online';
  }

  get isAsking(): boolean {
    return this.client.blockedBy === this;
  }

  ask(): void {
    this.missed = 0;
    this.client.block(this);
  }

  answer(answer: Answer): void {
    this.client.unblock((reply) => reply.status(formatAnswer(answer)));
  }

  /** Called once a second. After PSYNC, `repl-timeout` applies instead. */
  keepAlive(reason: () => string): void {
    if (this.isAsking) this.answer({ kind: 'wait', reason: reason() });
    else if ((this.client.flags & ClientFlag.Replica) === 0 && ++this.missed > MAX_MISSED)
      this.close();
  }

  close(): void {
    this.client.close(false);
  }
}
