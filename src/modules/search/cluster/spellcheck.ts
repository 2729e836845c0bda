/** FT.SPELLCHECK in a cluster. In one round, each shard sends its findings, and the coordinator combines them. */
import type { Work } from '../../../datastructs/work.js';
import type { ShardScope } from '../../../server/api/cluster/fan-out.js';
import type { ReplyTree } from '../execution/reply-tree.js';
import type { Request } from '../execution/request.js';
import { type Finding, SpellcheckCommand } from '../execution/spellcheck.js';
import type { Query } from '../query/tree.js';
import type { Rounds, ShardedCommand } from './rounds.js';

export class ShardedSpellcheck implements ShardedCommand<null> {
  private readonly command: SpellcheckCommand;

  constructor(request: Request) {
    this.command = new SpellcheckCommand(request);
  }

  get query(): Query {
    return this.command.query;
  }

  part(_: null, { isForeign }: ShardScope): Work<Finding[]> {
    return this.command.findings(isForeign);
  }

  *merge(rounds: Rounds<null>): Work<ReplyTree> {
    const replies = yield* rounds.ask<Finding>(() => null);
    return yield* this.command.reply(replies.flatMap(({ items }) => items));
  }
}
