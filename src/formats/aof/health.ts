/**
 * The health of the AOF: whether its files hold the data set, and the way back if they do not.
 *
 *     state        cause                                        new commands     way back
 *     ok                                                        are appended
 *     unwritable   a write has failed                           are buffered     a retry, or a rebuild
 *     distrusted   an fsync has failed, or a file is deleted    are dropped      a rebuild
 *     rebuilding   new files are being written from memory      are buffered     their manifest is stored
 *
 * An unwritable AOF of a replica becomes distrusted when its buffer has grown large.
 *
 * Linux marks the pages of a failed fsync as clean, so a second fsync succeeds without writing them.
 * That is why only a rebuild ends `distrusted`. A failed rebuild returns to the state before it.
 *
 * Invariants:
 * - Clients may write only in `ok`. The commands of other states come from expiry and from a master.
 * - Nothing is appended or reported as fsynced unless the files are trusted: in `ok` and `unwritable`.
 */
import { invariant } from '../../platform/invariant.js';

/** In order of severity. A fault never leads to a less severe state. */
const CONDITIONS = ['ok', 'unwritable', 'distrusted'] as const;
type Condition = (typeof CONDITIONS)[number];
export type AofFault = Exclude<Condition, 'ok'>;
export type AofHealthState = Condition | 'rebuilding';

export class AofHealth {
  state: AofHealthState = 'ok';
  /** The cause of the fault, such as a system error's text. */
  reason = '';
  /** How often the state has left `ok`, and how often a rebuild has brought it back. */
  faults = 0;
  rebuilds = 0;
  /** The state of the present files, also during a rebuild. */
  private condition: Condition = 'ok';

  constructor(private readonly onChange: () => void) {}

  get isOk(): boolean {
    return this.state === 'ok';
  }

  get isTrusted(): boolean {
    return this.state === 'ok' || this.state === 'unwritable';
  }

  get isRebuilding(): boolean {
    return this.state === 'rebuilding';
  }

  fail(fault: AofFault, reason: string): void {
    if (CONDITIONS.indexOf(fault) <= CONDITIONS.indexOf(this.condition)) return;
    if (this.isOk) this.faults++;
    this.condition = fault;
    this.reason = reason;
    if (!this.isRebuilding) this.enter(fault);
  }

  /** All buffered commands have been appended after all. */
  written(): void {
    invariant(this.isTrusted, 'only a trusted AOF is appended to');
    this.reset();
  }

  beginRebuild(): void {
    invariant(!this.isOk && !this.isRebuilding, 'only a faulty AOF is rebuilt, and once at a time');
    this.enter('rebuilding');
  }

  endRebuild(hasSucceeded: boolean): void {
    invariant(this.isRebuilding, 'a rebuild of the AOF ends once');
    if (hasSucceeded) {
      this.rebuilds++;
      this.reset();
    } else this.enter(this.condition);
  }

  /** The files that had the fault are no longer in use. */
  reset(): void {
    this.condition = 'ok';
    this.reason = '';
    if (!this.isOk) this.enter('ok');
  }

  private enter(state: AofHealthState): void {
    this.state = state;
    this.onChange();
  }
}
