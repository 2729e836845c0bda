/** Which replica is to be the next master. */
import type { DataServer, Group } from './group.js';
import type { SentinelView } from './view.js';

/** What is known of a replica must be younger than so many periods of PINGs; while all is well, of INFOs. */
const PING_PERIODS = 5;
const INFO_PERIODS = 3;
/** It may have lost its master so many times `down-after-milliseconds` before this Sentinel has. */
const LINK_DOWN_FACTOR = 10;

/** The lowest priority, then the most data, then the smallest id, so that all Sentinels would choose alike. */
export function chooseReplica(view: SentinelView, group: Group): DataServer | undefined {
  const fit = group.replicas.filter((replica) => isFit(view, replica));
  return fit.sort(
    ({ report: a }, { report: b }) =>
      a.priority - b.priority || b.offset - a.offset || (a.runId < b.runId ? -1 : 1),
  )[0];
}

function isFit({ nowMs, periods }: SentinelView, replica: DataServer): boolean {
  const { contact, group, report, reportMs } = replica;
  const { master, options } = group;
  const recentMs = PING_PERIODS * periods['ping-period'];
  if (!replica.isWorking || report.priority === 0 || nowMs - contact.wellMs > recentMs)
    return false;
  if (nowMs - reportMs > (master.isSdown ? recentMs : INFO_PERIODS * periods['info-period']))
    return false;
  const masterDownMs = master.isSdown ? nowMs - master.downMs : 0;
  return report.linkDownMs <= masterDownMs + LINK_DOWN_FACTOR * options['down-after-milliseconds'];
}
