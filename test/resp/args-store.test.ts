import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Args } from '../../src/resp/args.js';
import { ArgsStore } from '../../src/resp/args-store.js';

it('ArgsStore copies requests of any size, also after clear()', async () => {
  const store = new ArgsStore();
  const lengths = fc.array(fc.nat(50), { minLength: 1, maxLength: 40, size: 'max' });
  await fc.assert(
    fc.property(fc.array(lengths, { maxLength: 40, size: 'max' }), (all) => {
      store.clear();
      const requests = all.map((own, i) => own.map((length, k) => ''.padEnd(length, `${i}:${k}`)));
      const kept = requests.map((words) => {
        const args = Args.from(words);
        const copy = store.keep(args);
        args.buf.fill(0);
        return copy;
      });
      expect(
        kept.map((args) => Array.from({ length: args.count }, (_, i) => args.text(i))),
      ).toEqual(requests);
      expect(store.bytes).toBe(requests.flat().join('').length);
    }),
    { seed: 1, numRuns: 30 },
  );
});
