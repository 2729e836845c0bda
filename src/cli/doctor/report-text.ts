/** The doctor's report as text. Its first line is a summary, which is all that some monitors show. */
import type { DoctorReport, Finding } from '../../doctor/report.js';

export function reportText({ findings, nodes, skipped, status, survival }: DoctorReport): string {
  const counts = (['critical', 'warning', 'notice'] as const)
    .map((level) => [findings.filter(({ severity }) => severity === level).length, level] as const)
    .filter(([count]) => count > 0)
    .map(([count, level]) => counted(count, level === 'critical' ? 'critical problem' : level));
  const partly = skipped.length > 0 ? ' Some checks could not run.' : '';
  const lines = [
    `${status.toUpperCase()}: ${counts.join(', ') || 'no findings'}. ${counted(nodes.length, 'node')} checked.${survival ? ` ${survival}` : ''}${partly}`,
  ];
  for (const alike of grouped(findings)) {
    const { cure, id, message, page, severity } = alike[0]!;
    const where = alike.map(({ node }) => node).join(', ');
    lines.push('', `${severity} [${id}] ${where}`, `  ${message}`, `  ${cure}`, `  See ${page}`);
  }
  for (const { checks, nodes: where, reason } of skipped)
    lines.push(
      '',
      `not checked [${checks.join(', ') || 'all'}] ${where.join(', ')}`,
      `  ${reason}`,
    );
  if (nodes.length > 0 && skipped.some(({ checks }) => checks.length === 0))
    lines.push(
      '',
      'The doctor uses the same options for all nodes. --single leaves out the other nodes.',
    );
  // Names come from the server, and must not control the terminal.
  return lines.map((line) => `${line.replace(/\p{Cc}/gu, '?')}\n`).join('');
}

/** Joins the findings that differ only in their node. */
function grouped(findings: readonly Finding[]): Iterable<Finding[]> {
  const groups = new Map<string, Finding[]>();
  for (const finding of findings) {
    const key = `${finding.severity} ${finding.message} ${finding.cure}`;
    groups.set(key, [...(groups.get(key) ?? []), finding]);
  }
  return groups.values();
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
