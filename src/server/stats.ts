/**
 * The counters behind INFO, since startup or the last CONFIG RESETSTAT. Hot paths increment the
 * fields directly; derived values are computed on demand.
 */

import { performance } from 'node:perf_hooks';
import { DOUBLE_FIELD } from '../datastructs/double-field.js';
import { ownString } from '../text/own-string.js';
import type { ServerStats } from './api/server.js';
import { RateSampler } from './rate-sampler.js';
import { RecentEvents } from './recent-events.js';

/** The maximum number of distinct error codes tracked, since a script can invent any number. */
const ERROR_CODES_MAX = 128;

export interface ThreadCounters {
  reads: number;
  writes: number;
}

export class Stats implements ServerStats {
  connectionsReceived = DOUBLE_FIELD;
  connectionsRejected = 0;
  tlsHandshakesFailed = 0;
  commandsProcessed = DOUBLE_FIELD;
  netInputBytes = DOUBLE_FIELD;
  netOutputBytes = DOUBLE_FIELD;
  /** Read and write calls on sockets. */
  readsProcessed = DOUBLE_FIELD;
  writesProcessed = DOUBLE_FIELD;
  /** The reads and writes made by each I/O thread, from number 1. */
  readonly threads: ThreadCounters[] = [];
  hasIoThreads = false;
  /** The reads that completed no request, and the requests that the others did. */
  idleReads = 0;
  readRequests = DOUBLE_FIELD;
  /** The batches whose keys were prefetched, and those keys. */
  prefetchedBatches = DOUBLE_FIELD;
  prefetchedKeys = DOUBLE_FIELD;
  /** The entries that each command has added to the slow log, by its full name. */
  readonly slowCalls = new Map<string, { count: number; sumMs: number; maxMs: number }>();
  errorReplies = DOUBLE_FIELD;
  /** Error replies by code, for INFO errorstats. */
  readonly errorsByCode = new Map<string, number>();
  /** Called when `errorsByCode` has become full. */
  onErrorCodesFull: () => void = () => {};
  /** Turns of the event loop that ran requests or the cron. */
  turns = 0;
  turnsWithCommands = 0;
  commandMicros = DOUBLE_FIELD;
  /** The longest turn. */
  longestTurnMicros = DOUBLE_FIELD;
  /** The threshold for `onLongTurn`, in microseconds. */
  longTurnMicros = Number.POSITIVE_INFINITY;
  onLongTurn: (micros: number) => void = () => {};
  /** The highest number of commands in one turn. */
  mostCommandsInTurn = 0;
  /** Microseconds spent in the cron. */
  cronMicros = 0;
  /** Error replies to a client that should never get any: the one that replays the AOF. */
  unexpectedErrorReplies = 0;
  /** Failed authentication attempts. */
  authFailures = 0;
  /** ACL denials, by reason. */
  deniedCommands = 0;
  deniedKeys = 0;
  deniedDatabases = 0;
  deniedChannels = 0;
  deniedCertificates = 0;
  clientOutputLimitDisconnections = 0;
  /** The same disconnections, by the class of the client. */
  readonly recentDrops = new RecentEvents(['normal', 'replica', 'pubsub']);
  queryBufferLimitDisconnections = 0;
  // Rates sampled by the cron: per second, except `turnDuration`, which is per turn.
  readonly commandRate = new RateSampler();
  readonly inputRate = new RateSampler();
  readonly outputRate = new RateSampler();
  readonly turnRate = new RateSampler();
  readonly turnDuration = new RateSampler();
  /** Returns `Call.dirty`, the total number of changes. */
  dirtyOf: () => number = () => 0;
  /** Resets the counters that other components own. */
  resetOthers: () => void = () => {};

  dirty(): number {
    return this.dirtyOf();
  }

  /** The total of a counter over all I/O threads. */
  threaded(counter: keyof ThreadCounters): number {
    return this.threads.reduce((sum, thread) => sum + thread[counter], 0);
  }

  countError(code: string): void {
    this.errorReplies++;
    const before = this.errorsByCode.get(code);
    if (before === undefined && this.errorsByCode.size >= ERROR_CODES_MAX) return;
    this.errorsByCode.set(before === undefined ? ownString(code) : code, (before ?? 0) + 1);
    if (before === undefined && this.errorsByCode.size === ERROR_CODES_MAX) this.onErrorCodesFull();
  }

  countSlowCall(command: string, ms: number): void {
    const { count = 0, sumMs = 0, maxMs = 0 } = this.slowCalls.get(command) ?? {};
    this.slowCalls.set(command, {
      count: count + 1,
      sumMs: sumMs + ms,
      maxMs: Math.max(maxMs, ms),
    });
  }

  private commandsBefore = 0;
  private busyAtReset = 0;

  /** The event loop's busy time in microseconds, taken from Node.js instead of timing each turn. */
  get turnMicros(): number {
    return busyMicros() - this.busyAtReset;
  }

  /** Counts a finished turn. @param micros the time from its first request to its last reply */
  countTurn(micros: number): void {
    this.turns++;
    if (micros > this.longestTurnMicros) this.longestTurnMicros = micros;
    if (micros >= this.longTurnMicros) this.onLongTurn(micros);
    const commands = this.commandsProcessed - this.commandsBefore;
    this.commandsBefore = this.commandsProcessed;
    if (commands > 0) this.turnsWithCommands++;
    if (commands > this.mostCommandsInTurn) this.mostCommandsInTurn = commands;
  }

  /** Samples the rates. @param micros monotonic time */
  sample(micros: number): void {
    const seconds = micros / 1e6;
    this.commandRate.sample(this.commandsProcessed, seconds);
    this.inputRate.sample(this.netInputBytes, seconds);
    this.outputRate.sample(this.netOutputBytes, seconds);
    this.turnRate.sample(this.turns, seconds);
    this.turnDuration.sample(this.turnMicros, this.turns);
  }

  constructor() {
    this.reset();
  }

  reset(): void {
    this.connectionsReceived = 0;
    this.connectionsRejected = 0;
    this.tlsHandshakesFailed = 0;
    this.commandsProcessed = 0;
    this.netInputBytes = 0;
    this.netOutputBytes = 0;
    this.readsProcessed = 0;
    this.writesProcessed = 0;
    for (const thread of this.threads) thread.reads = thread.writes = 0;
    this.errorReplies = 0;
    this.unexpectedErrorReplies = 0;
    this.errorsByCode.clear();
    this.slowCalls.clear();
    this.idleReads = this.readRequests = this.prefetchedBatches = this.prefetchedKeys = 0;
    this.turns = this.turnsWithCommands = 0;
    this.commandsBefore = 0;
    this.busyAtReset = busyMicros();
    this.commandMicros = 0;
    this.longestTurnMicros = 0;
    this.clientOutputLimitDisconnections = 0;
    this.recentDrops.reset();
    this.queryBufferLimitDisconnections = 0;
    this.mostCommandsInTurn = 0;
    this.cronMicros = 0;
    for (const rate of [this.commandRate, this.inputRate, this.outputRate, this.turnRate]) {
      rate.reset();
    }
    this.turnDuration.reset();
    this.resetOthers();
  }
}

/** The event loop's busy time since the process started, in microseconds. */
function busyMicros(): number {
  return performance.eventLoopUtilization().active * 1000;
}
