/** The finder against a linear search, while the listpack changes. */
import { equal } from 'node:assert/strict';
import { expect, it, vi } from 'vitest';
import { Listpack } from '../../src/datastructs/listpack.js';
import { INDEXED_MAX_MEMBERS, ListpackFinder } from '../../src/datastructs/listpack-finder.js';
import { HeapBytes } from '../../src/datastructs/memory/byte-store.js';
import { seeded } from '../support/seeded.js';

/** The last two forms have colliding hashes. */
function member(n: number): [Buffer, number, number] {
  const forms = [`f${n}`, `${n - 9}`, `0${n}`, `${2n ** 62n + BigInt(n)}`, `${n}${'x'.repeat(70)}`];
  const text = n === 0 ? '' : forms[n % forms.length]!;
  return [Buffer.from(`12${text}34`), 2, text.length];
}

function emptyListpack(): Listpack {
  const store = new HeapBytes();
  Listpack.init(store);
  return new Listpack(store);
}

it.each([
  [1, 20],
  [2, 100],
  [3, 100],
  [2, 2 * INDEXED_MAX_MEMBERS],
])('finds the first of equal members, with a stride of %i and %i names', (stride, names) => {
  const random = seeded(names + stride);
  const pack = emptyListpack();
  const finder = new ListpackFinder(pack);
  for (let i = 0; i < names * stride; i++) pack.append(...member(random(names)));
  for (let step = 0; step < 3000; step++) {
    if (random(200) === 0) finder.reset();
    finder.expect(100);
    const wanted = member(random(names));
    const p = finder.find(...wanted, stride);
    equal(p, pack.find(pack.first(), ...wanted, stride - 1));
    const before = pack.byteLength;
    if (p === 0) for (let i = 0; i < stride; i++) pack.append(...wanted);
    else if (random(2) === 0) {
      pack.remove(p, stride);
      finder.removed(p, before - pack.byteLength);
    } else if (stride > 1) {
      pack.replace(pack.next(p), ...member(random(names)));
      finder.shift(p, pack.byteLength - before);
    }
  }
});

it('makes one comparison for each lookup', () => {
  const pack = emptyListpack();
  const names = Array.from({ length: 500 }, (_, i) => Buffer.from(`field:${i}`));
  for (const name of names) pack.append(name, 0, name.length);
  const comparisons = vi.spyOn(pack, 'matches');
  const finder = new ListpackFinder(pack);
  finder.expect(names.length);
  for (const name of names.reverse()) finder.find(name, 0, name.length, 1);
  expect(comparisons).toHaveBeenCalledTimes(names.length);
});
