/** The lines of INFO replication that only a member of a synchronous group has. */
import type { Election } from '../../replication/group/election/election.js';
import type { MasterRole } from '../../replication/group/master-role.js';
import type { Member } from '../../replication/group/member.js';
import type { MemberReport } from '../../replication/group/state/member-report.js';
import { mayLogIn } from '../../server/acl/user.js';
import { masterPassword } from '../../server/config/types/group.js';
import { asInfoText, type InfoContext, type InfoLines } from './context.js';

export function groupLines(out: InfoLines, member: Member, context: InfoContext): void {
  const { counters, election } = context.replication;
  const { fileError, files, group, asMaster, own } = member;
  const waitReason = member.waitReason ?? election?.waitReason;
  out.add('group_name', group.name);
  out.add('group_seat', group.seat);
  out.add('group_size', group.size);
  if (own.id !== undefined) out.add('group_id', own.id);
  out.add('group_promise', own.promise);
  out.add('group_data_term', own.position?.term ?? -1);
  out.add('group_intact', own.isIntact ? 1 : 0);
  out.add('group_durable', files.isDurable ? 1 : 0);
  if (asMaster !== undefined) {
    const { held, rules, serves } = asMaster;
    out.add('group_term', rules.term);
    out.add('group_serving', serves ? 1 : 0);
    out.add('group_acknowledging_members', asMaster.acknowledging);
    for (let seat = 1; seat <= group.size; seat++)
      if (seat !== group.seat) out.add(`group_member${seat}`, memberText(asMaster, seat));
    out.add('group_confirmed_offset', rules.confirmed);
    out.add('group_held_bytes', held?.bytes ?? 0);
    out.add('group_waits', counters.groupWaits);
    out.add('group_wait_usec', Math.round(counters.groupWaitMicros));
    out.add('group_instantaneous_wait_usec', Math.round(held?.recentWaitMicros ?? 0));
    out.add('group_closed_clients', counters.groupClosedClients);
  }
  if (election !== undefined)
    electionLines(out, election, context.config.values['synchronous-port']);
  if (refusesOwnLogin(context)) out.add('group_login_refused', 1);
  if (waitReason !== undefined) out.add('group_waiting', asInfoText(waitReason));
  if (fileError !== undefined) out.add('group_file_error', asInfoText(fileError));
}

/** Members have the same users, so the others would refuse it too. Their open connections hide that. */
function refusesOwnLogin({ acl, config: { values } }: InfoContext): boolean {
  const password = Buffer.from(masterPassword(values));
  const name = Buffer.from(values.masteruser || 'default').toString('latin1');
  return password.length > 0 && !mayLogIn(acl.user(name), password);
}

function electionLines(
  out: InfoLines,
  { heard, isInService, port, report, roster }: Election,
  groupPort: number,
): void {
  out.add('group_port', groupPort);
  out.add('group_master_seat', port.route?.seat ?? 0);
  out.add('group_in_service', isInService ? 1 : 0);
  out.add('group_heard_members', heard.length);
  out.add('group_forwarded_clients', port.connections);
  for (const [at, server] of roster.servers.entries()) {
    const known = [report, ...heard].find(({ seat }) => seat === at + 1);
    const state = known
      ? reportText(known)
      : `role=unknown,problem=${asInfoText(roster.problemOf(server, report) ?? '')}`;
    const { host, port: itsPort } = server.address;
    out.add(`group_seat${at + 1}`, `host=${host},port=${itsPort},${state}`);
  }
}

function reportText({
  condition,
  follows,
  isIntact,
  isMaster,
  mode,
  position,
  term,
}: MemberReport): string {
  const role =
    mode === 'single' ? 'outside' : term > 0 ? 'master' : isMaster ? 'candidate' : 'replica';
  return `role=${role},condition=${condition},intact=${Number(isIntact)},follows=${follows},offset=${position?.offset ?? -1}`;
}

function memberText(asMaster: MasterRole, number: number): string {
  const seat = asMaster.rules.seats.find(({ report }) => report.seat === number);
  if (seat === undefined) return 'state=absent';
  const { acknowledged, link, report } = seat;
  const intact = Number(acknowledged !== undefined || report.isIntact);
  const { host, port } = link.address;
  return `state=${asMaster.stateOf(seat)},intact=${intact},ip=${asInfoText(host)},port=${port}`;
}
