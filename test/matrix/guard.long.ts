/** Every command under the mutation guard: the matrix's cases, and generated requests with wrong arguments too. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { commandsOf } from '../../src/app/mode.js';
import { resizeString } from '../../src/keyspace/string-forms.js';
import { formsOf } from '../differential/forms.js';
import { MutationGuard } from '../support/mutation-guard.js';
import { Opened } from '../support/opened.js';
import { RandomWrites } from '../support/random-writes.js';
import { START_MS } from './fixtures.js';
import { CASES, runStep, Samples, succeed, Workload } from './workload.js';

const opened = new Opened();
let samples: Samples;

beforeAll(async () => {
  samples = await Samples.make();
});
afterAll(() => samples.close());

/** Cases that need cluster mode. Slot 3300 holds a key. */
const SLOT_CASES = [
  'CLUSTER FLUSHSLOT 3300',
  'CLUSTER DELSLOTS 3300; TRIMSLOTS RANGES 1 3300 3300',
];

const start = opened.starter({
  clock: 'manual',
  startMs: START_MS,
  'proto-max-bulk-len': '1mb',
  databases: 5,
  debugArena: false,
});

test('every write command has a case that changes something, and announces each change', async () => {
  const propagated = new Set<string>();
  const violations: string[] = [];
  for (const line of Object.values(CASES).flat()) {
    const { server, client } = await start({
      'json-auto-create-deep-paths': CASES.deepPaths.includes(line),
    });
    const workload = new Workload({ seed: 1, cases: [line], samples, randomSteps: 0 });
    await workload.prepare(client);
    const guard = new MutationGuard(server.core);
    for (const step of workload.steps) await runStep(client, step);
    server.advance(200);
    await client.send('PING');
    if (guard.propagated.size === 0) violations.push(`${line}: changes nothing`);
    for (const name of guard.propagated) propagated.add(name);
    violations.push(...guard.violations);
    await opened.closeLast();
    await opened.closeLast();
  }
  for (const line of SLOT_CASES) {
    const { server, client } = await start({ 'cluster-enabled': true });
    await succeed(client, 'CLUSTER ADDSLOTSRANGE 0 16383');
    server.advance(5000);
    await succeed(client, 'SET {b} v');
    const guard = new MutationGuard(server.core);
    for (const request of line.split('; ')) await succeed(client, request);
    for (const name of guard.propagated) propagated.add(name);
    violations.push(...guard.violations);
  }
  expect(violations).toEqual([]);
  const writes = formsOf(commandsOf({})).filter(({ spec }) => spec.flags.includes('write'));
  expect(writes.map(({ name }) => name).filter((name) => !propagated.has(name))).toEqual([]);
});

test.each([1, 2])('generated reads and writes announce each change: seed %i', async (seed) => {
  const { server, client } = await start();
  const guard = new MutationGuard(server.core);
  const writes = new RandomWrites({ seed, keysPerGroup: 2, withAllReads: true });
  for (let i = 0; i < 3000; i++) {
    await client.pipeline(writes.next());
    if (i % 50 === 0) server.advance(100);
    // Long strings pile up, and each check serializes them.
    if (i % 500 === 499) await client.send('FLUSHALL');
  }
  expect(guard.violations).toEqual([]);
});

describe('the guard itself', () => {
  test.each([
    ['and the snapshot was not told', 'read', true],
    ['and WATCH was not told', 'write', false],
    ['and was not propagated', 'write', false],
  ])('reports a handler that changed a value, %s', async (fault, lookup, announces) => {
    const { server, client } = await start();
    await client.send('SET', 'k', 'v');
    const guard = new MutationGuard(server.core);
    server.core.commands.byName('append').run = (call) => {
      resizeString(call.db, call[lookup](1), 5);
      if (announces) call.changed(1, 0, 'append');
      call.reply.ok();
    };
    await client.send('APPEND', 'k', 'x');
    expect(guard.violations).toContain(`APPEND k x: 'k' changed, ${fault}`);
  });
});
