/** The replication commands. */
import type { CommandSpec } from '../../server/api/command.js';
import { failover } from './failover.js';
import { replicaof, role, slaveof } from './role.js';
import { psync, replconf, sync } from './stream.js';
import { wait } from './wait.js';

export const replicationCommands: readonly CommandSpec[] = [
  failover,
  psync,
  replconf,
  replicaof,
  role,
  slaveof,
  sync,
  wait,
];
