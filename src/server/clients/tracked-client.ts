/** One client's CLIENT TRACKING state, kept until tracking is turned off. */

import type { Prefix } from '../../datastructs/prefix-table.js';
import type { BlockReason } from '../api/client.js';
import type { CachingMode, ClientTracking } from '../api/client-tracking.js';
import type { TrackingOptions } from '../api/tracking.js';

/** The part of the client that this file needs. */
interface Waiting {
  readonly blockedBy: BlockReason | undefined;
}

export type TrackedPrefix<C extends Waiting> = Prefix<TrackedClient<C>, C>;

/** The approximate memory of a prefix's table entries, excluding the prefix itself. */
const PREFIX_BYTES = 880;

export class TrackedClient<C extends Waiting> implements ClientTracking {
  redirect = 0;
  isBcast = false;
  mode: CachingMode = 'all';
  noLoop = false;
  /** The client's BCAST prefixes, in byte order. */
  joined: TrackedPrefix<C>[] = [];
  bytes = 0;
  private chosen = false;
  /** The block of the command to which CLIENT CACHING applies, if that command is blocked. */
  private chosenFor: BlockReason | undefined = undefined;

  constructor(readonly client: C) {}

  set(options: TrackingOptions): void {
    this.redirect = options.redirect;
    this.isBcast = options.isBcast;
    this.mode = 'all';
    if (options.optin) this.mode = 'optin';
    if (options.optout) this.mode = 'optout';
    this.noLoop = options.noLoop;
  }

  get prefixes(): readonly Uint8Array[] {
    return this.joined.map(({ bytes }) => bytes);
  }

  joinedTo(prefix: TrackedPrefix<C>): void {
    if (this.joined.includes(prefix)) return;
    this.joined.push(prefix);
    this.joined.sort((a, b) => Buffer.compare(a.bytes, b.bytes));
    this.bytes += prefix.bytes.length + PREFIX_BYTES;
  }

  get hasChosen(): boolean {
    if (this.chosenFor !== undefined && this.chosenFor !== this.client.blockedBy) {
      this.chosenFor = undefined;
      this.chosen = false;
    }
    return this.chosen;
  }

  /** CLIENT CACHING: opts the next command in or out. */
  chooseNext(): void {
    this.chosen = true;
    this.chosenFor = undefined;
  }

  /** Ends the effect of CLIENT CACHING, unless the command is blocked and may run again. */
  endChoice(): void {
    if (!this.chosen) return;
    this.chosenFor = this.client.blockedBy;
    if (this.chosenFor === undefined) this.chosen = false;
  }

  /** Whether the keys read by the current command must be tracked. */
  get remembers(): boolean {
    if (this.isBcast) return false;
    if (this.mode === 'all') return true;
    return this.hasChosen === (this.mode === 'optin');
  }
}
