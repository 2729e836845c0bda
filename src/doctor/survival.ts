/**
 * Says which faults a synchronous group survives: it keeps every acknowledged write, and can serve again without a
 * repair. The master's INFO shows who acknowledges. Only a member's own INFO shows whether it is durable.
 */
import { parseAddress } from '../cluster/nodes-table.js';
import { isLocal } from '../server/clients/access-advice.js';
import { differingUsers } from './differences.js';
import { listOf, weaknessesOf } from './election-views.js';
import { inOneGroup, isElecting, isMember, mistakeOf, type Seat, seatsOf } from './group-views.js';
import type { Reading } from './reading.js';

const UNREAD = 'was not read';

/** A fault, and why the group may not survive it. */
interface Fault {
  readonly name: string;
  readonly doubts: readonly string[];
  /** Whether the answer depends on members that were not read. */
  readonly isUnknown?: boolean;
}

/** @returns undefined if no member has been read */
export function survivalOf(all: readonly Reading[]): string | undefined {
  const rank = (node: Reading) => Number(node.role === 'master') + Number(serves(node));
  // The best witness of each group. Sentinels may monitor several.
  const witnesses = all
    .filter(isMember)
    .sort((a, b) => rank(b) - rank(a))
    .filter((node, i, members) => !members.slice(0, i).some((other) => inOneGroup(node, other)));
  const texts = witnesses.map((node) => {
    const name = node.text('group_name');
    const hasNamesake = witnesses.some((one) => one !== node && one.text('group_name') === name);
    const id = hasNamesake ? ` with the ID ${node.text('group_id')}` : '';
    return describe(node, `synchronous group ${name}${id}`, all);
  });
  return texts.join(' ') || undefined;
}

function serves(node: Reading): boolean {
  return node.text('group_serving') === '1';
}

function describe(node: Reading, group: string, all: readonly Reading[]): string {
  if (mistakeOf(node, all) === 'follows-outsider')
    return `The ${group} may not survive a fault (a member follows a master outside it).`;
  if (
    isElecting(node) &&
    !all.some((one) => inOneGroup(node, one) && one.number('group_master_seat') > 0)
  )
    return `The ${group} may not survive a fault (no master was found).`;
  if (node.role !== 'master')
    return `What the ${group} survives is unknown (its master was not read).`;
  if (!serves(node)) return `The ${group} may not survive a fault (its master does not serve).`;
  const faults = [...losses(node, all), powerCut(node, all)];
  const survived = faults.filter(({ doubts }) => doubts.length === 0).map(({ name }) => name);
  const doubtful = faults.filter((fault) => fault.doubts.length > 0 && !fault.isUnknown);
  const unknown = faults.find(({ isUnknown }) => isUnknown);
  const claims = [
    survived.length > 0 && `survives ${survived.join(', and ')}.`,
    doubtful.length > 0 &&
      `may not survive ${doubtful.map((fault) => `${fault.name} ${why(fault)}`).join(', or ')}.`,
  ];
  const known = `The ${group} ${claims.filter(Boolean).join(' It ')}`;
  return unknown
    ? `${known} Whether it survives ${unknown.name} is unknown ${why(unknown)}.`
    : known;
}

function why({ doubts }: Fault): string {
  return `(${doubts.join(', ')})`;
}

function losses(master: Reading, all: readonly Reading[]): Fault[] {
  const name = 'one lost machine';
  const seats = seatsOf(master);
  if (seats.length === 1) return [{ name, doubts: ['it needs both of its members to serve'] }];
  const doubts = isElecting(master)
    ? weaknessesOf(master, all).map(({ listed, state }) => `seat ${listed.seat} ${state}`)
    : seats.flatMap((seat) => stateDoubt(seat) ?? []);
  for (const node of all.filter((one) => inOneGroup(one, master))) {
    const seat = `seat ${node.text('group_seat')}`;
    if (node.text('group_login_refused') === '1') doubts.push(`${seat} has an outdated password`);
    if (node.has('ACL LIST') && differingUsers(node, [master, node]))
      doubts.push(`${seat} has other users`);
  }
  if (doubts.length > 0 || !sharesHost(master, all)) return [{ name, doubts }];
  return [
    { name: 'one lost member', doubts: [] },
    { name, doubts: ['members share a host'] },
  ];
}

function sharesHost(master: Reading, all: readonly Reading[]): boolean {
  const listed = listOf(master).map(({ host }) => host);
  if (new Set(listed).size < listed.length) return true;
  const seats = seatsOf(master);
  const masterHosts = [
    parseAddress(master.address)?.host,
    ...seats.map((seat) => holderOf(seat, master, all)?.text('master_host')),
  ];
  const hosts = seats.map(({ host }) => host);
  return hosts[0] === hosts[1] || hosts.some((host) => isLocal(host) || masterHosts.includes(host));
}

/** Two members have each acknowledged write, so one member may lose its copy. */
function powerCut(master: Reading, all: readonly Reading[]): Fault {
  const doubts = [
    diskDoubt(master.number('group_seat'), master),
    ...seatsOf(master).map(
      (seat) => stateDoubt(seat) ?? diskDoubt(seat.seat, holderOf(seat, master, all)),
    ),
  ].filter((doubt) => doubt !== undefined);
  const name = 'a power cut of all';
  if (doubts.length < 2) return { name, doubts: [] };
  return { name, doubts, isUnknown: doubts.filter((doubt) => !doubt.endsWith(UNREAD)).length < 2 };
}

function stateDoubt({ seat, state }: Seat): string | undefined {
  return state === 'acknowledging' ? undefined : `seat ${seat} is ${state}`;
}

function diskDoubt(seat: number, member: Reading | undefined): string | undefined {
  if (member === undefined) return `seat ${seat} ${UNREAD}`;
  const durable = member.text('group_durable');
  if (durable === undefined) return `seat ${seat} runs respd 0.10`;
  if (member.text('group_in_config_file') === '0') return `seat ${seat} would not start again`;
  if (durable !== '1') return `seat ${seat} is not durable`;
  const isSound =
    member.text('aof_health') === 'ok' && !String(member.replies.get('PING')).includes('MISCONF');
  return isSound ? undefined : `seat ${seat} has a disk fault`;
}

/** Another server may claim the same seat, but the master does not let it replicate. */
function holderOf({ seat }: Seat, master: Reading, all: readonly Reading[]): Reading | undefined {
  return all.find(
    (node) =>
      inOneGroup(node, master) &&
      node.number('group_seat') === seat &&
      node.text('master_link_status') === 'up' &&
      node.text('master_replid') === master.text('master_replid'),
  );
}
