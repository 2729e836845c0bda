/** Arguments that several list commands share. */
import { ListEnd } from '../../keyspace/list/list.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';

/** The end that argument `i` names. @throws ReplyError "syntax error" */
export function parseEnd(args: Args, i: number): ListEnd {
  if (args.is(i, 'LEFT')) return ListEnd.Head;
  if (args.is(i, 'RIGHT')) return ListEnd.Tail;
  throw SYNTAX_ERROR;
}

/** LPOP or RPOP: the command that a pop at this end is propagated as. */
export function popName(end: ListEnd): string {
  return end === ListEnd.Head ? 'LPOP' : 'RPOP';
}
