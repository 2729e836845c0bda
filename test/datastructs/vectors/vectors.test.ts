import { describe, expect, test } from 'vitest';
import { Hnsw } from '../../../src/datastructs/vectors/hnsw.js';
import type { Space } from '../../../src/datastructs/vectors/layer.js';
import type { Neighbour } from '../../../src/datastructs/vectors/nearest.js';
import { SortedNames } from '../../../src/datastructs/vectors/sorted-names.js';
import { type Metric, VectorIndex } from '../../../src/datastructs/vectors/vector-index.js';
import { atOnce } from '../../../src/datastructs/work.js';
import { seeded } from '../../support/seeded.js';

const idsOf = (search: Generator<void, Neighbour[]>) => atOnce(search).map(({ id }) => id);

const spaceOf = (distance: Space['distance']): Space => ({
  work: 1,
  distance,
  distancesFrom: (a) => (ids, count, out) => {
    for (let i = 0; i < count; i++) out[i] = distance(a, ids[i]);
  },
});

describe('an HNSW graph', () => {
  test('keeps its links bidirectional and unique through any changes', () => {
    const below = seeded(1);
    const graph = new Hnsw(
      spaceOf((a, b) => (a ^ b) % 7),
      4,
    );
    for (let step = 0; step < 2000; step++) {
      const id = below(80);
      graph.remove(id);
      if (step % 1000 < 400) graph.insert(id, 8);
      if (step % 20 > 0) continue;
      for (const [level, layer] of graph.layers.entries()) {
        const nodes = [...Array(80).keys()].filter((node) => graph.levelOf(node) >= level);
        const isSound = (a: number) =>
          layer
            .links(a)
            .every(
              (b, i, links) =>
                a !== b &&
                links.indexOf(b) === i &&
                nodes.includes(b) &&
                layer.links(b).includes(a),
            );
        expect(nodes.filter(isSound)).toHaveLength(layer.size);
      }
    }
  });

  test('reaches all nodes, even if most vectors are equal', () => {
    const graph = new Hnsw(
      spaceOf((a, b) => Math.abs((a % 3) - (b % 3))),
      4,
    );
    for (let id = 0; id < 500; id++) graph.insert(id, 8);
    expect(
      idsOf(graph.search({ distancesTo: (_ids, _count, out) => out.fill(0), ef: 500 })),
    ).toHaveLength(500);
  });
});

describe('a vector index', () => {
  const filled = (metric: Metric) => {
    const below = seeded(2);
    const any = () => new Float32Array(9).map(() => below(1000) / 500 - 1);
    const index = new VectorIndex({ dimensions: 9, metric, graph: { m: 8, efConstruction: 20 } });
    for (let id = 0; id < 1100; id++) index.set(id, any());
    for (let id = 0; id < 1000; id++) index.linkSome();
    return { index, any };
  };

  test.each([
    ['l2', 36],
    ['ip', -26],
    ['cosine', 0],
  ] as const)('measures %s', (metric, distance) => {
    const index = new VectorIndex({ dimensions: 9, metric });
    const query = new Float32Array(9).fill(1);
    index.set(70_000, new Float32Array(9).fill(3));
    index.set(1, new Float32Array(9).fill(NaN));
    expect(index.distanceFrom(query)(70_000)).toBeCloseTo(distance);
    expect(idsOf(index.nearest(query, 5))).toEqual([70_000, 1]);
    expect(idsOf(index.within(query, distance + 0.1))).toEqual([70_000]);
    expect(idsOf(index.within(query, distance - 0.1))).toEqual([]);
  });

  test.each(['l2', 'ip', 'cosine'] as const)(
    'finds the nearest neighbours by %s, including unlinked vectors, after removals',
    (metric) => {
      const { index, any } = filled(metric);
      for (let id = 0; id < 1100; id += 3) index.delete(id);
      let hits = 0;
      for (let round = 0; round < 20; round++) {
        const query = any();
        const accepts = [
          undefined,
          undefined,
          (id: number) => id % 5 > 0,
          (id: number) => id % 50 === 1,
        ][round % 4];
        const distanceTo = index.distanceFrom(query);
        const allowed = [...Array(1100).keys()].filter((id) => accepts?.(id) ?? true);
        const truth = allowed.sort((a, b) => distanceTo(a) - distanceTo(b)).slice(0, 10);
        expect(idsOf(index.nearest(query, 10, { accepts, exact: true }))).toEqual(truth);
        hits += idsOf(index.nearest(query, 10, { accepts, ef: 32 })).filter((id) =>
          truth.includes(id),
        ).length;
      }
      expect(hits).toBeGreaterThanOrEqual(190);
    },
  );

  test('tolerates changes during a search', () => {
    const below = seeded(3);
    const any = () => new Float32Array(700).fill(below(999), 0, 1).fill(below(999), 1, 2);
    const index = new VectorIndex({
      dimensions: 700,
      metric: 'l2',
      graph: { m: 4, efConstruction: 4 },
    });
    for (let id = 0; id < 1200; id++) index.set(id, any());
    while (index.linkSome());
    for (const exact of [false, true]) {
      const query = any();
      const search = index.nearest(query, 20, { exact, ef: 140 });
      expect(search.next().done).toBe(false);
      const [gone, moved] = idsOf(index.nearest(query, 2, { exact: true }));
      index.delete(gone);
      index.set(moved, any());
      index.linkSome();
      const found = atOnce(search);
      expect(new Set(found.map(({ id }) => id)).size).toBeGreaterThanOrEqual(19);
      expect(found.map(({ id }) => id)).not.toContain(gone);
      for (const { id, distance } of found) expect(distance).toBe(index.distanceFrom(query)(id));
    }
  });
});

test('SortedNames matches a sorted array through any changes', () => {
  const below = seeded(4);
  const names = new SortedNames<{ name: string }>();
  const model = new Set<string>();
  for (let step = 1; step <= 6000; step++) {
    const name = String(step > 4000 ? step - 4001 : below(2000));
    if (model.delete(name)) names.remove(names.get(name)!);
    else if (step <= 4000) {
      model.add(name);
      names.add({ name });
    }
    if (step % 500 > 0) continue;
    expect([...names.from(name)].map((item) => item.name)).toEqual(
      [...model].filter((other) => other >= name).sort(),
    );
  }
});
