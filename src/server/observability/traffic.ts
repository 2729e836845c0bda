/**
 * Records request and reply sizes for COMMANDLOG (large requests and replies) and CLUSTER
 * SLOT-STATS. Commands are measured only while one of those is enabled (ServerGate.Measured).
 */
import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import type { Args } from '../../resp/args.js';
import { integerLength } from '../../text/int64.js';
import type { ClientApi } from '../api/client.js';
import type { Clock } from '../api/clock.js';
import { isOfShard, type SlotRoutes } from '../api/cluster/slot-routes.js';
import { type Command, CommandBit } from '../api/command-table.js';
import type { Config } from '../api/config.js';
import type { SlotCounters, TrafficApi } from '../api/traffic.js';
import type { Cron } from '../cron.js';
import type { CommandMeter } from '../execution/command-processor.js';
import { type Gate, ServerGate } from '../execution/gate.js';
import { firstSlot, NO_SLOT } from '../execution/slot-router.js';
import { SlowLog } from './slowlog.js';

export interface TrafficParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly gate: Gate;
  readonly routes: SlotRoutes | undefined;
}

const NEVER = Number.POSITIVE_INFINITY;

export class Traffic implements TrafficApi, CommandMeter {
  readonly largeRequests: SlowLog;
  readonly largeReplies: SlowLog;
  slots: SlotCounters | undefined = undefined;
  needsTime = false;
  private largeRequestBytes = NEVER;
  private largeReplyBytes = NEVER;

  constructor(private readonly parts: TrafficParts) {
    const { values } = parts.config;
    const now = () => parts.clock.now();
    this.largeRequests = new SlowLog(now, () => values['commandlog-large-request-max-len']);
    this.largeReplies = new SlowLog(now, () => values['commandlog-large-reply-max-len']);
  }

  applyConfig(config: Config): void {
    const { gate, routes } = this.parts;
    config.follow(['commandlog-large-request-max-len'], () => this.largeRequests.trim());
    config.follow(['commandlog-large-reply-max-len'], () => this.largeReplies.trim());
    config.follow(
      [
        'commandlog-request-larger-than',
        'commandlog-reply-larger-than',
        'cluster-slot-stats-enabled',
      ],
      (values) => {
        const request = values['commandlog-request-larger-than'];
        const reply = values['commandlog-reply-larger-than'];
        const ofSlots = routes === undefined ? 'no' : values['cluster-slot-stats-enabled'];
        this.largeRequestBytes = request < 0 ? NEVER : request;
        this.largeReplyBytes = reply < 0 ? NEVER : reply;
        this.needsTime = /yes|cpu/.test(ofSlots);
        const counts = this.needsTime || ofSlots.includes('net');
        this.slots = counts ? (this.slots ?? newCounters()) : undefined;
        gate.set(ServerGate.Measured, counts || request >= 0 || reply >= 0);
      },
    );
  }

  schedule(cron: Cron): void {
    const { routes } = this.parts;
    if (routes !== undefined) cron.every(1000, () => this.forgetLostSlots(routes));
  }

  resetStats(): void {
    this.slots &&= newCounters();
  }

  note(
    client: ClientApi,
    command: Command,
    args: Args,
    usec: number,
    replyBytes: number,
    isFirstRun: boolean,
  ): void {
    const requestBytes = isFirstRun ? encodedBytes(args) : 0;
    if ((command.bits & CommandBit.SkipSlowLog) === 0) {
      if (isFirstRun && requestBytes >= this.largeRequestBytes) {
        this.largeRequests.add(client, command, args, requestBytes);
      }
      if (replyBytes > 0 && replyBytes >= this.largeReplyBytes) {
        this.largeReplies.add(client, command, args, replyBytes);
      }
    }
    const { slots } = this;
    if (slots === undefined) return;
    const slot = firstSlot(command, args);
    if (slot === NO_SLOT) return;
    slots.usec[slot]! += usec;
    slots.bytesIn[slot]! += requestBytes;
    slots.bytesOut[slot]! += replyBytes;
  }

  private forgetLostSlots(routes: SlotRoutes): void {
    if (this.slots === undefined) return;
    const { bytesIn, bytesOut, usec } = this.slots;
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      if (bytesIn[slot] === 0 || isOfShard(routes, slot)) continue;
      usec[slot] = bytesIn[slot] = bytesOut[slot] = 0;
    }
  }
}

function newCounters(): SlotCounters {
  const bySlot = () => new Float64Array(SLOT_COUNT);
  return { usec: bySlot(), bytesIn: bySlot(), bytesOut: bySlot() };
}

/** The length of a request as an array of bulk strings. */
function encodedBytes(args: Args): number {
  let bytes = headerBytes(args.count);
  for (let i = 0; i < args.count; i++) bytes += headerBytes(args.len(i)) + args.len(i) + 2;
  return bytes;
}

/** The length of a header such as `$12\r\n`. */
function headerBytes(count: number): number {
  return integerLength(count) + 3;
}
