/**
 * The doctor: runs all checks on what read-node.ts has read. It has no I/O and no clock, and knows
 * only what a client can see, so it also examines Redis and Valkey.
 */

import type { Check, Found } from './check.js';
import { ACCESS } from './checks/access.js';
import { CLUSTER } from './checks/cluster.js';
import { DISK } from './checks/disk.js';
import { FAILURES } from './checks/failures.js';
import { FULL_SYNCS } from './checks/full-syncs.js';
import { GROUP } from './checks/group.js';
import { GROUP_ELECTION } from './checks/group-election.js';
import { GROUP_SETTINGS } from './checks/group-settings.js';
import { GROUP_SETUP } from './checks/group-setup.js';
import { LOAD } from './checks/load.js';
import { MEMORY } from './checks/memory.js';
import { REPLICATION } from './checks/replication.js';
import { SENTINEL } from './checks/sentinel.js';
import { isMissed } from './election-views.js';
import { isElecting, isMember } from './group-views.js';
import { type Failure, Reading, Unread } from './reading.js';
import type { DoctorReport, Finding, Severity, Skipped } from './report.js';
import { survivalOf } from './survival.js';

const CHECKS = [
  DISK,
  MEMORY,
  CLUSTER,
  GROUP,
  GROUP_ELECTION,
  GROUP_SETUP,
  GROUP_SETTINGS,
  SENTINEL,
  REPLICATION,
  LOAD,
  FULL_SYNCS,
  ACCESS,
].flat();
export const CHECK_IDS: readonly string[] = [
  ...new Set([...FAILURES, ...CHECKS].map(({ id }) => id)),
];
const SEVERITIES: readonly Severity[] = ['critical', 'warning', 'notice'];

/** @param results the node that the user has named comes first */
export function examine(
  results: readonly (Reading | Failure)[],
  ignored: readonly string[] = [],
): DoctorReport {
  const report = new Report();
  const nodes = results.filter((result) => result instanceof Reading);
  const isWanted = ({ id }: { id: string }) => !ignored.includes(id);
  const failures = results.filter((result): result is Failure => !(result instanceof Reading));
  for (const failure of failures) {
    const explanations = FAILURES.filter(isWanted).flatMap((check) => {
      const found = check.explain(failure);
      return found ? [{ check, found }] : [];
    });
    const [known] = explanations;
    if (known !== undefined) report.add(known.check, failure.address, known.found);
    else if (failure.state !== 'absent' || !isMissed(failure.address, nodes))
      report.skip(failure.address, failure.reason);
  }
  for (const check of CHECKS.filter(isWanted)) {
    for (const node of subjectsOf(check, nodes)) {
      try {
        for (const found of check.find(node, nodes, failures))
          report.add(check, node.address, withRestartRule(found, node));
      } catch (error) {
        if (!(error instanceof Unread)) throw error;
        report.skip(node.address, error.message, check.id);
      }
    }
  }
  return report.finish(nodes);
}

function subjectsOf({ on }: Check, nodes: readonly Reading[]): Reading[] {
  if (on === 'cluster') return nodes.filter(({ isInCluster }) => isInCluster).slice(0, 1);
  return nodes.filter(({ role }) =>
    on === 'server' ? role !== 'sentinel' : on === 'any' || on === role,
  );
}

/** Any check may advise a restart, which at the wrong time stops a synchronous group. */
function withRestartRule(found: Found, node: Reading): Found {
  if (!isMember(node) || !found.cure.includes('`SHUTDOWN')) return found;
  const others = node.number('group_size') - 1;
  const rule = isElecting(node)
    ? 'Restart a member only while both others show group_in_service:1.'
    : `Restart a member of a synchronous group only while its master shows group_acknowledging_members:${others}, and the master only after a failover.`;
  return { ...found, cure: `${found.cure} ${rule}` };
}

class Report {
  private readonly findings = new Map<string, Finding>();
  private readonly skipped = new Map<string, Skipped>();

  /** What several Sentinels say alike is reported once. */
  add({ id }: Pick<Check, 'id'>, address: string, found: Found): void {
    const finding = { id, node: address, ...found, page: `docs/troubleshooting.md#${id}` };
    this.findings.set(`${id} ${finding.node} ${finding.message}`, finding);
  }

  skip(address: string, reason: string, id?: string): void {
    const entry = this.skipped.getOrInsertComputed(reason, () => ({
      nodes: [],
      checks: [],
      reason,
    }));
    if (!entry.nodes.includes(address)) entry.nodes.push(address);
    if (id !== undefined && !entry.checks.includes(id)) entry.checks.push(id);
  }

  finish(nodes: readonly Reading[]): DoctorReport {
    const rank = ({ severity }: Finding) => SEVERITIES.indexOf(severity);
    const findings = [...this.findings.values()].sort((a, b) => rank(a) - rank(b));
    const skipped = [...this.skipped.values()];
    const worst = findings[0]?.severity ?? 'notice';
    const otherwise = skipped.some(({ checks }) => checks.length === 0) ? 'unknown' : 'ok';
    const survival = survivalOf(nodes);
    return {
      version: 1,
      status: worst === 'notice' ? otherwise : worst,
      ...(survival !== undefined && { survival }),
      nodes: nodes.map(({ address, role }) => ({ address, role })),
      findings,
      skipped,
    };
  }
}
