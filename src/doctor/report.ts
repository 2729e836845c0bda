/**
 * The doctor's report. `respd doctor --json` prints it, and the web UI shows it, so this file is also
 * compiled for the browser and imports nothing.
 */

/** `critical`: requests fail now. `warning`: act soon. `notice`: it may be intended. */
export type Severity = 'critical' | 'warning' | 'notice';

export interface Finding {
  /** The name of the check. */
  id: string;
  severity: Severity;
  /** An address, or the ID of a cluster node that has none. Empty for the standalone server of a web UI. */
  node: string;
  message: string;
  figures: Record<string, number | string>;
  /** Commands are in backticks. Where no other node is named, they are for `node`. */
  cure: string;
  /** The section of the manual that explains the check. */
  page: string;
}

/** Checks that could not run. If `checks` is empty, none could. */
export interface Skipped {
  nodes: string[];
  checks: string[];
  reason: string;
}

export interface DoctorReport {
  version: 1;
  /** `unknown`: there is no warning, but a node could not be read. */
  status: 'ok' | 'warning' | 'critical' | 'unknown';
  /** Which faults the synchronous group survives. Absent if no member was read. */
  survival?: string;
  /** The nodes that were read. */
  nodes: { address: string; role: string }[];
  /** The worst first. */
  findings: Finding[];
  skipped: Skipped[];
}
