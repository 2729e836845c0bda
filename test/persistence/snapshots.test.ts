import { Writable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { coreCommands } from '../../src/commands/index.js';
import { nodeDisk } from '../../src/formats/disk.js';
import { rdbFormat } from '../../src/persistence/rdb/settings.js';
import { Snapshots } from '../../src/persistence/snapshots.js';
import { ManualClock } from '../../src/server/clock/clock.js';
import { HandlerRig, RIG_START_MS } from '../support/handler-rig.js';

const KEYS = 64;
const VALUE = Buffer.alloc(100_000, 'x');

describe('The keyspace walk of a snapshot', () => {
  it('runs one time slice per event-loop iteration, however fast the worker reads', async () => {
    const rig = new HandlerRig(coreCommands);
    for (let i = 0; i < KEYS; i++) rig.run(['SET', `key:${i}`, VALUE]);
    const { keyspace } = rig;
    const { config } = rig.call.server;
    // The clock stands still, so a slice ends only when the pipe is full.
    const clock = Object.assign(new ManualClock(RIG_START_MS), { micros: () => 0 });
    const slices: (() => void)[] = [];
    let ready = () => {};
    // Accepts each frame at once, like a pipe whose reader keeps up.
    const input = new Writable({ write: (_chunk, _encoding, done) => done() });
    const snapshots = new Snapshots({
      clock,
      config,
      disk: nodeDisk,
      keyspace,
      launcher: {
        launch({ onReady }) {
          ready = onReady;
          return { pid: 1, input, kill() {} };
        },
        prepare() {},
        stop() {},
      },
      onWalking() {},
      defer: (slice) => void slices.push(slice),
      commandCount: () => 0,
      onSlice() {},
      onWorker() {},
    });
    const lists = {
      functions: () => [],
      moduleData: () => [],
      dialectFields: () => [],
    };
    const parts = {
      clock,
      config,
      ...lists,
      position: () => undefined,
      groupRecord: () => undefined,
      usedBytes: () => 0,
    };
    const format = rdbFormat(parts, false);
    const names = { directory: '', temporary: ['temp-', '.rdb'] as const, name: 'dump.rdb' };
    const request = { kind: 'rdb' as const, format, compresses: false, syncs: false, ...names };
    snapshots.start({ ...request, onEnd() {} }, () => {});
    ready();
    const walked: number[] = [];
    for (let slice = slices.shift(); slice !== undefined; slice = slices.shift()) {
      slice();
      await nextTurn();
      walked.push(snapshots.processed);
      expect(slices.length).toBeLessThanOrEqual(1);
    }
    expect(walked.length).toBeGreaterThan(3);
    expect(walked[0]).toBeLessThan(KEYS / 2);
    expect(walked.at(-1)).toBe(KEYS);
  });
});
