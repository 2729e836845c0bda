/** `advance(ms, { moveDate: true })` under the real runners, with `createServer` and with `respd/test`. */
import { describe, expect, test } from 'vitest';
import { runIn, runTests, writeTest } from './runner-projects.js';

const suite = (fake: string, unfake: string) => `
const DAY = 86_400_000;
const forms = { handle: async () => server, library: () => createServer() };
for (const [form, start] of Object.entries(forms)) {
  test(form + ': an absolute expiry time after a jump', async () => {
    const target = await start();
    const [realDate, before] = [Date, Date.now()];
    await target.advance(DAY, { moveDate: true });
    ok(new Date().getTime() > before + DAY && new Date() instanceof realDate);
    await target.call('SET', 'token', 'x', 'PXAT', Date.now() + 900_000);
    deepStrictEqual(await target.keys(), ['token']);
    await target.reset();
    ok(Date === realDate && Date.now() < before + DAY);
    await target.close?.();
  }, 60_000);

  test(form + ': a delayed job', async () => {
    const target = await start();
    const connection = { url: target.url };
    const queue = new Queue('mail', { connection });
    const worker = new Worker('mail', async () => 'sent', { connection });
    const result = new Promise((resolve) => worker.on('completed', (_job, value) => resolve(value)));
    await queue.add('reminder', {}, { delay: DAY });
    await target.waitFor({ blocked: 1, timeoutMs: 50_000 });
    await target.advance(DAY, { moveDate: true });
    deepStrictEqual(await result, 'sent');
    await Promise.all([worker.close(), queue.close()]);
    await target.reset();
    await target.close?.();
  }, 60_000);

  test(form + ': a fake Date before and after a jump', async () => {
    const target = await start();
    const before = Date.now();
    await target.advance(DAY, { moveDate: true });
    ${fake};
    await rejects(async () => target.advance(DAY, { moveDate: true }), /fake timers/);
    await target.reset();
    ${unfake};
    ok(Math.max(Date.now(), new Date()) < before + DAY);
    await target.advance(DAY, { moveDate: true });
    ok(Math.min(Date.now(), new Date()) > before + DAY);
    await target.reset();
    await target.close?.();
  }, 60_000);
}`;

describe('moveDate', () => {
  test.each([
    ['vitest', "vi.useFakeTimers({ toFake: ['Date'] })", 'vi.useRealTimers()'],
    [
      'jest',
      "jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] })",
      'jest.useRealTimers()',
    ],
  ] as const)('works under %s', (runner, fake, unfake) => {
    const output = runTests(runner, 'date', `globalSetup: 'respd/${runner}'`, suite(fake, unfake));
    expect(output).toContain('6 passed');
  });

  test('works under node:test', () => {
    const code = suite("mock.timers.enable({ apis: ['Date'] })", 'mock.timers.reset()');
    writeTest('node-date/a.mjs', `import { mock, test } from 'node:test';${code}`);
    expect(runIn('node-date', 'node --import respd/node-test --test a.mjs')).toContain('pass 6');
  });

  test("does not outlast a file's server", () => {
    const code = `test('starts at the real time', async () => {
      ok(Math.abs(Date.now() - (await server.call('TIME'))[0] * 1000) < 600_000);
      await server.advance(86_400_000, { moveDate: true });
    });`;
    writeTest('vitest-date-files/b.test.mjs', code);
    const settings = `globalSetup: 'respd/vitest', setupFiles: ['respd/isolate'], isolate: false, maxWorkers: 1`;
    expect(runTests('vitest', 'date-files', settings, code)).toContain('2 passed');
  });
});
