/**
 * The overview's replication panels, from INFO: this server's master, its replicas and their lag, and its
 * synchronous group.
 */
import type { Info } from '../../contract/status.js';
import { el, table } from '../dom.js';
import * as format from '../format.js';
import { facts as factList } from '../parts.js';

/** The label for each replica `state`. */
const STATES: Record<string, string> = {
  wait_bgsave: 'waiting for the RDB file',
  send_bulk: 'full sync',
  online: 'online',
};

const YES_NO: Record<string, string> = { 0: 'no', 1: 'yes' };
const NO_TERM: Record<string, string> = { 0: 'none', '-1': 'unknown' };

/** @returns null if this server has neither a master nor replicas */
export function replication({ replication: facts = {} }: Info): HTMLElement | null {
  const replicas = Object.entries(facts).filter(([name]) => /^slave\d+$/.test(name));
  const isReplica = facts.role === 'slave';
  if (!isReplica && replicas.length === 0) return null;
  return el(
    'section',
    { class: 'panel below' },
    el('h2', {}, 'Replication'),
    ...(isReplica ? [el('p', {}, masterLink(facts))] : []),
    ...(replicas.length > 0 ? [replicaTable(facts, replicas)] : []),
  );
}

/** Describes the link to this server's master. */
function masterLink(facts: Info[string]) {
  if (facts.master_port === '0') return 'This member follows no master.';
  const master = `${facts.master_host}:${facts.master_port}`;
  if (facts.master_sync_in_progress === '1') {
    const got = format.bytes(Number(facts.master_sync_read_bytes ?? 0));
    return `Replica of ${master}. Full sync in progress: ${got} received.`;
  }
  if (facts.master_link_status !== 'up') {
    const seconds = Number(facts.master_link_down_since_seconds ?? -1);
    const since = seconds < 0 ? '' : ` (for ${format.duration(seconds)})`;
    return `Replica of ${master}. The link is down${since}.`;
  }
  const waits = Number(facts.slave_read_repl_offset) - Number(facts.slave_repl_offset);
  const heard = format.duration(Number(facts.master_last_io_seconds_ago));
  const rest = waits > 0 ? `; ${format.bytes(waits)} received but not yet applied` : '';
  return `Replica of ${master}. The link is up, last I/O ${heard} ago${rest}.`;
}

function replicaTable(facts: Info[string], replicas: [string, string][]) {
  const rows = replicas.map(([, text]) => {
    const parts = partsOf(text);
    const behind = Number(facts.master_repl_offset) - Number(parts.offset);
    const isOnline = parts.state === 'online';
    return [
      `${parts.ip}:${parts.port}`,
      STATES[parts.state] ?? parts.state,
      isOnline ? format.bytes(Math.max(0, behind)) : '–',
      isOnline ? format.duration(Number(parts.lag)) : '–',
    ];
  });
  return table(
    [
      ['Replica', ''],
      ['State', ''],
      ['Lag', 'number'],
      ['Last ACK', 'number'],
    ],
    rows,
    '',
  );
}

/** @returns null unless this server is a member of a synchronous group */
export function group({ replication: facts = {} }: Info): HTMLElement | null {
  if (facts.group_name === undefined) return null;
  const isMaster = facts.role === 'master';
  const isElecting = facts.group_master_seat !== undefined;
  const reason = facts.group_waiting ?? '';
  const term = isMaster ? facts.group_term : facts.group_data_term;
  const meanUsec = Number(facts.group_instantaneous_wait_usec);
  return el(
    'section',
    { class: 'panel group' },
    el('h2', {}, `Synchronous group ${facts.group_name}`),
    reason &&
      el(
        'p',
        { class: 'error problem' },
        el('b', {}, isMaster || isElecting ? 'No service. ' : 'Not admitted. '),
        reason,
      ),
    factList(
      [isMaster ? 'Term' : 'Term of the data', NO_TERM[term] ?? `${term}`],
      ['Size', `${facts.group_size}`],
      isElecting && ['Forwarded clients', facts.group_forwarded_clients],
      isMaster && ['Replies wait', meanUsec > 0 ? format.usec(meanUsec) : '–'],
      isMaster && ['Held output', format.bytes(Number(facts.group_held_bytes))],
      isMaster && ['Closed clients', `${facts.group_closed_clients}`],
    ),
    table(
      ['Seat', 'Member', 'State', 'Intact'].map((title) => [title, '']),
      isElecting ? listedRows(facts) : memberRows(facts),
      '',
    ),
  );
}

/** A member of a group that elects its master has a report from each of the others. */
function listedRows(facts: Info[string]) {
  return ['1', '2', '3'].map((seat) => {
    const [line, problem] = facts[`group_seat${seat}`].split(',problem=');
    const { condition, follows, host, intact, port, role } = partsOf(line);
    const name = `${host}:${port}${seat === facts.group_seat ? ' (this server)' : ''}`;
    const isIdle =
      follows === '0' || (seat === facts.group_seat && facts.group_master_seat === '0');
    const ofReplica = isIdle ? 'no master' : `follows seat ${follows}`;
    const { state } = partsOf(facts[`group_member${seat}`] ?? '');
    const words = [state ?? (role === 'replica' ? ofReplica : role)];
    if (condition !== 'ready') words.push(condition);
    const isWell = /^(master|acknowledging|follows seat \d)$/.test(words.join()) && intact === '1';
    const shown = el(
      'span',
      { class: isWell ? '' : 'error' },
      problem ? `missing: ${problem}` : words.join(', '),
    );
    return [seat, name, shown, YES_NO[intact] ?? '–'];
  });
}

/** Under Sentinels, a replica knows only its own seat. */
function memberRows(facts: Info[string]) {
  const role = facts.role === 'master' ? 'master' : 'replica';
  return ['1', '2', '3'].flatMap((seat) => {
    if (seat === facts.group_seat) return [[seat, 'this server', role, YES_NO[facts.group_intact]]];
    const text = facts[`group_member${seat}`];
    if (text === undefined) return [];
    const { intact, ip, port, state } = partsOf(text);
    const shown = el('span', { class: state === 'acknowledging' ? '' : 'error' }, state);
    return [[seat, ip ? `${ip}:${port}` : '–', shown, YES_NO[intact] ?? '–']];
  });
}

function partsOf(line: string) {
  return Object.fromEntries(line.split(',').map(splitPart));
}

function splitPart(part: string): [string, string] {
  const equals = part.indexOf('=');
  return [part.slice(0, equals), part.slice(equals + 1)];
}
