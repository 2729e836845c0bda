import { describe, expect, it } from 'vitest';
import { ReplyWriter } from '../../../src/resp/reply-writer.js';
import type { Client } from '../../../src/server/clients/client.js';
import { Due } from '../../../src/server/clients/client.js';
import { MessageBuffer } from '../../../src/server/clients/message-buffer.js';
import { Turn } from '../../../src/server/clients/turn.js';
import { ManualClock } from '../../../src/server/clock/clock.js';
import { Stats } from '../../../src/server/stats.js';

/** Duration of each flush, in microseconds. */
const SENDING_USEC = 100;

function rig() {
  const clock = new ManualClock();
  let usec = 0;
  clock.micros = () => usec;
  const turn = new Turn(new ReplyWriter(), new Stats(), clock, new MessageBuffer());
  const order: string[] = [];
  const client = (name: string) => {
    const stub = {
      due: Due.Nothing,
      flush() {
        stub.due = Due.Nothing;
        usec += SENDING_USEC;
        order.push(name);
        return 1;
      },
    };
    return stub as unknown as Client;
  };
  return { turn, order, client };
}

describe('the flush at the end of an event-loop iteration', () => {
  it('sends replies before Pub/Sub messages', () => {
    const { turn, order, client } = rig();
    turn.addListener(client('listener'));
    turn.add(client('publisher'));
    turn.end();
    expect(order).toEqual(['publisher', 'listener']);
  });

  it('spends only a few milliseconds on a large fan-out before it serves other clients', () => {
    const { turn, order, client } = rig();
    for (let i = 0; i < 1000; i++) turn.addListener(client(`listener ${i}`));
    turn.end();
    expect(order.length).toBeGreaterThanOrEqual(50);
    expect(order.length).toBeLessThan(200);
    turn.add(client('another'));
    turn.end();
    expect(order.indexOf('another')).toBeLessThan(200);
    for (let i = 0; i < 20; i++) turn.end();
    expect(order).toHaveLength(1001);
    const listeners = order.filter((name) => name !== 'another');
    expect(listeners).toEqual(Array.from({ length: 1000 }, (_, i) => `listener ${i}`));
  });

  it('sends all pending messages when the server stops', () => {
    const { turn, order, client } = rig();
    for (let i = 0; i < 1000; i++) turn.addListener(client(`listener ${i}`));
    turn.finish();
    expect(order).toHaveLength(1000);
  });
});

describe('Event-loop iterations with a single read', () => {
  it('mostly end without a deferred callback, until several reads arrive together', () => {
    const clock = new ManualClock(0);
    const deferred: (() => void)[] = [];
    clock.defer = (callback) => deferred.push(callback);
    const turn = new Turn(new ReplyWriter(), new Stats(), clock, new MessageBuffer());
    const run = (turns: number, reads: number) => {
      const seen = { callbacks: 0, ends: 0 };
      turn.beforeSleep = () => seen.ends++;
      for (let read = 1; read <= turns * reads; read++) {
        turn.reads++;
        const isAlone = turn.beginAlone();
        turn.schedule();
        if (isAlone) turn.endReads();
        if (read % reads !== 0) continue;
        seen.callbacks += deferred.length;
        deferred.pop()?.();
      }
      return seen;
    };
    expect(run(64, 1)).toEqual({ callbacks: 64, ends: 64 });
    expect(run(170, 1)).toEqual({ callbacks: 10, ends: 170 });
    run(1, 50);
    expect(run(10, 50)).toEqual({ callbacks: 10, ends: 10 });
  });
});
