/**
 * The interface that search uses to read JSON documents: a path in, the JSON text of its matches
 * out.
 */
import { atOnce } from '../../datastructs/work.js';
import type { JsonDocument } from './document.js';
import { findMatches } from './path/evaluate.js';
import type { JsonPath } from './path/tree.js';
import { Budget } from './value/limits.js';
import { Printer } from './value/print.js';

export { compileJsonPath } from './path/compile.js';
export type { JsonPath };

/**
 * The base of the step limit. One step is added for every four bytes, since a path may visit the
 * whole document.
 */
const MAX_STEPS = 50_000;

/** The compact text of each match. @throws JsonError if the path takes too many steps */
export function selectJson({ root }: JsonDocument, path: JsonPath): string[] {
  const budget = new Budget(MAX_STEPS + (root.size >> 2), 'the limit of search');
  const printer = new Printer(budget);
  const texts = atOnce(findMatches(root, path, budget)).map((match) =>
    atOnce(printer.text(match)).toString(),
  );
  printer.release();
  return texts;
}
