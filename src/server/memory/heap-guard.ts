/**
 * Keeps a server away from V8's heap limit, where the process would abort. `maxmemory` can't: it may be
 * unset or above that limit, and in library mode the host fills the same heap.
 *
 *     live heap above   what happens
 *     Full              keys are evicted (heap-eviction.ts), or else commands flagged `denyoom` are refused
 *     Critical          so are commands that grow a table without that flag; the tracking table shrinks
 *     Exhausted         so are such commands inside a running script or EXEC; a load fails; a replica stops
 *
 * It looks at the heap (platform/heap-gauge.ts) by the cron, and whenever enough input has arrived, or the
 * meter has counted enough, to use up the room that was left. ServerGate.HeapLimited is set only when that
 * room is small or a mark is passed; until then it costs one subtraction per read.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { clearScratch } from '../../datastructs/memory/scratch.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { type HeapGauge, HeapMark } from '../../platform/heap-gauge.js';
import type { Args } from '../../resp/args.js';
import { humanBytes } from '../../text/memory-units.js';
import { type Command, CommandBit } from '../api/command-table.js';
import type { Log } from '../api/log.js';
import type { Config } from '../config/config.js';
import { type Gate, type HeapGate, ServerGate } from '../execution/gate.js';
import { LogThrottle } from '../log-throttle.js';
import { HeapEviction } from './heap-eviction.js';

export interface HeapGuardParts {
  readonly clock: { micros(): number };
  readonly config: Config;
  readonly gate: Gate;
  readonly gauge: HeapGauge;
  readonly keyspace: Keyspace;
  readonly log: Log;
  /** Whether a host program has its objects in the same heap. */
  readonly isShared: boolean;
  /** `used_memory` */
  usedBytes(): number;
  /** Whether keys must not be evicted now. */
  isHeld(): boolean;
  isReplica(): boolean;
  /** Whether a script is suspended in the middle of its run. */
  isScriptRunning(): boolean;
  /** Propagates the evictions so far. */
  propagatePending(): void;
  /** Told of each measurement above HeapMark.Critical, and with `false` once there is room again. */
  onCritical(isCritical: boolean): void;
  /** Stops the server, after this turn. */
  stop(): void;
}

const OUT_OF_HEAP =
  "OOM command not allowed when used memory is near Node's heap limit (--max-old-space-size).";

/** Commands that can add objects without bound, though Redis does not flag them `denyoom`. */
const GROWS_A_TABLE = new Set([
  'acl|setuser',
  'client|tracking',
  'eval',
  'eval_ro',
  'ft.aggregate',
  'ft.hybrid',
  'hexpire',
  'hexpireat',
  'hgetex',
  'himport|prepare',
  'hpexpire',
  'hpexpireat',
  'psubscribe',
  'script|load',
  'smove',
  'ssubscribe',
  'subscribe',
  'watch',
  'xautoclaim',
  'xclaim',
  'xreadgroup',
]);
/** Commands that keep an object for each argument. */
const KEEPS_ARGUMENTS = new Set([
  'acl|setuser',
  'client|tracking',
  'ft.dictadd',
  'ft.synupdate',
  'psubscribe',
  'ssubscribe',
  'subscribe',
  'watch',
]);
const ARGUMENT_BYTES = 512;

/** The most heap that a byte of input is expected to take: a short script, compiled. */
const INPUT_FACTOR = 256;
/** With less room than this, one read could use it up: each command looks. */
const CLOSE_BYTES = 64 * 1024 * INPUT_FACTOR;
/** Eviction aims at this share of the limit, and its cap is lifted below the second. */
const EVICTED_TO = 0.6;
const RELIEVED_AT = 0.5;
/** A server with a smaller share of a host's heap is not what fills it, and leaves it alone. */
const NEGLIGIBLE_SHARE = 0.02;
/** A refusal is checked by a new measurement when `used_memory` has fallen by this share of the limit, … */
const FREED_SHARE = 0.02;
/** … or when measuring takes no more than this share of the time. */
const MEASURING_SHARE = 0.02;

export class HeapGuard implements HeapGate {
  /** Whether it has stopped a replica: nothing more of the master's may be applied. */
  hasGivenUp = false;
  private readonly eviction: HeapEviction;
  private readonly throttle = new LogThrottle();
  private isNegligible = false;
  /** Whether the heap is full and eviction does not help. */
  private isFull = false;
  private isLookDue = false;
  /** Bytes of input until the next look. */
  private inputLeft = DOUBLE_FIELD;
  /** The last of the gauge's measurements that was acted on, and `used_memory` then. */
  private measurement = 0;
  private measuredBytes = 0;
  private nextMeasurementUs = 0;

  constructor(private readonly parts: HeapGuardParts) {
    this.inputLeft = 0;
    this.eviction = new HeapEviction(parts.keyspace, parts.config);
    parts.keyspace.meter.onMilestone = () => this.lookBeforeNextCommand();
    parts.config.follow(['maxmemory-policy'], () => {
      this.nextMeasurementUs = 0;
    });
  }

  /** @param bytes that a client has sent and that are yet to run. Allocates nothing while there is room. */
  noteInput(bytes: number): void {
    this.inputLeft -= bytes;
    if (this.inputLeft >= 0) return;
    this.look();
    // The gate checks whether one long request fits.
    if (bytes > this.inputLeft) this.lookBeforeNextCommand();
    this.stopExhaustedReplica();
  }

  /** For the cron. */
  cron(): void {
    this.look();
    this.stopExhaustedReplica();
    this.evictIfNeeded();
  }

  /** Why a load must end here; undefined: it may go on. Logs it. */
  loadFailure(): string | undefined {
    this.look();
    if (!this.isAbove(HeapMark.Exhausted)) return undefined;
    const reason = `The data do not fit into the JavaScript heap ${this.figures}. ${this.remedy}`;
    this.parts.log.warning(reason);
    this.stopExhaustedReplica();
    return reason;
  }

  // ---- HeapGate

  get writeRefusal(): string | undefined {
    return this.isFull ? OUT_OF_HEAP : undefined;
  }

  refusal(command: Command, args: Args, needsMemory: boolean): string | undefined {
    if (this.isLookDue) this.look();
    this.evictIfNeeded();
    const mayWrite = needsMemory || GROWS_A_TABLE.has(command.fullName);
    if (!mayWrite) return undefined;
    if (this.isRefused(command, args, needsMemory) && this.isMeasurementDue()) {
      this.look(true);
      this.evictIfNeeded();
    }
    return this.isRefused(command, args, needsMemory) ? this.refuse() : undefined;
  }

  nestedRefusal(command: Command): string | undefined {
    if (this.isLookDue) this.lookInCommand();
    if (!this.isAbove(HeapMark.Exhausted)) return undefined;
    const grows = (command.bits & CommandBit.DenyOom) !== 0 || GROWS_A_TABLE.has(command.fullName);
    return grows ? this.refuse() : undefined;
  }

  private isRefused({ fullName }: Command, args: Args, needsMemory: boolean): boolean {
    if (needsMemory ? this.isFull : this.isAbove(HeapMark.Critical)) return true;
    return KEEPS_ARGUMENTS.has(fullName) && !this.hasRoomForArguments(args);
  }

  private hasRoomForArguments(args: Args): boolean {
    const { gauge } = this.parts;
    let bytes = 0;
    for (let i = 1; i < args.count; i++) bytes += ARGUMENT_BYTES + args.len(i);
    // The marks take care of small requests.
    if (bytes < NEGLIGIBLE_SHARE * gauge.limitBytes) return true;
    if (gauge.usedBytes + bytes <= HeapMark.Exhausted * gauge.limitBytes) return true;
    gauge.measure();
    return !gauge.isAbove(HeapMark.Exhausted, bytes);
  }

  private refuse(): string {
    this.warn('commands that need more of it are refused');
    return OUT_OF_HEAP;
  }

  // ---- looking

  private lookBeforeNextCommand(): void {
    this.isLookDue = true;
    this.parts.gate.set(ServerGate.HeapLimited, true);
  }

  /** @param measures also where the gauge would not */
  private look(measures = false): void {
    const { clock, gauge, isScriptRunning } = this.parts;
    if (isScriptRunning()) {
      this.lookInCommand();
      return;
    }
    if (this.weighShare()) {
      const beganUs = clock.micros();
      if (measures) this.dropFlushed();
      else gauge.look();
      if (measures || this.isOverestimated()) gauge.measure();
      if (gauge.measurements !== this.measurement) this.measured(beganUs);
    }
    if (!this.isAbove(HeapMark.Full)) this.isFull = false;
    if (!this.isAbove(RELIEVED_AT)) {
      this.eviction.lift();
      this.parts.onCritical(false);
    }
    this.planNextLook();
  }

  /** What a script holds for the moment is no reason to evict, or to stop. */
  private lookInCommand(): void {
    if (this.weighShare()) this.parts.gauge.lookInCommand();
    this.planNextLook();
  }

  /** @returns whether this server's share of the heap matters */
  private weighShare(): boolean {
    const { gauge, isShared, usedBytes } = this.parts;
    this.isNegligible = isShared && usedBytes() < NEGLIGIBLE_SHARE * gauge.limitBytes;
    return !this.isNegligible;
  }

  private planNextLook(): void {
    const { gate, gauge, keyspace } = this.parts;
    const headroomBytes = this.isNegligible
      ? NEGLIGIBLE_SHARE * gauge.limitBytes
      : gauge.headroomBytes;
    this.inputLeft = headroomBytes / INPUT_FACTOR;
    keyspace.meter.setMilestone(headroomBytes / 4);
    const isNews = gauge.measurements !== this.measurement;
    this.isLookDue = !this.isNegligible && (isNews || headroomBytes < CLOSE_BYTES);
    const isLimited = this.isLookDue || this.eviction.isOn || this.isAbove(HeapMark.Full);
    gate.set(ServerGate.HeapLimited, isLimited);
  }

  /** Whether a new measurement that finds the heap full has counted objects which are gone by now. */
  private isOverestimated(): boolean {
    const { gauge } = this.parts;
    if (gauge.measurements === this.measurement || !gauge.isAbove(HeapMark.Full)) return false;
    return this.dropFlushed() || gauge.isTransient;
  }

  private isAbove(mark: number): boolean {
    return !this.isNegligible && this.parts.gauge.isAbove(mark);
  }

  /** Objects that an asynchronous flush has left are as good as garbage. @returns whether there were any */
  private dropFlushed(): boolean {
    clearScratch();
    let hasDropped = false;
    for (const db of this.parts.keyspace.databases) while (db.disposeFlushed()) hasDropped = true;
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
    if (this.parts.isReplica()) this.warn('this replica will stop if its data grow much more');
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

  /** A replica can neither evict nor refuse: either would make it differ from its master. */
  private stopExhaustedReplica(): void {
    const { parts } = this;
    if (this.hasGivenUp || !this.isAbove(HeapMark.Exhausted) || !parts.isReplica()) return;
    if (parts.gauge.isTransient) return;
    this.hasGivenUp = true;
    parts.log.warning(
      `This replica stops: its master's data do not fit into the JavaScript heap ${this.figures}. ` +
        this.remedy,
    );
    parts.stop();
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
    return `Raise Node's limit, for example with NODE_OPTIONS=--max-old-space-size=${doubled}`;
  }
}
