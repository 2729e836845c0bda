/**
 * `cluster-compatibility-sample-ratio`: on a standalone server, counts the commands that a Redis Cluster would
 * reject, so that an application can be checked before it moves to one. A script counts once, however many of
 * its commands would fail. Commands are checked only while ServerGate.ClusterChecked is set.
 */
import { keySlot } from '../../keyspace/key-slot.js';
import type { Args } from '../../resp/args.js';
import type { ClusterCompatibilityApi } from '../api/cluster/compatibility.js';
import type { Command } from '../api/command-table.js';
import type { Config } from '../api/config.js';
import { namedDatabases } from '../api/databases.js';
import { slotArguments } from '../api/keys.js';
import { Trait } from '../api/traits.js';
import type { Client } from '../clients/client.js';
import { type Gate, ServerGate } from '../execution/gate.js';
import { NO_SLOT } from '../execution/slot-router.js';

export class ClusterCompatibility implements ClusterCompatibilityApi {
  incompatibleCount = 0;
  private percent = 0;
  /** Whether the running command is sampled, and has not been counted. */
  private isWatched = false;
  /** The slot of its keys so far. */
  private slot = NO_SLOT;
  /** Whether each command of the running script may use another slot. */
  private scriptMayChangeSlot = false;

  constructor(
    private readonly gate: Gate,
    private readonly random: () => number,
  ) {}

  get isOn(): boolean {
    return this.percent > 0;
  }

  applyConfig(config: Config): void {
    config.follow(['cluster-compatibility-sample-ratio'], (values) => {
      this.percent = values['cluster-enabled'] ? 0 : values['cluster-compatibility-sample-ratio'];
      this.isWatched = false;
      this.gate.set(ServerGate.ClusterChecked, this.isOn);
    });
  }

  resetStats(): void {
    this.incompatibleCount = 0;
  }

  /** Called before a command runs. */
  check(client: Client, command: Command, args: Args, isInScript: boolean): void {
    if (!isInScript) this.isWatched = this.random() * 100 < this.percent;
    if (!this.isWatched) return;
    if (!isInScript || this.scriptMayChangeSlot) this.slot = NO_SLOT;
    const queue = command.has(Trait.RunsTransaction)
      ? client.transaction?.requestsOf(command, args)
      : undefined;
    for (const request of queue ?? [{ command, args }])
      this.checkKeys(request.command, request.args);
    if (namedDatabases(command, args).some(({ db }) => db !== 0)) this.noteIncompatible();
  }

  beginScript(mayChangeSlot: boolean): void {
    this.scriptMayChangeSlot = mayChangeSlot;
  }

  noteIncompatible(): void {
    if (this.isWatched) this.incompatibleCount++;
    this.isWatched = false;
  }

  private checkKeys(command: Command, args: Args): void {
    for (const i of slotArguments(command, args)) {
      const slot = keySlot(args.buf, args.off(i), args.len(i));
      if (this.slot !== NO_SLOT && slot !== this.slot) this.noteIncompatible();
      this.slot = slot;
    }
  }
}
