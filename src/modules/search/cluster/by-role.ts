/** Adapts the shared `byRole` to FT.* commands, whose replies are trees (../commands/answers.ts). */
import {
  byRole as connect,
  type Gather,
  type Split as Halves,
} from '../../../commands/declare/by-role.js';
import type { Handler } from '../../../commands/declare/declare.js';
import type { Call } from '../../../server/api/call.js';
import { cannotBlock } from '../commands/access.js';
import { type Answer, replyWith } from '../commands/answers.js';

export type Split<Question> = Halves<Question, Answer>;

/** @param alone the handler for a node that has all the keys */
export function byRole<Question>(alone: Handler, split: Split<Question>): Handler {
  const coordinate = (call: Call, gather: Gather<Question>) =>
    replyWith(call, split.coordinate(call, gather));
  return connect(alone, { part: split.part, coordinate }, cannotBlock);
}
