/** Pauses: what each kind suspends, and how overlapping pauses combine. */
import { beforeEach, describe, expect, test } from 'vitest';
import type { Keyspace } from '../../../src/keyspace/keyspace.js';
import type { BlockReason, ClientApi } from '../../../src/server/api/client.js';
import { CommandBit } from '../../../src/server/api/command-table.js';
import type { Pause } from '../../../src/server/api/pauses.js';
import { Pauses } from '../../../src/server/blocking/pauses.js';
import { ManualClock } from '../../../src/server/clock/clock.js';
import { Gate } from '../../../src/server/execution/gate.js';

let clock: ManualClock;
let gate: Gate;
let keyspace: Keyspace;
let pauses: Pauses;
beforeEach(() => {
  clock = new ManualClock(0);
  gate = new Gate();
  keyspace = { expiryHeld: false } as Keyspace;
  pauses = new Pauses({ clock, gate, keyspace });
});

const READ = CommandBit.Readonly;
const { Write } = CommandBit;

/** Lists what is currently paused. */
function held(): string {
  const asked = ['expiry', 'eviction', 'writes', 'replicas'] as const;
  const words: string[] = asked.filter((what) => pauses.isPaused(what));
  if (pauses.holds(READ)) words.push('reads');
  expect(pauses.holds(Write)).toBe(words.includes('writes'));
  expect(gate.bits !== 0).toBe(words.includes('writes'));
  expect(keyspace.expiryHeld).toBe(words.includes('expiry'));
  return words.join(' ');
}

/** A pause that ends `ms` from now. */
function lasting(waits: Pause['waits'], ms: number): Pause {
  return { waits, untilMs: clock.monotonicNow() + ms };
}

test.each([
  ['expiry', 'expiry'],
  ['eviction', 'expiry eviction'],
  ['writes', 'expiry eviction writes replicas'],
  ['all', 'expiry eviction writes replicas reads'],
] as const)('a pause of %s suspends: %s', (waits, all) => {
  pauses.set('failover', { waits });
  expect(held()).toBe(all);
  pauses.end('failover');
  expect(held()).toBe('');
});

test('the strongest pause applies, and each pause ends independently', () => {
  pauses.set('replica', { waits: 'expiry' });
  pauses.set('client', lasting('all', 100));
  pauses.set('migration', { waits: 'writes' });
  expect(held()).toContain('reads');
  clock.advance(100);
  expect(held()).toBe('expiry eviction writes replicas');
  pauses.end('migration');
  expect(held()).toBe('expiry');
});

test('two pauses with one purpose merge into the later end time and the stronger kind', () => {
  pauses.set('client', lasting('all', 100));
  pauses.set('client', lasting('writes', 200));
  clock.advance(199);
  expect(held()).toContain('reads');
  clock.advance(1);
  expect(held()).toBe('');
  pauses.set('client', lasting('writes', 0));
  expect(held()).toBe('');
});

describe('a client postponed by a pause', () => {
  /** A stub client that records why it is blocked. */
  function makeClient(): ClientApi & { blockedBy: BlockReason | undefined } {
    const client = {
      blockedBy: undefined as BlockReason | undefined,
      block(reason: BlockReason) {
        client.blockedBy = reason;
      },
      unblock() {
        const reason = client.blockedBy;
        client.blockedBy = undefined;
        reason?.onUnblock?.(false);
      },
    };
    return client as unknown as ReturnType<typeof makeClient>;
  }

  test('stays blocked after lift() and is unblocked by release()', () => {
    const client = makeClient();
    pauses.set('client', { waits: 'all' });
    pauses.hold(client);
    pauses.lift('client');
    expect(client.blockedBy).toBeDefined();
    pauses.release();
    expect(client.blockedBy).toBeUndefined();
  });

  test('is forgotten when it disconnects', () => {
    const client = makeClient();
    pauses.hold(client);
    const reason = client.blockedBy!;
    reason.onClose!();
    pauses.release();
    expect(client.blockedBy).toBe(reason);
  });

  test('is still answered after a half-close during a slot migration pause, but not during CLIENT PAUSE', () => {
    const client = makeClient();
    pauses.set('client', { waits: 'all' });
    pauses.hold(client);
    expect(client.blockedBy!.isAnsweredFirst).toBe(false);
    pauses.set('migration', { waits: 'writes' });
    expect(client.blockedBy!.isAnsweredFirst).toBe(true);
  });
});
