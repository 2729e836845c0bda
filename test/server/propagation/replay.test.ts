/**
 * Replaying the propagated commands reproduces the dataset: random write commands run on one
 * server, and another server loads its AOF.
 *
 * Each run has a seed, shown on failure; REPLAY_SEED repeats that run.
 */
import { describe, expect, it } from 'vitest';
import type { Keyspace } from '../../../src/keyspace/keyspace.js';
import { Kind } from '../../../src/keyspace/kinds.js';
import type { Stream } from '../../../src/keyspace/stream/stream.js';
import { silentLog } from '../../../src/server/log/silent-log.js';
import { keyspaceFacts } from '../../support/keyspace-facts.js';
import { Opened } from '../../support/opened.js';
import { RandomWrites } from '../../support/random-writes.js';
import { WaitingRig } from '../../support/waiting-rig.js';

const opened = new Opened();
const SEEDS = process.env.REPLAY_SEED ? [Number(process.env.REPLAY_SEED)] : [1, 2, 5, 10];
const BATCHES = 40;
const BATCH = 25;
const LONGEST_STEP_MS = 4000;
const LONGEST_STRING = 2 ** 20;

describe('The AOF of random write commands', () => {
  it.each(SEEDS)('reproduces the dataset on another server: seed %i', async (seed) => {
    const dir = opened.folder();
    const settings = { dir, appendonly: true, save: [], 'proto-max-bulk-len': LONGEST_STRING };
    const first = opened.keep(new WaitingRig(settings));
    await first.server.load();
    first.server.begin();
    const writes = new RandomWrites({ seed });
    const client = first.connect();
    for (let i = 0; i < BATCHES; i++) {
      const requests = Array.from({ length: BATCH }, () => writes.next()).flat();
      await client.askBytes(requests);
      await first.advance(writes.random.below(LONGEST_STEP_MS));
    }
    const { keyspace } = first.server;
    expect(keyspace.databases.some(({ size }) => size > 0)).toBe(true);
    await opened.closeLast();

    const warnings: string[] = [];
    const log = { ...silentLog, warning: (line: string) => void warnings.push(line) };
    const second = opened.keep(new WaitingRig(settings, { log }));
    second.clock.advance(first.clock.ms - second.clock.ms);
    await second.server.load();
    expect(warnings).toEqual([]);
    expect(factsOf(second.server.keyspace)).toEqual(factsOf(keyspace));
  });
});

/** All but the seen-time of consumers: a poll that delivers nothing is seldom propagated. */
function factsOf(keyspace: Keyspace): string[] {
  for (const db of keyspace.databases) {
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (!db.dict.isUsed(e) || db.kind(e) !== Kind.Stream) continue;
      for (const group of (db.objectOf(e) as Stream).groups ?? [])
        for (const consumer of group.consumers) consumer.seenTime = 0;
    }
  }
  return keyspaceFacts(keyspace);
}
