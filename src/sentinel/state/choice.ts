/** Selects the replica to promote (Redis: `sentinelSelectSlave`). */
import type { DataServer, Group } from './group.js';
import type { Report } from './report.js';
import type { SentinelView } from './view.js';

/**
 * Maximum age of a candidate's last PING reply and INFO, in ping periods. While the master is not
 * SDOWN, INFO_PERIODS info periods apply to the INFO instead.
 */
const PING_PERIODS = 5;
const INFO_PERIODS = 3;
/**
 * A candidate's link may have been down for this many times `down-after-milliseconds` before the
 * master became SDOWN.
 */
const LINK_DOWN_FACTOR = 10;

/**
 * Orders by lowest priority, then greatest replication offset, then smallest run ID, so that all
 * Sentinels agree. Unlike in Redis, a server without data comes last, unless the failover is forced.
 * Among equal offsets, so does one whose AOF is missing.
 */
export function chooseReplica(view: SentinelView, group: Group): DataServer | undefined {
  const fit = group.replicas.filter((replica) => isFit(view, replica));
  const isForced = group.failover?.cause === 'forced';
  // A replica that has never synced reports the offset 1.
  const lack = ({ isLinkUp, offset, role }: Report) =>
    Number(!isForced && offset <= 1 && !(role === 'slave' && isLinkUp));
  return fit.sort(
    ({ report: a }, { report: b }) =>
      lack(a) - lack(b) ||
      a.priority - b.priority ||
      b.offset - a.offset ||
      Number(a.lacksAof) - Number(b.lacksAof) ||
      (a.runId < b.runId ? -1 : 1),
  )[0];
}

function isFit({ nowMs, periods }: SentinelView, replica: DataServer): boolean {
  const { instanceLink, group, report, reportMs } = replica;
  const { master, options } = group;
  const recentMs = PING_PERIODS * periods['ping-period'];
  if (!replica.isWorking || report.priority === 0 || nowMs - instanceLink.validReplyMs > recentMs)
    return false;
  // The replica that kept its data may have been promoted by a leader that then failed.
  if (master.report.isYielding && !report.keepsData && report.role === 'slave') return false;
  // It would serve without the group's promise, and the members would refuse to follow it.
  if (!report.isMember && group.isSynchronous) return false;
  // A master hands over only to a server that is replicating it.
  if (group.failover?.cause === 'coordinated' && (report.role !== 'slave' || !report.isLinkUp))
    return false;
  if (nowMs - reportMs > (master.isSdown ? recentMs : INFO_PERIODS * periods['info-period']))
    return false;
  const masterDownMs = master.isSdown ? nowMs - master.sdownSinceMs : 0;
  return report.linkDownMs <= masterDownMs + LINK_DOWN_FACTOR * options['down-after-milliseconds'];
}
