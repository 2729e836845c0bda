/**
 * Exempts the other members from `maxclients`, so that a flood of clients causes no failover. At the limit, a
 * connection to `port` gets its error only when its first bytes show that it is not a member's.
 */
import { Parked } from '../../../server/clients/parked.js';
import type { Peer } from '../../../server/clients/peers.js';
import type { Transport } from '../../../server/clients/transport.js';
import { MEMBER_GREETING } from '../../replica/handshake.js';
import type { AwakeClock } from '../election/awake-clock.js';
import type { ElectionParts } from '../parts.js';

/** A member greets as soon as it is connected. */
const PATIENCE_MS = 100;

export class MemberReserve {
  /** The most connections beyond `maxclients`. They must fit among the files that a server sets aside. */
  readonly size = 8;
  private readonly unknown = new Map<Parked, { readonly peer: Peer; readonly untilMs: number }>();

  constructor(
    private readonly parts: ElectionParts,
    private readonly time: AwakeClock,
  ) {}

  get connections(): number {
    return this.unknown.size;
  }

  accept(transport: Transport, peer: Peer): void {
    const policy = this.parts.acceptPolicy();
    if (!policy.isFull(transport.descriptor, false) || policy.isFull(transport.descriptor)) {
      this.parts.clients.add(transport, peer);
      return;
    }
    const parked: Parked = new Parked(
      transport,
      () => this.unknown.delete(parked),
      () => this.decide(parked),
    );
    this.unknown.set(parked, { peer, untilMs: this.time.nowMs + PATIENCE_MS });
  }

  tick(): void {
    for (const [parked, { untilMs }] of this.unknown)
      if (this.time.nowMs >= untilMs) this.decide(parked);
  }

  stop(): void {
    for (const { transport } of this.unknown.keys()) transport.destroy();
  }

  private decide(parked: Parked): void {
    const { peer } = this.unknown.get(parked) ?? {};
    if (peer === undefined) return;
    this.unknown.delete(parked);
    const isMember = MEMBER_GREETING.equals(parked.input.subarray(0, MEMBER_GREETING.length));
    this.parts.clients.add(parked.transport, { ...peer, isMember }, parked);
  }
}
