/** The system clock jumps back or forward by an hour: periods, timeouts and ages are unaffected. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type RigClient, WaitingRig } from '../support/waiting-rig.js';

const HOUR_MS = 3_600_000;

let rig: WaitingRig;
let one: RigClient;

beforeEach(() => {
  rig = new WaitingRig({ timeout: 100, 'maxmemory-policy': 'allkeys-lfu', 'lfu-log-factor': 0 });
  rig.server.begin();
  one = rig.connect();
});

afterEach(() => rig.close());

describe.each([
  ['back', -HOUR_MS],
  ['forward', HOUR_MS],
])('when the system clock is set %s', (_way, ms) => {
  const setDate = () => {
    rig.clock.ms += ms;
  };

  it('a blocked client times out after the requested time', async () => {
    expect(await rig.ask(one, 'BLPOP a 10')).toBe('');
    setDate();
    await rig.advance(9_999);
    expect(one.taken()).toBe('');
    await rig.advance(1);
    expect(one.taken()).toBe('*-1');
  });

  it('CLIENT PAUSE lasts for the requested time', async () => {
    await rig.ask(one, 'CLIENT PAUSE 10000');
    setDate();
    expect(await rig.ask(one, 'PING')).toBe('');
    await rig.advance(9_999);
    expect(one.taken()).toBe('');
    await rig.advance(1);
    expect(one.taken()).toBe('+PONG');
  });

  it('the cron keeps running, and keys expire by the new time', async () => {
    await rig.ask(one, `SET a 1 PXAT ${rig.clock.ms + ms + 1000}`, 'SET b 1');
    setDate();
    await rig.advance(1_200);
    expect(rig.info('stats', 'expired_keys')).toBe('1');
  });

  it('client ages and the uptime stay correct', async () => {
    await rig.ask(one, 'PING');
    await rig.advance(5_000);
    setDate();
    await rig.advance(5_000);
    expect(rig.info('server', 'uptime_in_seconds')).toBe('10');
    expect(await rig.ask(rig.connect(), 'CLIENT LIST ID 1')).toContain(' age=10 idle=10 ');
  });

  it('idle clients are closed after the configured timeout', async () => {
    await rig.ask(one, 'PING');
    setDate();
    await rig.advance(99_000);
    expect(one.isEnded).toBe(false);
    await rig.advance(3_000);
    expect(one.isEnded).toBe(true);
  });

  it('LFU counters do not decay', async () => {
    await rig.ask(one, 'SET a 1', 'GET a', 'GET a', 'GET a');
    setDate();
    await rig.advance(1_000);
    expect(await rig.ask(one, 'OBJECT FREQ a')).toBe(':8');
  });
});
