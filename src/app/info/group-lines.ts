/** The lines of INFO replication that only a member of a synchronous group has. */
import type { Member } from '../../replication/group/member.js';
import { asInfoText, type InfoLines } from './context.js';

export function groupLines(out: InfoLines, member: Member): void {
  const { fileError, group, leadership, own, waitReason } = member;
  out.add('group_name', group.name);
  out.add('group_seat', group.seat);
  out.add('group_size', group.size);
  out.add('group_promise', own.promise);
  out.add('group_data_term', own.position?.term ?? -1);
  out.add('group_intact', own.isIntact ? 1 : 0);
  if (leadership !== undefined) {
    const { commands, held, leader } = leadership;
    out.add('group_term', leader.term);
    out.add('group_serving', commands.isServing ? 1 : 0);
    out.add('group_acknowledging_members', leadership.acknowledging);
    out.add('group_confirmed_offset', leader.confirmed);
    out.add('group_held_bytes', held?.bytes ?? 0);
  }
  if (waitReason !== undefined) out.add('group_waiting', asInfoText(waitReason));
  if (fileError !== undefined) out.add('group_file_error', asInfoText(fileError));
}
