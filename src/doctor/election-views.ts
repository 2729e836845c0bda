/** What the readings show of a group that elects its master. Each member's INFO has a line on all three. */
import { addressText } from '../text/host-port.js';
import { infoParts } from '../text/info-text.js';
import { inOneGroup, isElecting, seatsOf } from './group-views.js';
import type { Fields, Reading } from './reading.js';

/** An address of `synchronous-members`, and the server there as one member sees it. */
export interface Listed {
  readonly seat: number;
  readonly host: string;
  readonly port: number;
  readonly address: string;
  readonly report: Fields;
  /** Why there is no report. */
  readonly problem: string | undefined;
}

/** Why a member could not help to replace the master. */
export interface Weakness {
  readonly listed: Listed;
  readonly kind: 'missing' | 'single' | 'outside' | 'stuck' | 'behind' | 'deaf';
  /** A predicate, such as `is syncing`. */
  readonly state: string;
  readonly cause: string | undefined;
}

export function listOf(node: Reading): Listed[] {
  return [1, 2, 3].flatMap((seat) => {
    const [line = '', problem] = node.text(`group_seat${seat}`)?.split(',problem=') ?? [];
    const report = infoParts(line);
    const { host, port } = report;
    if (host === undefined) return [];
    return { seat, host, port: Number(port), address: addressText(host, port), report, problem };
  });
}

export function listText(node: Reading): string {
  return listOf(node)
    .map(({ address }) => address)
    .join(' ');
}

/** Whether a member has no report from this address, so that a finding on its group names it. */
export function isMissed(address: string, all: readonly Reading[]): boolean {
  return all.flatMap(listOf).some((one) => one.address === address && one.problem !== undefined);
}

/** The master of a member's group if it serves, or else a member whose master was not read. */
export function witnessOf(node: Reading, all: readonly Reading[]): Reading | undefined {
  const peers = all.filter((peer) => inOneGroup(node, peer));
  const followsUnread = (peer: Reading) =>
    peer.number('group_master_seat') > 0 && !inSeat(peer.number('group_master_seat'), node, all);
  return peers.find((peer) => peer.text('group_serving') === '1') ?? peers.find(followsUnread);
}

export function weaknessesOf(witness: Reading, all: readonly Reading[]): Weakness[] {
  const others = listOf(witness).filter(({ seat }) => seat !== witness.number('group_master_seat'));
  const readingOf = ({ address, seat }: Listed) =>
    all.find((node) => node.address === address) ?? inSeat(seat, witness, all);
  const own = others.flatMap((listed) => weaknessOf(listed, witness, readingOf(listed)) ?? []);
  if (own.length > 0) return own;
  // These two must hear each other to elect a successor.
  return others.flatMap((listed, i): Weakness[] => {
    const { seat } = others[1 - i]!;
    const reading = readingOf(listed);
    const cause = reading && listOf(reading)[seat - 1]?.problem;
    return cause ? [{ listed, kind: 'deaf', state: `does not hear seat ${seat}`, cause }] : [];
  });
}

function weaknessOf(listed: Listed, witness: Reading, own?: Reading): Weakness | undefined {
  const { problem, report, seat } = listed;
  const { condition, intact, role } = report;
  const weak = (kind: Weakness['kind'], state: string, cause?: string): Weakness => ({
    listed,
    kind,
    state,
    cause,
  });
  const waiting = own?.text('group_waiting');
  if (problem !== undefined)
    return weak('missing', 'is missing', waiting ? `${problem}. It says: ${waiting}` : problem);
  if (role === 'outside') return weak('single', 'is no member, and may take writes of its own');
  if (own && !isElecting(own)) return weak('outside', 'has no synchronous-members');
  if (condition === 'stuck') return weak('stuck', 'is stuck');
  if (condition === 'loading' || condition === 'stopping') return weak('behind', `is ${condition}`);
  const state = seatsOf(witness).find((each) => each.seat === seat)?.state;
  const cause = own?.text('master_sync_error') ?? waiting;
  if (state === undefined)
    return intact === '1' ? undefined : weak('behind', 'is not intact', cause);
  return state === 'acknowledging' ? undefined : weak('behind', `is ${state}`, cause);
}

function inSeat(seat: number, node: Reading, all: readonly Reading[]): Reading | undefined {
  return all.find((peer) => inOneGroup(node, peer) && peer.number('group_seat') === seat);
}
