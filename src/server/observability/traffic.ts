/**
 * Records request and reply sizes for COMMANDLOG (large requests and replies) and CLUSTER
 * SLOT-STATS. Commands are measured only while one of those is enabled (ServerGate.Measured).
 */

import type { Args } from '../../resp/args.js';
import type { ClientApi } from '../api/client.js';
import type { Clock } from '../api/clock.js';
import type { SlotRoutes } from '../api/cluster/slot-routes.js';
import { type Command, CommandBit } from '../api/command-table.js';
import type { Config } from '../api/config.js';
import type { TrafficApi } from '../api/traffic.js';
import type { Cron } from '../cron.js';
import type { CommandMeter } from '../execution/command-processor.js';
import { type Gate, ServerGate } from '../execution/gate.js';
import type { Propagation } from '../propagation/propagation.js';
import { encodedBytes } from './encoded-size.js';
import { SlotTraffic, type SlotTrafficParts } from './slot-traffic.js';
import { SlowLog } from './slowlog.js';

export interface TrafficParts extends SlotTrafficParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly gate: Gate;
  readonly propagation: Propagation;
  readonly routes: SlotRoutes | undefined;
}

const NEVER = Number.POSITIVE_INFINITY;

export class Traffic implements TrafficApi, CommandMeter {
  readonly largeRequests: SlowLog;
  readonly largeReplies: SlowLog;
  slots: SlotTraffic | undefined = undefined;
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
        this.countSlots(counts);
        gate.set(ServerGate.Measured, counts || request >= 0 || reply >= 0);
      },
    );
  }

  schedule(cron: Cron): void {
    const { routes } = this.parts;
    if (routes !== undefined) cron.every(1000, () => this.slots?.forgetLostSlots(routes));
  }

  resetStats(): void {
    this.slots?.reset();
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
    this.slots?.note(client, command, args, usec, requestBytes, replyBytes);
  }

  private countSlots(isOn: boolean): void {
    if (isOn === (this.slots !== undefined)) return;
    const slots = this.slots ?? new SlotTraffic(this.parts);
    this.parts.propagation.feed(slots, isOn);
    this.slots = isOn ? slots : undefined;
  }
}
