/**
 * Evaluates a path. Each selector is applied to all values that the previous selector has found.
 */

import type { Work } from '../../../datastructs/work.js';
import { ARRAY } from '../value/item.js';
import { Cursor, type Json, PART_BYTES } from '../value/json.js';
import type { Budget } from '../value/limits.js';
import { JSON_FALSE } from '../value/scalars.js';
import type { Expression, JsonPath, Key, Query, Selector, Values } from './tree.js';
import { addMatch, NO, YES } from './values.js';

/** Each match has its `parent` and `index` set, up to `root`, unless the path is computed. */
export function findMatches(root: Json, path: JsonPath, budget: Budget): Work<Values> {
  return new Evaluation(root, budget).evaluate(path.expression, root);
}

export function follow(from: Json, keys: readonly Key[], budget: Budget): Json | undefined {
  let value: Json | undefined = from;
  for (let i = 0; i < keys.length && value !== undefined; i++)
    value = childAt(value, keys[i]!, budget);
  return value;
}

/** The child that a name or an index in a path selects. */
function childAt(container: Json, key: Key, budget: Budget): Json | undefined {
  const child = container.child(key, budget);
  if (child !== undefined || typeof key !== 'number' || key >= 0) return child;
  if (container.type !== ARRAY || container.size === 0) return undefined;
  budget.hasEarlyIndex = true;
  return budget.clampsIndexes ? container.child(0, budget) : undefined;
}

/**
 * The truth value in a filter. A `false` in the document passes, because the filter tests
 * existence. A computed `false` does not.
 */
function passes(values: Values): boolean {
  return values.length > 0 && values[0] !== JSON_FALSE;
}

class Evaluation {
  constructor(
    private readonly root: Json,
    private readonly budget: Budget,
  ) {}

  *evaluate(expression: Expression, current: Json): Work<Values> {
    if (this.budget.shouldYield(1)) yield;
    if (expression.kind === 'literal') return expression.values;
    if (expression.kind === 'query')
      return this.quickly(expression, current) ?? (yield* this.query(expression, current));
    const operands: Values[] = [];
    for (const operand of expression.operands) {
      const values = this.quickly(operand, current) ?? (yield* this.evaluate(operand, current));
      if (this.budget.shouldYield(0)) yield;
      if (expression.kind === 'call') operands.push(values);
      else if (expression.kind === 'not') return passes(values) ? NO : YES;
      else if (passes(values) === (expression.kind === 'or')) return passes(values) ? YES : NO;
    }
    if (expression.kind !== 'call') return expression.kind === 'and' ? YES : NO;
    const result = expression.operation(operands, this.budget);
    return Array.isArray(result) ? result : yield* result;
  }

  /**
   * The fast path for literals and simple paths, without a generator. @returns undefined for other
   * expressions
   */
  private quickly(expression: Expression, current: Json): Values | undefined {
    this.budget.spend(expression.kind === 'query' && expression.selectors.length > 0 ? 0 : 1);
    if (expression.kind === 'literal') return expression.values;
    if (expression.kind !== 'query' || expression.keys === undefined) return undefined;
    const value = follow(
      expression.from === '$' ? this.root : current,
      expression.keys,
      this.budget,
    );
    return value === undefined ? [] : [value];
  }

  private *query({ from, selectors }: Query, current: Json): Work<Values> {
    let values = [from === '$' ? this.root : current];
    for (let i = 0; i < selectors.length && values.length > 0; i++) {
      const found: Json[] = [];
      // The selector after `..` is applied during the descent, so the containers are never
      // collected.
      const isDeep = selectors[i]!.kind === 'descend';
      const selector = selectors[isDeep ? ++i : i]!;
      for (const value of values) {
        if (this.budget.shouldYield(1)) yield;
        if (!value.isContainer) continue;
        if (isDeep) yield* this.descend(selector, value, found);
        else if (!this.selectsOne(selector, value, found))
          yield* this.select(selector, value, found);
      }
      values = found;
    }
    return values;
  }

  private *descend(selector: Selector, container: Json, found: Json[]): Work {
    yield* this.select(selector, container, found);
    const cursors = [new Cursor(container)];
    while (cursors.length > 0) {
      const child = cursors[cursors.length - 1]!.nextContainer(this.budget);
      if (this.budget.shouldYield(1)) yield;
      if (child === undefined) cursors.pop();
      else if (child.isContainer) {
        if (!this.selectsOne(selector, child, found)) yield* this.select(selector, child, found);
        cursors.push(new Cursor(child));
      }
    }
  }

  /** The fast path for one name or index, without a generator. @returns whether it applied */
  private selectsOne(selector: Selector, container: Json, found: Json[]): boolean {
    if (selector.kind !== 'keys' || selector.keys.length !== 1) return false;
    this.budget.spend(2);
    const child = childAt(container, selector.keys[0]!, this.budget);
    if (child !== undefined) addMatch(found, child, this.budget);
    return true;
  }

  private *select(selector: Selector, container: Json, found: Json[]): Work {
    const { budget } = this;
    budget.spend(2);
    if (selector.kind === 'keys') {
      for (const key of selector.keys) {
        const child = childAt(container, key, budget);
        if (child !== undefined) addMatch(found, child, budget);
        if (budget.shouldYield(0)) yield;
      }
    } else if (selector.kind === 'children') {
      const { filter } = selector;
      const cursor = new Cursor(container);
      for (let child = cursor.next(); child; child = cursor.next()) {
        if (filter === undefined || passes(yield* this.evaluate(filter, child)))
          addMatch(found, child, budget);
        if (budget.shouldYield(1)) yield;
      }
    } else if (selector.kind === 'slice' && container.type === ARRAY) {
      const count = container.count();
      const start = clampIndex(selector.start, count);
      const end = clampIndex(selector.end, count);
      const cursor = new Cursor(container).skip(start);
      budget.spend(skipSteps(count));
      for (let i = start; i < end; i += selector.step) {
        addMatch(found, cursor.next()!, budget);
        cursor.skip(selector.step - 1);
        if (budget.shouldYield(skipSteps(selector.step))) yield;
      }
    }
  }
}

/** Clamps an index to [0, count]. A negative index counts from the end. */
export function clampIndex(index: number, count: number): number {
  return index < 0 ? Math.max(index + count, 0) : Math.min(index, count);
}

/** The cost of skipping this many elements. Whole parts are skipped without being read. */
function skipSteps(count: number): number {
  return 1 + (Math.min(count, PART_BYTES) >> 5);
}
