/**
 * Builds the StreamApplier from the server's components, and decides which errors count as
 * divergence.
 */

import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Persistence } from '../../persistence/persistence.js';
import type { Call } from '../../server/api/call.js';
import type { Log } from '../../server/api/log.js';
import type { Blocking } from '../../server/blocking/blocking.js';
import type { Pauses } from '../../server/blocking/pauses.js';
import type { Client } from '../../server/clients/client.js';
import type { Clients } from '../../server/clients/clients.js';
import type { TimeSlices } from '../../server/clients/time-slices.js';
import type { Turn } from '../../server/clients/turn.js';
import type { ServerClock } from '../../server/clock/clock.js';
import type { CommandTable } from '../../server/command-table/command-table.js';
import type { Config } from '../../server/config/config.js';
import type { Execution } from '../../server/execution/execution.js';
import type { Gate, MemoryGate } from '../../server/execution/gate.js';
import { userData } from '../../server/log/user-data.js';
import type { Propagation } from '../../server/propagation/propagation.js';
import type { Stats } from '../../server/stats.js';
import type { ReplicationStream } from '../stream/stream.js';
import { StreamApplier } from './apply.js';
import { Divergence } from './divergence.js';
import { runNested } from './nested-stream.js';
import {
  StreamCommands,
  type StreamCommandsParts,
  type UnhurriedScripts,
} from './stream-commands.js';
import { SyncedOffset } from './synced-offset.js';

/** The server components that the applier needs. */
export interface ApplierParts {
  readonly blocking: Blocking;
  readonly call: Call;
  readonly clients: Clients;
  readonly clock: ServerClock;
  readonly commands: CommandTable;
  readonly config: Config;
  readonly execution: Execution;
  readonly gate: Gate;
  readonly keyspace: Keyspace;
  readonly log: Log;
  readonly pauses: Pauses;
  readonly propagation: Propagation;
  readonly slices: TimeSlices<Client>;
  readonly stats: Stats;
  readonly turn: Turn;
  readonly persistence: Persistence;
  /** In [0, 1). */
  random(): number;
  memory(): MemoryGate;
  scripts(): UnhurriedScripts;
  /** Aborts the server after a fatal error. */
  panic(message: string): void;
}

/** Maximum logged length of an error. */
const ERROR_SHOWN = 4096;
/** Errors that no local write can have caused. */
const UNRELATED_TO_KEYS = /^(OOM|ERR (syntax error|wrong number of arguments|unknown argument))/;

export function makeApplier(
  parts: ApplierParts,
  stream: ReplicationStream,
  dropReplicas: () => void,
  countRead: (bytes: number) => void,
): StreamApplier {
  const { keyspace, propagation, persistence } = parts;
  const synced = new SyncedOffset({
    offset: () => stream.history.offset,
    sequence: () => propagation.sequence,
    syncedSequence: () => persistence.appendOnly.file.syncedSequence,
  });
  const commandsParts: StreamCommandsParts = {
    ...parts,
    waiting: () => parts.blocking,
    onError(error, command = '<unknown>') {
      if (isDivergence(parts, error, command)) applier.diverge(command);
      tellError(parts, error, command);
    },
    onSkipped: (command) => applier.diverge(command),
  };
  const applier: StreamApplier = new StreamApplier({
    call: parts.call,
    clients: parts.clients,
    clock: parts.clock,
    commands: new StreamCommands(commandsParts),
    disk: persistence.diskErrors,
    divergence: new Divergence(parts),
    gate: parts.gate,
    log: parts.log,
    pauses: parts.pauses,
    nested(work) {
      runNested(commandsParts, work);
      parts.turn.schedule();
    },
    slices: parts.slices,
    stream,
    synced,
    config: parts.config,
    isAofOn: () => persistence.appendOnly.file.state === 'on',
    databases: keyspace.databases,
    dropReplicas,
    countRead,
  });
  return applier;
}

/** Whether an error shows that this replica's data now differs from its master's. */
function isDivergence({ config }: ApplierParts, error: string, command: string): boolean {
  // Redis before 7 also replicates a script that failed after a write.
  if (command === 'eval' || command === 'evalsha') return /^(NOSCRIPT|OOM)/.test(error);
  if (config.values['replica-read-only']) return true;
  // On a writable replica, local clients may have changed the key. A full sync would delete their
  // writes.
  return command === 'select' || command === '<unknown>' || UNRELATED_TO_KEYS.test(error);
}

/** Logs a failed command from the master, and applies `propagation-error-behavior`. */
function tellError({ config, log, panic, stats }: ApplierParts, error: string, command: string) {
  stats.unexpectedErrorReplies++;
  log.warning(
    '== CRITICAL == This replica is sending an error to its master: ' +
      `'${userData(config, error.slice(0, ERROR_SHOWN))}' after processing the command '${command}'`,
  );
  const { 'propagation-error-behavior': behavior, 'replica-read-only': isReadOnly } = config.values;
  if (behavior === 'ignore' || !isReadOnly) return;
  panic(
    `This replica panicked sending an error to its master after processing the command '${command}'`,
  );
}
