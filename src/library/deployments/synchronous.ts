/** Which nodes of `createSentinels` form a synchronous group, and when such a group, or that of `createGroup`, has settled. */
import { expect, type StartOptions } from '../own-options.js';
import type { Member } from './member.js';

const GROUP_NAME = 'sentinels';
const MAX_SIZE = 3;

/** @returns the number of members, or 0 without the option @throws ConfigError */
export function groupSizeOf(synchronous: boolean, replicas: number): number {
  expect('synchronous', typeof synchronous === 'boolean', 'true or false');
  if (!synchronous) return 0;
  expect('replicas', replicas > 0, '1 or more, because a synchronous group needs a second member');
  return Math.min(1 + replicas, MAX_SIZE);
}

/** What the data node with this index needs. A node outside the group must never be promoted. */
export function groupOptions(index: number, size: number): StartOptions {
  if (size === 0) return {};
  if (index >= size) return { 'replica-priority': 0 };
  return { 'synchronous-group': { name: GROUP_NAME, seat: index + 1, size } };
}

/** @throws Error if the master is in a group, and no wait could make that serve with these nodes */
export function expectTwoMembers(master: Member, nodes: readonly Member[]): void {
  const members = nodes.filter(isInGroup);
  if (!isInGroup(master) || members.length >= 2) return;
  const found = members[0] ? `only ${members[0].name} is` : 'none is';
  throw new Error(`A synchronous group needs two members, but ${found} running and reachable.`);
}

/** A group has settled when it serves, and each member among `nodes` could succeed the master. */
export function whyGroupIsUnsettled(master: Member, nodes: readonly Member[]): string | undefined {
  const { member } = master.core.replication;
  if (member === undefined) return undefined;
  if (member.waitReason !== undefined)
    return `the synchronous group does not serve. ${member.waitReason}`;
  const { seats } = member.asMaster!.rules;
  const acknowledges = ({ core }: Member) =>
    seats.some(
      ({ acknowledged, report }) => report.runId === core.runId && acknowledged !== undefined,
    );
  const others = nodes.filter((node) => node !== master && isInGroup(node));
  if (others.length === 0)
    return `${master.name} reaches no other member, and has not been replaced`;
  const late = others.find((node) => !acknowledges(node));
  return late && `${late.name} has not caught up with ${master.name}`;
}

export function isInGroup({ core }: Member): boolean {
  return core.replication.member !== undefined;
}
