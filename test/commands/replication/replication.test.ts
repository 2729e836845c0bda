import { describe, expect, it } from 'vitest';
import { serverRig } from '../../support/server-rig.js';

const { ask, log, text } = serverRig({ 'enable-module-command': 'yes' });

const NO_CLUSTER = '-ERR This instance has cluster support disabled';

describe('A standalone server', () => {
  it.each([
    ['ROLE', '["master" :0 []]'],
    ['REPLICAOF no one', '+OK'],
    ['SLAVEOF NO ONE', '+OK'],
    ['REPLICAOF 127.0.0.1 x', '-ERR Invalid master port'],
    ['FAILOVER ABORT', '-ERR No failover in progress.'],
    ['CLUSTER INFO', NO_CLUSTER],
    ['CLUSTER HELP', NO_CLUSTER],
    ['CLUSTER NOSUCH', "-ERR unknown subcommand 'NOSUCH'. Try CLUSTER HELP."],
    ['CLUSTER MEET', "-ERR wrong number of arguments for 'cluster|meet' command"],
    ['READONLY', NO_CLUSTER],
    ['READWRITE', NO_CLUSTER],
    ['ASKING', NO_CLUSTER],
  ])('answers %s with %s', async (command, answer) => {
    expect(await ask(command)).toBe(answer);
  });
});

describe('WAIT', () => {
  it('for 0 replicas replies at once, and for more when it times out', async () => {
    expect(await ask('WAIT 0 0')).toBe(':0');
    const beganMs = performance.now();
    expect(await ask('WAIT 1 50')).toBe(':0');
    expect(performance.now() - beganMs).toBeGreaterThan(40);
  });

  it('does not wait in a transaction or a script', async () => {
    await ask('MULTI');
    await ask('WAIT 1 0');
    expect(await ask('EXEC')).toBe('[:0]');
    expect(await text('EVAL', "return redis.call('WAIT', 1, 0)", '0')).toBe(':0');
  });
});

describe('WAITAOF', () => {
  it('replies 0 and 0 without an AOF or replicas', async () => {
    expect(await ask('WAITAOF 0 0 0')).toBe('[:0 :0]');
  });
});

describe('MODULE LOAD', () => {
  it("fails with Redis's error, and logs the reason", async () => {
    expect(await ask('MODULE LOAD /x.so')).toBe(
      '-ERR Error loading the extension. Please check the server logs.',
    );
    expect(log.join('\n')).toMatch(
      /Module \/x\.so failed to load: respd cannot load native Redis modules/,
    );
  });
});
