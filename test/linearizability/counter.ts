/**
 * A counter, whose value is its version. An increment is known to be lost if another one got the same
 * value, or if the final value is lower. One with an unknown outcome can hide a lost one.
 */
import type { Workload } from './history.js';
import { type Operation, resultOf } from './operation.js';
import { checkOrder, type Step } from './order.js';

const GET = [['GET', '{counter}']];
const INCR = [['INCR', '{counter}']];

export const COUNTER: Workload = {
  name: 'counter',
  finalRead: GET,
  next: (random) =>
    random.chance(0.5) ? { kind: 'add', commands: INCR } : { kind: 'read', commands: GET },
  check(operations, final, report) {
    const possible = operations.filter(
      ({ kind, outcome }) => kind === 'add' && outcome.status !== 'refused',
    );
    const increments = new Map<number, Operation>();
    const steps: Step[] = [];
    for (const operation of operations) {
      if (resultOf(operation) === undefined) continue;
      const version = Number(resultOf(operation));
      if (version !== 0 && !(possible[version - 1]?.start <= operation.end)) {
        report.add('other', operation, 'counts more increments than were sent');
      }
      if (operation.kind === 'read') {
        steps.push({ operation, version });
        continue;
      }
      report.acknowledged++;
      const earlier = increments.get(version);
      if (earlier) report.add('lost', earlier, 'has the same value as', operation);
      increments.set(version, operation);
    }
    for (const [version, operation] of increments) {
      if (version > Number(resultOf(final))) report.add('lost', operation, 'is above', final);
      else steps.push({ operation, version });
    }
    checkOrder(steps, report);
  },
};
