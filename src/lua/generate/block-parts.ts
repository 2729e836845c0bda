/**
 * Divides a long block into parts, each of which becomes a JavaScript function of its own.
 *
 * V8 compiles a function in one piece, and a stack trace takes time in proportion to the size of
 * the functions in it. Parts are compiled as the script reaches them, so it can pause in between,
 * and an error costs no more than in a short script.
 */
import type { Statement } from '../syntax/tree.js';

/** Blocks with more statements are divided. V8 would rarely optimize a function of that size. */
const WHOLE_MAX = 256;
const PART_MAX = 128;

/** The statements of a block in order. An array is a part. */
export function inParts(body: readonly Statement[]): readonly (Statement | Statement[])[] {
  if (body.length <= WHOLE_MAX) return body;
  const items: (Statement | Statement[])[] = [];
  for (const statement of body) {
    const last = items.at(-1);
    const declares = statement.kind === 'local' || statement.kind === 'localfunction';
    if (declares || mayBreak(statement)) items.push(statement);
    else if (Array.isArray(last) && last.length < PART_MAX) last.push(statement);
    else items.push([statement]);
  }
  return items;
}

/** Whether a statement may leave the loop around it. */
function mayBreak(statement: Statement): boolean {
  if (statement.kind === 'do') return statement.body.some(mayBreak);
  if (statement.kind !== 'if') return statement.kind === 'break';
  const { clauses, otherwise = [] } = statement;
  return clauses.some(({ body }) => body.some(mayBreak)) || otherwise.some(mayBreak);
}
