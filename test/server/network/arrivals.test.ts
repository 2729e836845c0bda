import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Arrivals } from '../../../src/server/network/arrivals.js';

test('connections are opened in order: the first few at once, the rest of a burst by the first idle event-loop iteration', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(400), { maxLength: 4 }), (storms) => {
      const opened: number[] = [];
      const deferred: (() => void)[] = [];
      const arrivals = new Arrivals<number>(
        (n) => opened.push(n),
        (go) => deferred.push(go),
      );
      for (const length of storms) {
        const come = Array.from({ length }, (_, i) => i);
        const waiting = come.map((n) => {
          arrivals.add(n);
          deferred.shift()!();
          return n + 1 - opened.length;
        });
        expect(Math.max(0, ...waiting)).toBe(Math.min(127, Math.max(0, length - 16)));
        deferred.shift()?.();
        expect([opened.splice(0), deferred]).toEqual([come, []]);
      }
    }),
    { seed: 1, numRuns: 30 },
  );
});
