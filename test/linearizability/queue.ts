/**
 * A queue with blocked consumers. BLMOVE moves each job from the head of `waiting` to the end of
 * `taken`, so `taken` followed by `waiting` is a list that only grows. A job's place in that list
 * orders both its push and its delivery. A timeout is a read that finds the queue empty.
 */
import type { Workload } from './history.js';
import { checkAppends } from './lists.js';
import { type Operation, resultOf, transaction } from './operation.js';
import { checkOrder, newestBefore, type Step } from './order.js';
import type { Report } from './report.js';

const WAITING = '{queue}waiting';
const TAKEN = '{queue}taken';
const TAKE = [['BLMOVE', WAITING, TAKEN, 'LEFT', 'RIGHT', '0.1']];
/** Less than half, so that consumers have to wait. */
const PUSHES = 0.4;

export const QUEUE: Workload = {
  name: 'queue',
  finalRead: transaction([TAKEN, WAITING].map((key) => ['LRANGE', key, '0', '-1'])),
  next(random, serial) {
    if (!random.chance(PUSHES)) return { kind: 'remove', commands: TAKE };
    return { kind: 'add', item: `${serial}`, commands: [['RPUSH', WAITING, `${serial}`]] };
  },
  check(operations, final, report) {
    const [taken, waiting] = resultOf(final) as string[][];
    const pushes = [...checkAppends(operations, [...taken, ...waiting], final, report).values()];
    checkOrder(pushes, report);
    const takes = operations.filter(({ kind }) => kind === 'remove');
    const deliveries = checkDeliveries(takes, taken, report);
    // The jobs that no reply accounts for went to the consumers with an unknown outcome.
    const unknown = takes.filter(({ outcome }) => outcome.status === 'unknown');
    const takers = taken.map((job) => deliveries.get(job)?.operation ?? unknown.shift());
    if (takers.includes(undefined)) report.add('other', final, 'has a job that no client took');
    const pushedAt = newestBefore(pushes);
    for (const timeout of takes.filter((take) => resultOf(take) === null)) {
      report.reads++;
      const push = pushedAt(timeout.start);
      if (push && (takers[push.version - 1]?.start ?? Infinity) > timeout.end) {
        report.add('stale', timeout, 'misses', push.operation);
      }
    }
  },
};

function checkDeliveries(
  takes: readonly Operation[],
  taken: readonly string[],
  report: Report,
): Map<string, Step> {
  const versions = new Map(taken.map((job, index) => [job, index + 1]));
  const deliveries = new Map<string, Step>();
  for (const operation of takes) {
    const job = resultOf(operation);
    if (typeof job !== 'string') continue;
    report.acknowledged++;
    const version = versions.get(job);
    const earlier = deliveries.get(job)?.operation;
    if (earlier) report.add('lost', earlier, 'got the same job as', operation);
    if (version === undefined) report.add('lost', operation, 'is not in the final state');
    else deliveries.set(job, { operation, version });
  }
  checkOrder([...deliveries.values()], report);
  return deliveries;
}
