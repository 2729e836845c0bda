/** FT.PROFILE in a cluster. It runs the cluster-wide query, and each shard adds its timings to each round's reply. */
import type { Work } from '../../../datastructs/work.js';
import type { ShardScope } from '../../../server/api/cluster/fan-out.js';
import { inMs, Profiler, type Timings } from '../execution/profile.js';
import type { ReplyTree } from '../execution/reply-tree.js';
import type { Request } from '../execution/request.js';
import type { Query } from '../query/tree.js';
import { ShardedAggregate } from './aggregate.js';
import { ShardedHybrid } from './hybrid.js';
import type { RoundProfile, Rounds, ShardedCommand } from './rounds.js';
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

  part(shardRequest: unknown, scope: ShardScope): Work<readonly unknown[]> {
    return this.command.part(shardRequest, scope);
  }

  profile(): Timings {
    return this.profiler.timings();
  }

  *merge(rounds: Rounds<unknown>): Work<ReplyTree> {
    const results = yield* this.command.merge(rounds);
    const { micros, warning = 'None' } = this.profiler.timings();
    const shards = [...rounds.profiles].map(([nodeId, profiles]) => this.entryOf(nodeId, profiles));
    const coordinator = { 'Total Coordinator time': inMs(micros), Warning: warning };
    return this.profiler.reply(results, shards, coordinator);
  }

  /** The iterators are those of the first round that reads the command's rows. */
  private entryOf(nodeId: string, profiles: readonly RoundProfile[]): ReplyTree {
    const all = profiles.map(({ step, value }) => ({ step, ...(value as Timings) }));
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
