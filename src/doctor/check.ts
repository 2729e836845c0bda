/** The form of a check: a pure function of the readings, which yields what it finds at one node. */

import { addressText } from '../text/host-port.js';
import type { Problem } from '../text/problem.js';
import type { Failure, Reading } from './reading.js';
import type { Finding, Severity } from './report.js';

export type Found = Pick<Finding, 'severity' | 'message' | 'cure' | 'figures'> & {
  /** By default the node that is checked. */
  readonly node?: string;
};

export interface Check {
  /** Also the heading of its section in docs/troubleshooting.md. */
  readonly id: string;
  /** `server` is a master or a replica. `cluster` is one node, whose view stands for all. */
  readonly on: Reading['role'] | 'server' | 'cluster' | 'any';
  /** @param failures the nodes that could not be read @throws Unread */
  find(node: Reading, all: readonly Reading[], failures: readonly Failure[]): Iterable<Found>;
}

export function found(
  severity: Severity,
  [message, cure]: Problem,
  figures: Found['figures'] = {},
  node?: string,
): Found {
  return { severity, message, cure, figures, ...(node !== undefined && { node }) };
}

/** For a condition that is a problem only in some deployments. */
export function warningIf(isProblem: boolean): Severity {
  return isProblem ? 'warning' : 'notice';
}

/** Ends a cure whose CONFIG SET must outlast a restart. */
export const KEEP_SETTING = 'Make the same change in the configuration file.';
/** Takes its place for a setting that a replica needs once it has been promoted. */
export const EVERYWHERE = `Send the replicas the same CONFIG SET. ${KEEP_SETTING}`;
/** Ends the cure of a finding that comes from a counter of INFO. */
export const RESET_COUNT =
  '`CONFIG RESETSTAT` clears this finding, and all other counters of INFO.';

/** Follows the advice to start a master again. */
export const ONLY_WITH_DATA =
  'Before you start a master, make sure that it has its data on disk, because its replicas will copy whatever it loads.';

/** What must follow REPLICAOF NO ONE. A server whose file has its old role returns to it at a restart. */
export const FOLLOW_NEW_MASTER =
  'Send the other replicas, and the old master when it runs, `REPLICAOF HOST PORT` with the address of the promoted replica. Finally send `CONFIG REWRITE` to every server that has a configuration file, so that it keeps its new role.';

/** The address of a replica's master, and its reading if the doctor has one. */
export function masterOf(
  replica: Reading,
  all: readonly Reading[],
): { address: string; reading: Reading | undefined } {
  const address = addressText(replica.text('master_host'), replica.text('master_port'));
  return { address, reading: all.find((node) => node.address === address) };
}

/** Whether a cluster or Sentinels decide which node is the master. */
export function failsOver(node: Reading, all: readonly Reading[]): boolean {
  return node.isInCluster || all.some(({ role }) => role === 'sentinel');
}

export const MB = 1024 ** 2;
export const HOUR_SECONDS = 3600;
export const DAY_SECONDS = 24 * HOUR_SECONDS;

export function durationText(seconds: number): string {
  if (seconds >= 2 * DAY_SECONDS) return `${Math.floor(seconds / DAY_SECONDS)} days`;
  if (seconds >= 2 * HOUR_SECONDS) return `${Math.floor(seconds / HOUR_SECONDS)} hours`;
  return seconds >= 120 ? `${Math.floor(seconds / 60)} minutes` : `${seconds} s`;
}
