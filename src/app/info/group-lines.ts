/** The lines of INFO replication that only a member of a synchronous group has. */
import type { ReplicationCounters } from '../../replication/counters.js';
import type { MasterRole } from '../../replication/group/master-role.js';
import type { Member } from '../../replication/group/member.js';
import { asInfoText, type InfoLines } from './context.js';

export function groupLines(out: InfoLines, member: Member, counters: ReplicationCounters): void {
  const { fileError, files, group, asMaster, own, waitReason } = member;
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
  if (waitReason !== undefined) out.add('group_waiting', asInfoText(waitReason));
  if (fileError !== undefined) out.add('group_file_error', asInfoText(fileError));
}

function memberText(asMaster: MasterRole, number: number): string {
  const seat = asMaster.rules.seats.find(({ report }) => report.seat === number);
  if (seat === undefined) return 'state=absent';
  const { acknowledged, link, report } = seat;
  const intact = Number(acknowledged !== undefined || report.isIntact);
  const { host, port } = link.address;
  return `state=${asMaster.stateOf(seat)},intact=${intact},ip=${asInfoText(host)},port=${port}`;
}
