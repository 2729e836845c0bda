/**
 * Records the operations of one workload, and checks that they are linearizable. The replies of
 * every workload reveal the order of its operations, so no check searches for one. Nothing in this
 * folder does I/O or reads a clock: the caller sends the commands, and gives the times.
 *
 *     const operation = history.begin(client, random, now);    // one at a time for each client
 *     …                                                        // send pipelineOf(operation)
 *     history.end(operation, replies, now);                    // omitted if a reply is missing
 *
 * When the clients have stopped, do the same with `beginFinal` until it has a reply, and `check`.
 */
import type { Random } from '../differential/random.js';
import type { Reply } from '../support/resp-client.js';
import { type Command, type Operation, outcomeOf, type Request, resultOf } from './operation.js';
import { Report } from './report.js';

export interface Workload {
  /** Also the hash tag of its keys. */
  readonly name: string;
  /** Reads the whole state. */
  readonly finalRead: readonly Command[];
  /** @param serial unique in the history. @param previous the same client's last operation */
  next(random: Random, serial: number, previous: Operation | undefined): Request;
  /** @param operations in the order of their starts, with `final` as the last */
  check(operations: readonly Operation[], final: Operation, report: Report): void;
}

export class History {
  readonly operations: Operation[] = [];
  private readonly latest = new Map<string, Operation>();

  constructor(readonly workload: Workload) {}

  begin(client: string, random: Random, now: number): Operation {
    const request = this.workload.next(random, this.operations.length, this.latest.get(client));
    return this.record(client, request, now);
  }

  beginFinal(now: number): Operation {
    return this.record('final', { kind: 'read', commands: this.workload.finalRead }, now);
  }

  end(operation: Operation, replies: readonly Reply[], now: number): void {
    operation.outcome = outcomeOf(operation, replies);
    operation.end = now;
  }

  /** @throws unless the last operation is a final read that has a reply */
  check(): Report {
    const { operations, workload } = this;
    const final = operations.at(-1);
    if (final?.client !== 'final' || resultOf(final) === undefined) {
      throw new Error(`The history of ${workload.name} does not end with a final read.`);
    }
    const report = new Report(workload.name);
    for (const operation of operations) {
      const { kind, outcome } = operation;
      if (kind === 'read' && outcome.status === 'replied') report.reads++;
      if (outcome.status === 'unknown' && outcome.unexpectedError) {
        report.add('other', operation, `got the error ${outcome.unexpectedError}`);
      }
    }
    workload.check(operations, final, report);
    return report;
  }

  private record(client: string, request: Request, start: number): Operation {
    const outcome = { status: 'unknown' } as const;
    const operation: Operation = { ...request, client, start, end: Infinity, outcome };
    this.operations.push(operation);
    this.latest.set(client, operation);
    return operation;
  }
}
