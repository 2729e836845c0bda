/** FT.PROFILE in a cluster. It runs the cluster-wide query, and each shard adds its timings to each round's answer. */
import type { Work } from '../../../datastructs/work.js';
import type { ShardScope } from '../../../server/api/cluster/fan-out.js';
import type { Answer } from '../commands/answers.js';
import { inMs, Profiler, type Timings } from '../commands/profile.js';
import type { Request } from '../commands/request.js';
import type { Query } from '../query/tree.js';
import { ShardedAggregate } from './aggregate.js';
import { ShardedHybrid } from './hybrid.js';
import type { Remark, Rounds, ShardedCommand } from './rounds.js';
import { ShardedSearch } from './search.js';

const COMMANDS = { SEARCH: ShardedSearch, AGGREGATE: ShardedAggregate, HYBRID: ShardedHybrid };

export class ShardedProfile implements ShardedCommand<unknown> {
  private readonly profiler: Profiler;
  private readonly command: ShardedCommand<unknown>;

  constructor(request: Request) {
    this.profiler = new Profiler(request);
    this.command = new COMMANDS[this.profiler.kind](request);
  }

  get query(): Query {
    return this.command.query;
  }

  part(question: unknown, scope: ShardScope): Work<readonly unknown[]> {
    return this.command.part(question, scope);
  }

  remark(): Timings {
    return this.profiler.timings();
  }

  *merge(rounds: Rounds<unknown>): Work<Answer> {
    const results = yield* this.command.merge(rounds);
    const { micros, warning = 'None' } = this.profiler.timings();
    const shards = [...rounds.remarks].map(([nodeId, remarks]) => this.entryOf(nodeId, remarks));
    const coordinator = { 'Total Coordinator time': inMs(micros), Warning: warning };
    return this.profiler.reply(results, shards, coordinator);
  }

  /** The iterators are those of the first round that reads the command's rows. */
  private entryOf(nodeId: string, remarks: readonly Remark[]): Answer {
    const all = remarks.map(({ step, value }) => ({ step, ...(value as Timings) }));
    return {
      'Shard ID': nodeId,
      ...this.profiler.entryOf({
        micros: all.reduce((sum, { micros }) => sum + micros, 0),
        warning: all.find(({ warning }) => warning !== undefined)?.warning,
        searches: all.find(({ step }) => step === 'own')?.searches ?? [],
      }),
      Rounds: all.map(({ step, micros }) => ({
        Type: step === 'own' ? 'results' : step,
        Time: inMs(micros),
      })),
    };
  }
}
