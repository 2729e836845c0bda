/** HOTKEYS as an administrator uses it. */
import { describe, expect, it } from 'vitest';
import { Opened } from '../../support/opened.js';
import { run } from '../../support/resp-client.js';

const opened = new Opened();

async function connect(): Promise<(...requests: string[]) => Promise<string>> {
  const client = await opened.client(await opened.server());
  return (...requests) => run(client, ...requests);
}

describe('HOTKEYS', () => {
  it('reports the keys with the most traffic, including those in transactions', async () => {
    const ask = await connect();
    expect(await ask('HOTKEYS GET')).toBe('null-bulk');
    expect(await ask('HOTKEYS START METRICS 2 CPU NET COUNT 2')).toContain('OK');
    for (let i = 0; i < 20; i++) await ask(`SET big ${'x'.repeat(500)}`, 'SET small 1');
    await ask('MULTI', `SET tx ${'x'.repeat(3000)}`, 'EXEC');
    expect(await ask('HOTKEYS START METRICS 1 CPU')).toContain('already in progress');
    expect(await ask('HOTKEYS RESET')).toContain('stop tracking first');
    expect(await ask('HOTKEYS STOP')).toContain('OK');
    expect(await ask('HOTKEYS STOP')).toBe('null-bulk');
    await ask('SET big again');
    const report = await ask('HOTKEYS GET');
    expect(report).toMatch(/"tracking-active" :0/);
    const byNet = report.slice(report.indexOf('by-net-bytes'));
    expect(byNet.indexOf('"big"')).toBeGreaterThan(0);
    expect(byNet.indexOf('"tx"')).toBeGreaterThan(byNet.indexOf('"big"'));
    expect(byNet).not.toContain('"small"');
    expect(report).toContain('total-cpu-time-user-ms');
    expect(await ask('HOTKEYS RESET')).toContain('OK');
    expect(await ask('HOTKEYS GET')).toBe('null-bulk');
  });

  it('counts each command of a pipeline', async () => {
    const client = await opened.client(await opened.server());
    await run(client, 'HOTKEYS START METRICS 2 CPU NET');
    // A pipeline's commands share its time. Each has more of `a`, so the order holds however long they take.
    await client.request('GET a\r\n'.repeat(28), 28);
    await client.request('GET b\r\nMGET a b\r\nGET a\r\nGET a\r\n', 4);
    const report = await run(client, 'HOTKEYS STOP', 'HOTKEYS GET');
    // GET has a 16-byte request and a 5-byte reply; MGET has 24 and 14, shared by two keys.
    expect(report).toMatch(/"by-net-bytes" \["a" :649 "b" :40\]/);
    expect(report).toMatch(/"by-cpu-time-us" \["a" :\d+ "b" :\d+\]/);
  });

  it('rejects invalid arguments', async () => {
    const ask = await connect();
    expect(await ask('HOTKEYS START')).toContain('METRICS parameter is required');
    expect(await ask('HOTKEYS START METRICS 3 CPU NET x')).toContain('METRICS count must be > 0');
    expect(await ask('HOTKEYS START METRICS 2 CPU')).toContain('does not match number');
    expect(await ask('HOTKEYS START METRICS 2 CPU CPU')).toContain('CPU defined more than once');
    expect(await ask('HOTKEYS START METRICS 1 GPU')).toContain('no valid metrics');
    expect(await ask('HOTKEYS START METRICS 1 CPU NET')).toContain('syntax error');
    expect(await ask('HOTKEYS START METRICS 1 CPU COUNT 65')).toContain('between 1 and 64');
    expect(await ask('HOTKEYS START METRICS 1 CPU SAMPLE 0')).toContain('must be positive');
    expect(await ask('HOTKEYS START METRICS 1 CPU SLOTS 1 0')).toContain('non-cluster mode');
    // Unknown metrics are ignored, for forward compatibility.
    expect(await ask('HOTKEYS START METRICS 2 GPU CPU')).toContain('OK');
  });
});
