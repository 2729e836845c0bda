import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { newRingMemory, Ring } from '../../../src/server/io-threads/ring.js';

const BYTES = Buffer.alloc(120);

function ends(sizeBytes: number): [producer: Ring, consumer: Ring] {
  const memory = newRingMemory(sizeBytes);
  return [new Ring(memory), new Ring(memory)];
}

test('published records are read back unchanged and in order, even when the counters overflow', async () => {
  const record = fc.tuple(fc.nat(), fc.nat(15), fc.uint8Array({ maxLength: 120, size: 'max' }));
  const steps = fc.array(fc.oneof(record, fc.constantFrom('publish' as const, 'drain' as const)), {
    size: 'large',
  });
  await fc.assert(
    fc.property(steps, fc.constantFrom(0, 2 ** 31 - 256, -256), (steps, count) => {
      const memory = newRingMemory(512);
      // Start the counters as if `count` bytes had already passed through.
      new Int32Array(memory).fill(count, 0, 32);
      const end = () =>
        Object.assign(new Ring(memory), { head: count, tail: count, published: count } as object);
      const [producer, consumer] = [end(), end()];
      const put: string[] = [];
      const published: string[] = [];
      for (const step of steps) {
        if (step === 'publish') {
          producer.publish();
          published.push(...put.splice(0));
        } else if (step === 'drain') {
          const got: string[] = [];
          consumer.drain((id, kind, buf, from, to) =>
            got.push(`${id} ${kind} ${buf.toString('hex', from, to)}`),
          );
          expect(got).toEqual(published.splice(0));
        } else {
          const [id, kind, bytes] = [step[0], step[1], Buffer.from(step[2])];
          if (producer.put(id, kind, bytes, 0, bytes.length))
            put.push(`${id} ${kind} ${bytes.toString('hex')}`);
          else expect(put.length + published.length).toBeGreaterThan(1);
        }
      }
    }),
    { seed: 1 },
  );
});

test('a consumer is woken once, and does not sleep while a record is pending', () => {
  const [producer, consumer] = ends(512);
  const send = () => producer.put(1, 0, BYTES, 0, 1) && producer.publish();
  expect(consumer.sleep()).toBe(true);
  expect([producer.publish(), send(), send()]).toEqual([false, true, false]);
  expect(consumer.sleep()).toBe(false);
});

test('a producer that found the ring full is notified when it is drained', () => {
  const [producer, consumer] = ends(512);
  while (producer.put(1, 0, BYTES, 0, BYTES.length)) producer.publish();
  expect(producer.isFull).toBe(true);
  expect(consumer.drain(() => {})).toBe(true);
  expect(producer.isFull).toBe(false);
  expect(producer.put(1, 0, BYTES, 0, BYTES.length)).toBe(true);
});
