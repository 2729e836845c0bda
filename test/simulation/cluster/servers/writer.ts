/**
 * A client that appends numbered items to one key, following redirections, and records the
 * acknowledgments.
 */
import { keySlot } from '../../../../src/keyspace/key-slot.js';
import type { Draws } from '../../random.js';
import { type Host, type SimulatedEvent, Violation } from '../../world.js';
import type { Caller } from './caller.js';

const GAP_US = 80_000;
/** During a handover it writes this many items almost without pause. */
const BURST = 25;
const BURST_GAP_US = 100;
const WAIT_CHANCE = 0.3;
const WAIT_MS = '50';

export interface Receipt {
  readonly item: string;
  readonly sentUs: number;
  /** The node that acknowledged it. */
  readonly address: string;
  readonly host: Host;
  /** Whether WAIT confirmed that all replicas have it. */
  isReplicated: boolean;
}

export class Writer {
  readonly slot: number;
  readonly receipts: Receipt[] = [];
  private sent = 0;
  private burstEnd = 0;
  private address: string | undefined = undefined;
  private pause: SimulatedEvent | undefined = undefined;
  private isOver = false;

  constructor(
    readonly key: string,
    readonly caller: Caller,
    private readonly addresses: readonly string[],
    private readonly draws: Draws,
    private readonly replicas = 1,
  ) {
    this.slot = keySlot(Buffer.from(key), 0, key.length);
  }

  /** Schedules the next write. */
  resume(): void {
    const { host } = this.caller;
    const gapUs = this.draws.about(this.sent < this.burstEnd ? BURST_GAP_US : GAP_US);
    this.pause = host.world.after(gapUs, host, 'client', () => this.write());
  }

  hurry(): void {
    this.burstEnd = this.sent + BURST;
    if (this.pause === undefined) return;
    this.pause.isCancelled = true;
    this.resume();
  }

  stop(): void {
    this.isOver = true;
  }

  /**
   * The final check of the key's text.
   * @param mayBeLost judges a missing write that WAIT has not confirmed
   */
  check(text: string, mayBeLost: (receipt: Receipt) => boolean): void {
    const items = text.match(/<\d+>/g) ?? [];
    const found = new Set<string>(items);
    if (found.size < items.length) throw new Violation(`W1: ${this.key} has an item twice`);
    for (const receipt of this.receipts) {
      const { host, isReplicated, item, sentUs } = receipt;
      if (found.has(item) || (!isReplicated && mayBeLost(receipt))) continue;
      throw new Violation(
        `${isReplicated ? 'WAIT' : 'C6'}: slot ${this.slot} lacks ${item}, which ${host.name} ` +
          `has acknowledged after ${Math.floor(sentUs / 1000)} ms`,
      );
    }
  }

  private write(): void {
    this.pause = undefined;
    if (this.isOver) return;
    const { caller, draws, key } = this;
    const item = `<${++this.sent}>`;
    const sentUs = caller.host.world.nowUs;
    caller.route(
      this.address ?? draws.pick(this.addresses),
      ['APPEND', key, item],
      (reply, address, host) => {
        this.address = reply instanceof Error ? undefined : address;
        if (reply instanceof Error) this.resume();
        else this.acknowledged({ item, sentUs, address, host, isReplicated: false });
      },
    );
  }

  private acknowledged(receipt: Receipt): void {
    this.receipts.push(receipt);
    if (this.sent < this.burstEnd || !this.draws.chance(WAIT_CHANCE)) {
      this.resume();
      return;
    }
    this.caller.call(receipt.address, ['WAIT', String(this.replicas), WAIT_MS], (replicas) => {
      receipt.isReplicated = replicas === this.replicas;
      this.resume();
    });
  }
}
