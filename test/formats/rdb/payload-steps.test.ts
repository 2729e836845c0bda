/** The memory of a value that RESTORE builds between other commands. */
import { describe, expect, it } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { PayloadWriter } from '../../../src/formats/rdb/payload.js';
import { PayloadSteps } from '../../../src/formats/rdb/payload-steps.js';
import { HandlerRig } from '../../support/handler-rig.js';
import { recount } from '../../support/recount.js';

const WORDS = Array.from({ length: 2000 }, (_, i) => `${1e9 + i}.5`);

describe.each([
  ['SADD', [WORDS]],
  ['HSET', [WORDS]],
  ['ZADD', [WORDS]],
  ['RPUSH', [WORDS]],
  ['ARINSERT', [WORDS]],
  ['XADD', WORDS.map((word) => ['*', 'field', word])],
])('a payload from %s that is half parsed', (command, calls) => {
  function setup() {
    const rig = new HandlerRig(coreCommands);
    const { keyspace } = rig;
    const db = keyspace.databases[0];
    for (const args of calls) rig.run([command, 'k', ...args]);
    const dump = (from) => Buffer.from(new PayloadWriter().write(from, 1, false));
    const payload = dump(db);
    rig.run('DEL k');
    const steps = new PayloadSteps(db, new Map(), { isDeep: true, checksSum: true });
    while (db.arena.heldBytes < 4000) expect(steps.step(payload)).toBe(false);
    const expectRestored = (target) => {
      while (!steps.step(payload));
      steps.take(target).addTo(target, Buffer.from('k'), 0, 1, 0);
      steps.drop();
      expect(dump(target).equals(payload)).toBe(true);
      expect(recount(keyspace).faults).toEqual([]);
    };
    return { db, expectRestored, keyspace, payload, steps };
  }

  it('counts as used only when it is taken', () => {
    const { db, expectRestored } = setup();
    expect(db.arena.usedBytes).toBe(0);
    expectRestored(db);
  });

  it('survives a flush', () => {
    const { db, expectRestored } = setup();
    db.clear();
    while (db.trim());
    expectRestored(db);
  });

  it('can go to another database, as after SWAPDB', () => {
    const { expectRestored, keyspace } = setup();
    expectRestored(keyspace.databases[1]);
  });

  it.each(['at once', 'when complete', 'after a flush'])('is freed if dropped %s', (when) => {
    const { db, keyspace, payload, steps } = setup();
    if (when === 'when complete') while (!steps.step(payload));
    if (when === 'after a flush') db.clear();
    steps.drop();
    expect([recount(keyspace).faults, db.arena.heldBytes, db.arena.blocks]).toEqual([[], 0, 0]);
  });
});
