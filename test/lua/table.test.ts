// @slow
import { equal } from 'node:assert/strict';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { NO_SHAPE } from '../../src/lua/shape.js';
import { Table } from '../../src/lua/table.js';

type Value = string | number | boolean | object | undefined;

const OBJECT = { object: true };
const key = fc.oneof(
  fc.integer({ min: -2, max: 40 }),
  fc.integer({ min: 1, max: 12 }),
  fc.constantFrom<Value>('a', 'b', 'c', 'name', true, false, 0.5, 1e10, OBJECT),
  fc.nat({ max: 100 }).map((n) => `k${n}`),
);
const steps = fc.array(fc.tuple(key, fc.option(fc.nat(), { nil: undefined })), { maxLength: 120 });

function pairsOf(table: Table<Value>): [Value, Value][] {
  const pairs: [Value, Value][] = [];
  for (let at = table.seek(0); at >= 0; at = table.seek(at + 1)) {
    pairs.push([table.keyAt(at), table.valueAt(at)]);
  }
  return pairs;
}

describe('A Lua table', () => {
  it('holds what a Map holds, whatever is set and removed', async () => {
    await fc.assert(
      fc.property(steps, fc.nat({ max: 20 }), fc.nat({ max: 20 }), (list, array, hash) => {
        const table = new Table<Value>();
        table.presize(array, hash);
        const model = new Map<Value, Value>();
        for (const [k, v] of list) {
          table.set(k, v);
          if (v === undefined) model.delete(k);
          else model.set(k, v);
          equal(table.get(k), v);
        }
        for (const [k, v] of model) equal(table.get(k), v);
        expect(new Map(pairsOf(table))).toEqual(model);
        expect(pairsOf(table)).toHaveLength(model.size);
      }),
    );
  });

  it('has a length that is a border', async () => {
    await fc.assert(
      fc.property(steps, (list) => {
        const table = new Table<Value>();
        for (const [k, v] of list) table.set(k, v);
        const n = table.length;
        if (n > 0) expect(table.getIndex(n)).not.toBe(undefined);
        expect(table.getIndex(n + 1)).toBe(undefined);
      }),
    );
  });

  it('knows the position of each key', async () => {
    await fc.assert(
      fc.property(steps, (list) => {
        const table = new Table<Value>();
        for (const [k, v] of list) table.set(k, v);
        for (let at = table.seek(0); at >= 0; at = table.seek(at + 1)) {
          equal(table.positionOf(table.keyAt(at)), at);
        }
        expect(table.positionOf('never')).toBe(-1);
      }),
    );
  });

  it('orders its string keys the same with a shape as with a dict, whichever values are nil', async () => {
    const name = fc.nat({ max: 40 }).map((n) => `k${n}`);
    const value = fc.option(fc.nat(), { nil: undefined, freq: 3 });
    const changes = fc.array(fc.tuple(name, value), { maxLength: 120, size: 'max' });
    await fc.assert(
      fc.property(changes, fc.integer({ min: 1, max: 20 }), (list, room) => {
        const tables = [new Table<Value>(), new Table<Value>()];
        for (const table of tables) table.presize(0, room);
        (tables[1] as unknown as { makeDict(): void }).makeDict();
        for (const [k, v] of list) {
          for (const table of tables) table.set(k, v);
          expect(pairsOf(tables[0])).toEqual(pairsOf(tables[1]));
        }
      }),
      { seed: 1 },
    );
  });

  it('keeps its shape with a few nil values, and drops it when keys churn', () => {
    const table = new Table<Value>();
    const replace = (i: number) => {
      table.set(`name${i}`, undefined);
      table.set(`name${i + 1}`, i);
    };
    for (let i = 0; i < 3; i++) replace(i);
    expect(table.shape).not.toBe(NO_SHAPE);
    for (let i = 3; i < 100; i++) replace(i);
    expect(table.shape).toBe(NO_SHAPE);
    expect(pairsOf(table)).toEqual([['name100', 99]]);
  });

  it('keeps its keys through removals and later insertions', () => {
    const table = new Table<Value>();
    for (const k of ['x', 'y', 'z']) table.set(k, 1);
    table.set('y', undefined);
    table.set('w', 2);
    table.set('v', 3);
    expect(pairsOf(table).map(([k]) => k)).toEqual(expect.arrayContaining(['x', 'z', 'w', 'v']));
    expect(table.get('y')).toBe(undefined);
  });
});

describe('A table that grows large', () => {
  /** Applies the same steps to two tables, and forces one to finish rehashing after each step. */
  function both(act: (table: Table<unknown>, i: number) => void, steps: number): void {
    const late = new Table<unknown>();
    const settled = new Table<unknown>();
    for (let i = 0; i < steps; i++) {
      act(late, i);
      act(settled, i);
      settled.seek(0);
    }
    expect(keysOf(late)).toEqual(keysOf(settled));
  }

  function keysOf(table: Table<unknown>): unknown[] {
    const keys: unknown[] = [];
    for (let at = table.seek(0); at >= 0; at = table.seek(at + 1)) keys.push(table.keyAt(at));
    return keys;
  }

  it('has the same key order with incremental rehashing as without', () => {
    both((table, i) => table.set(`key ${i}`, i), 70_000);
    both((table, i) => table.set(i * 1.5, i), 70_000);
    both((table, i) => table.set(i % 3 === 0 ? 1e9 + i : `${i}`, i), 36_000);
  });

  it('keeps that order if keys are removed or set to nil meanwhile', () => {
    const act = (table: Table<unknown>, i: number) => {
      table.set(`k${i}`, i);
      if (i > 16_400 && i % 7 === 0) table.set(`k${i - 9}`, undefined);
      if (i > 16_400 && i % 11 === 0) table.set(`n${i}`, undefined);
    };
    for (const steps of [16_500, 16_900, 34_000]) both(act, steps);
  });

  it('finds every key at any time', () => {
    const table = new Table<unknown>();
    for (let i = 0; i < 40_000; i++) {
      table.set(`k${i}`, i);
      table.set(0.5 + i, i);
      const earlier = (i * 7919) % (i + 1);
      equal(table.get(`k${earlier}`), earlier);
      equal(table.get(0.5 + earlier), earlier);
      equal(table.get(`k${i + 1}`), undefined);
    }
    expect(table.positionOf('k5')).toBeGreaterThanOrEqual(0);
  });
});
