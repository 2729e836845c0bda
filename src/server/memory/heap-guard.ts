/**
 * Keeps the server away from V8's heap limit, at which the process would abort. `maxmemory` cannot
 * do that: it may be unset or above the heap limit, and in library mode the host program fills the
 * same heap. Redis has no counterpart.
 *
 *     live heap above   effect
 *     Full              keys are evicted (heap-eviction.ts), or `denyoom` commands are rejected
 *     Critical          commands that grow a table without that flag are rejected too, and the
 *                       tracking table shrinks
 *     Exhausted         both kinds are also rejected inside a running script or EXEC; a load fails;
 *                       a replica stops
 *
 * What can be rebuilt, such as the compiled code of scripts, is dropped before any of these.
 * The memory of queries does not count here: platform/query-budget.ts makes them fail instead.
 *
 * The heap is checked (platform/heap-gauge.ts) by the cron, and whenever enough input has arrived,
 * or the meter has grown enough, to use up the remaining headroom. ServerGate.HeapLimited is set
 * only when the headroom is small or a threshold is exceeded. Until then the cost is one
 * subtraction per read.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { clearScratch } from '../../datastructs/memory/scratch.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { type HeapGauge, HeapMark } from '../../platform/heap-gauge.js';
import { LogThrottle } from '../../platform/log-throttle.js';
import type { Args } from '../../resp/args.js';
import { humanBytes } from '../../text/memory-units.js';
import { forgetLastMatch } from '../../text/own-string.js';
import { type Command, CommandBit } from '../api/command-table.js';
import type { Log } from '../api/log.js';
import { Trait } from '../api/traits.js';
import type { Config } from '../config/config.js';
import { type Gate, type HeapGate, ServerGate } from '../execution/gate.js';
import { POLICY_DIRECTIVES } from './eviction.js';
import { HeapEviction } from './heap-eviction.js';

export interface HeapGuardParts {
  readonly clock: { micros(): number };
  readonly config: Config;
  readonly gate: Gate;
  readonly gauge: HeapGauge;
  readonly keyspace: Keyspace;
  readonly log: Log;
  readonly scripting: { forgetLastRun(): void; dropCaches(): boolean };
  /** Whether the heap is shared with a host program. */
  readonly isShared: boolean;
  /** `used_memory` */
  usedBytes(): number;
  /** Whether eviction is paused. */
  isHeld(): boolean;
  isReplica(): boolean;
  /** Whether a script is suspended in the middle of its run. */
  isScriptRunning(): boolean;
  /** Propagates the evictions so far. */
  propagatePending(): void;
  /**
   * Called with true for each measurement above HeapMark.Critical, and with false after recovery.
   */
  onCritical(isCritical: boolean): void;
  /** Stops the server, after this turn. */
  stop(): void;
}

const OUT_OF_HEAP =
  "OOM command not allowed when used memory is near Node's heap limit (--max-old-space-size).";

/** The heap that a command with Trait.KeepsArguments takes per argument, besides its bytes. */
const ARGUMENT_BYTES = 512;

/**
 * The most heap that one byte of input is expected to take. The worst case is a short compiled
 * script.
 */
const INPUT_FACTOR = 256;
/** The share of the limit that a function can fill before the script's own limit looks at the heap. */
const FUNCTION_SHARE = 1 / 64;
/**
 * With less headroom than this, one read could exhaust it, so the heap is checked for each command.
 */
const CLOSE_BYTES = 64 * 1024 * INPUT_FACTOR;
/** Eviction targets this fraction of the limit. Its cap is lifted below the next fraction. */
const EVICTED_TO = 0.6;
const CAP_LIFTED_BELOW = 0.5;
/**
 * A server that uses less than this fraction of a shared heap is not the cause and takes no action.
 */
const NEGLIGIBLE_SHARE = 0.02;
/**
 * Before a rejection, the heap is remeasured if `used_memory` has fallen by this fraction of the
 * limit.
 */
const FREED_SHARE = 0.02;
/** It is also remeasured as long as measuring takes at most this fraction of the time. */
const MEASURING_SHARE = 0.02;

export class HeapGuard implements HeapGate {
  /**
   * Whether the guard has stopped this replica. No further input from the master may be applied.
   */
  hasGivenUp = false;
  private readonly eviction: HeapEviction;
  private readonly throttle = new LogThrottle();
  private isNegligible = false;
  /** Whether the heap is full and eviction does not help. */
  private isFull = false;
  private needsCheck = false;
  /** The input bytes remaining until the next check. */
  private inputLeft = DOUBLE_FIELD;
  /**
   * The number of the last measurement that was acted on. `measuredBytes` is `used_memory` at that
   * time.
   */
  private measurement = 0;
  private measuredBytes = 0;
  private nextMeasurementUs = 0;
  private loggedQueryFailures: number;

  constructor(private readonly parts: HeapGuardParts) {
    this.inputLeft = 0;
    this.loggedQueryFailures = parts.gauge.queries.failures;
    this.eviction = new HeapEviction(parts.keyspace, parts.config);
    parts.keyspace.meter.onMilestone = () => this.checkBeforeNextCommand();
    parts.config.follow(POLICY_DIRECTIVES, () => {
      this.nextMeasurementUs = 0;
    });
  }

  /** Allocates nothing while there is headroom. @param bytes a client's unprocessed input */
  noteInput(bytes: number): void {
    this.inputLeft -= bytes;
    if (this.inputLeft >= 0) return;
    this.check();
    // The gate checks whether a single large request fits.
    if (bytes > this.inputLeft) this.checkBeforeNextCommand();
    this.stopExhaustedReplica();
  }

  /** What a function keeps is out of all proportion to its request. */
  noteFunctionCall(): void {
    this.inputLeft -= (FUNCTION_SHARE * this.parts.gauge.limitBytes) / INPUT_FACTOR;
    if (this.inputLeft < 0) this.checkBeforeNextCommand();
  }

  /** The periodic check. */
  cron(): void {
    this.forgetInputs();
    this.check();
    this.stopExhaustedReplica();
    this.evictIfNeeded();
    this.logQueryFailures();
  }

  /** Logs and returns the reason why a load must be aborted; undefined if it may continue. */
  loadFailure(): string | undefined {
    this.check();
    if (!this.isAbove(HeapMark.Exhausted)) return undefined;
    const reason = `The data does not fit into the JavaScript heap ${this.figures}. ${this.remedy}`;
    this.parts.log.warning(reason);
    this.stopExhaustedReplica();
    return reason;
  }

  /** The OOM error if a command cannot allocate this many bytes. */
  allocationRefusal(bytes: number): string | undefined {
    return this.fits(bytes) ? undefined : this.refuse();
  }

  // ---- HeapGate

  get writeRefusal(): string | undefined {
    return this.isFull ? OUT_OF_HEAP : undefined;
  }

  refusal(command: Command, args: Args, needsMemory: boolean): string | undefined {
    if (this.needsCheck) this.check();
    this.evictIfNeeded();
    const mayWrite = needsMemory || command.has(Trait.GrowsHeap);
    if (!mayWrite) return undefined;
    if (this.isRefused(command, args, needsMemory) && this.isMeasurementDue()) {
      this.check(true);
      this.evictIfNeeded();
    }
    return this.isRefused(command, args, needsMemory) ? this.refuse() : undefined;
  }

  nestedRefusal(command: Command): string | undefined {
    if (this.needsCheck) this.checkInCommand();
    if (!this.isAbove(HeapMark.Exhausted)) return undefined;
    const grows = (command.bits & CommandBit.DenyOom) !== 0 || command.has(Trait.GrowsHeap);
    return grows ? this.refuse() : undefined;
  }

  private isRefused(command: Command, args: Args, needsMemory: boolean): boolean {
    if (needsMemory ? this.isFull : this.isAbove(HeapMark.Critical)) return true;
    return command.has(Trait.KeepsArguments) && !this.argumentsFit(args);
  }

  private argumentsFit(args: Args): boolean {
    let bytes = 0;
    for (let i = 1; i < args.count; i++) bytes += ARGUMENT_BYTES + args.len(i);
    return this.fits(bytes);
  }

  private fits(bytes: number): boolean {
    const { gauge } = this.parts;
    // The thresholds already cover small requests.
    if (bytes < NEGLIGIBLE_SHARE * gauge.limitBytes) return true;
    if (gauge.usedBytes + bytes <= HeapMark.Exhausted * gauge.limitBytes) return true;
    gauge.measure();
    if (!gauge.hasRoomFor(bytes) && this.parts.scripting.dropCaches()) gauge.measure();
    return gauge.hasRoomFor(bytes);
  }

  private refuse(): string {
    this.warn('commands that need more of it are refused');
    return OUT_OF_HEAP;
  }

  // ---- checking the heap

  private checkBeforeNextCommand(): void {
    this.needsCheck = true;
    this.parts.gate.set(ServerGate.HeapLimited, true);
  }

  /** @param measures forces a measurement even if the gauge would skip it */
  private check(measures = false): void {
    const { clock, gauge, isScriptRunning } = this.parts;
    if (isScriptRunning()) {
      this.checkInCommand();
      return;
    }
    if (this.weighShare()) {
      const beganUs = clock.micros();
      if (measures) this.dropSpare();
      else gauge.sample();
      if (measures || this.isOverestimated()) gauge.measure();
      if (gauge.measurements !== this.measurement) this.measured(beganUs);
    }
    if (!this.isAbove(HeapMark.Full)) this.isFull = false;
    if (!this.isAbove(CAP_LIFTED_BELOW)) {
      this.eviction.lift();
      this.parts.onCritical(false);
    }
    this.planNextCheck();
  }

  /** A script's temporary objects are no reason to evict or to stop. */
  private checkInCommand(): void {
    if (this.weighShare()) this.parts.gauge.lookInCommand();
    this.planNextCheck();
  }

  /** @returns whether this server's share of the heap matters */
  private weighShare(): boolean {
    const { gauge, isShared, usedBytes } = this.parts;
    this.isNegligible = isShared && usedBytes() < NEGLIGIBLE_SHARE * gauge.limitBytes;
    return !this.isNegligible;
  }

  private planNextCheck(): void {
    const { gate, gauge, keyspace } = this.parts;
    const headroomBytes = this.isNegligible
      ? NEGLIGIBLE_SHARE * gauge.limitBytes
      : gauge.headroomBytes;
    this.inputLeft = headroomBytes / INPUT_FACTOR;
    keyspace.meter.setMilestone(headroomBytes / 4);
    const isNews = gauge.measurements !== this.measurement;
    this.needsCheck = !this.isNegligible && (isNews || headroomBytes < CLOSE_BYTES);
    const isLimited = this.needsCheck || this.eviction.isOn || this.isAbove(HeapMark.Full);
    gate.set(ServerGate.HeapLimited, isLimited);
  }

  /** Whether a new measurement that found the heap full counted objects that are now garbage. */
  private isOverestimated(): boolean {
    const { gauge } = this.parts;
    if (gauge.measurements === this.measurement || !gauge.isAbove(HeapMark.Full)) return false;
    return this.dropSpare() || gauge.isTransient;
  }

  private isAbove(mark: number): boolean {
    return !this.isNegligible && this.parts.gauge.isAbove(mark);
  }

  private forgetInputs(): void {
    forgetLastMatch();
    this.parts.scripting.forgetLastRun();
  }

  /** Releases caches and what an asynchronous flush has left. @returns whether there was any */
  private dropSpare(): boolean {
    clearScratch();
    this.forgetInputs();
    let hasDropped = this.parts.scripting.dropCaches();
    if (this.parts.keyspace.openValues.busy.packOldest(1)) hasDropped = true;
    for (const db of this.parts.keyspace.databases)
      while (db.discarded.disposeFlushed()) hasDropped = true;
    return hasDropped;
  }

  private measured(beganUs: number): void {
    const { clock, gauge } = this.parts;
    const nowUs = clock.micros();
    this.measurement = gauge.measurements;
    this.measuredBytes = this.parts.usedBytes();
    this.nextMeasurementUs = nowUs + Math.max(nowUs - beganUs, 1000) / MEASURING_SHARE;
    if (!gauge.isAbove(HeapMark.Full)) return;
    this.isFull = true;
    this.eviction.aim(gauge.liveBytes - EVICTED_TO * gauge.limitBytes, gauge.liveBytes);
    if (gauge.isAbove(HeapMark.Critical)) this.parts.onCritical(true);
    if (this.parts.isReplica()) this.warn('this replica will stop if its data grows much more');
    else if (this.eviction.isOn) this.warn('keys are evicted as maxmemory-policy allows');
  }

  private isMeasurementDue(): boolean {
    const { clock, gauge, usedBytes } = this.parts;
    if (clock.micros() >= this.nextMeasurementUs) return true;
    return this.measuredBytes - usedBytes() > FREED_SHARE * gauge.limitBytes;
  }

  // ---- acting

  private evictIfNeeded(): void {
    const { eviction, parts } = this;
    if (!eviction.isOn || parts.isHeld() || parts.isReplica()) return;
    const isEvicting = eviction.run();
    parts.propagatePending();
    if (!isEvicting) eviction.lift();
    this.isFull = this.isAbove(isEvicting ? HeapMark.Exhausted : HeapMark.Full);
  }

  /**
   * A replica can neither evict keys nor reject writes: either would make it diverge from its
   * master.
   */
  private stopExhaustedReplica(): void {
    const { parts } = this;
    if (this.hasGivenUp || !this.isAbove(HeapMark.Exhausted) || !parts.isReplica()) return;
    if (parts.gauge.isTransient) return;
    this.hasGivenUp = true;
    parts.log.warning(
      `This replica is exiting: its master's data does not fit into the JavaScript heap ${this.figures}. ` +
        this.remedy,
    );
    parts.stop();
  }

  private logQueryFailures(): void {
    const { failures } = this.parts.gauge.queries;
    if (failures === this.loggedQueryFailures) return;
    this.loggedQueryFailures = failures;
    const event = 'Queries have failed, or cursors were deleted, for lack of JavaScript heap';
    if (this.throttle.allows(event)) this.parts.log.warning(`${event}. ${this.remedy}`);
  }

  private warn(consequence: string): void {
    if (!this.throttle.allows(consequence)) return;
    this.parts.log.warning(
      `The JavaScript heap is nearly full ${this.figures}: ${consequence}. ${this.remedy}`,
    );
  }

  private get figures(): string {
    const { limitBytes, liveBytes } = this.parts.gauge;
    return `(${humanBytes(liveBytes)} of ${humanBytes(limitBytes)} in use)`;
  }

  private get remedy(): string {
    const doubled = Math.ceil((2 * this.parts.gauge.limitBytes) / 1024 ** 2);
    const where = this.parts.isReplica() ? '' : ' here and on any replicas';
    return `Raise Node's limit${where}, for example with NODE_OPTIONS=--max-old-space-size=${doubled}`;
  }
}
