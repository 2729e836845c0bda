/**
 * Compares what the Sentinels see. One that regards a node as down may itself be at fault, and one that
 * no longer monitors a master still answers its peers.
 */
import { addressText } from '../text/host-port.js';
import { masterOf } from './check.js';
import { type Fields, type Group, type Reading, Unread } from './reading.js';

/** A Sentinel sends a PING to each node at least once a second. */
const RECENT_MS = 2500;

export function addressOf({ ip, port }: Fields): string {
  return addressText(ip, port);
}

/** Whether the Sentinel that has listed this node regards it as down. */
export function isSdown({ flags = '' }: Fields): boolean {
  return flags.includes('s_down');
}

/** Whether a node that counts as down answers that Sentinel's PING, but with an error. */
export function isRefusing(seen: Fields): boolean {
  const replyMs = Number(seen['last-ping-reply']);
  return replyMs < RECENT_MS && replyMs < Number(seen['last-ok-ping-reply']);
}

/** A master that calls itself a replica counts as down after a while, although it answers that Sentinel. */
export function isAnsweringReplica(seen: Fields): boolean {
  return seen['role-reported'] === 'slave' && Number(seen['last-ok-ping-reply']) < RECENT_MS;
}

/**
 * Whether a Sentinel was given a replica's address. During a failover it monitors a replica too, but then it knows
 * other servers than that replica's own replicas, and repairs this by itself.
 */
export function monitorsReplica({ master, replicas }: Group, all: readonly Reading[]): boolean {
  const monitored = readingOf(master, all);
  if (!isAnsweringReplica(master) || monitored?.role !== 'replica') return false;
  return replicas.every((seen) => {
    const reading = readingOf(seen, all);
    return reading?.role === 'replica' && masterOf(reading, all).reading === monitored;
  });
}

/** Whether a node that one Sentinel regards as down has since answered another Sentinel, or the doctor. */
export function answersOthers(seen: Fields, name: string, all: readonly Reading[]): boolean {
  const reading = readingOf(seen, all);
  if (reading && (reading.role === 'sentinel' || reading.has('PING'))) return true;
  const sinceMs = Math.min(RECENT_MS, Number(seen['s-down-time']));
  return viewsOf(name, all)
    .flatMap(nodesOf)
    .some(
      (other) =>
        addressOf(other) === addressOf(seen) &&
        !isSdown(other) &&
        Number(other['last-ok-ping-reply']) < sinceMs,
    );
}

/** Whether a node is down for everyone who has tried it. */
export function isDownForAll(seen: Fields, name: string, all: readonly Reading[]): boolean {
  return isSdown(seen) && !answersOthers(seen, name, all);
}

/** Whether a listed Sentinel has been read, and does not monitor this master. */
export function hasLeft(peer: Fields, name: string, all: readonly Reading[]): boolean {
  const groups = groupsOf(readingOf(peer, all));
  return groups !== undefined && !groups.some((group) => group.name === name);
}

/** What each Sentinel that has been read knows of each of its masters. */
export function allViews(all: readonly Reading[]): Group[] {
  return all.flatMap((node) => groupsOf(node) ?? []);
}

/** What each Sentinel that has been read knows of one master. */
export function viewsOf(name: string, all: readonly Reading[]): Group[] {
  return allViews(all).filter((group) => group.name === name);
}

export function nodesOf({ master, replicas, sentinels }: Group): Fields[] {
  return [master, ...replicas, ...sentinels];
}

/** The name under which Sentinels know a master or replica, and the reading of their master. */
export function monitoredWith(
  server: Reading,
  all: readonly Reading[],
): { name: string; master: Reading | undefined } | undefined {
  const group = allViews(all).find(({ master, replicas }) =>
    [master, ...replicas].some((seen) => readingOf(seen, [server])),
  );
  return group && { name: group.name, master: readingOf(group.master, all) };
}

export function readingOf(seen: Fields, all: readonly Reading[]): Reading | undefined {
  const idOf = (node: Reading) =>
    node.role === 'sentinel' ? String(node.replies.get('SENTINEL MYID')) : node.text('run_id');
  return all.find((node) => node.address === addressOf(seen) || idOf(node) === seen['runid']);
}

function groupsOf(node: Reading | undefined): Group[] | undefined {
  try {
    return node?.role === 'sentinel' ? node.groups : undefined;
  } catch (error) {
    // The checks of that Sentinel report the refusal.
    if (error instanceof Unread) return undefined;
    throw error;
  }
}
