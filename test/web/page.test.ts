import { Redis } from 'ioredis';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { createServer, type RespdServer } from '../../src/index.js';
import { describeWithProgram, findProgram, freePort } from '../support/programs.js';

const CHROMIUM = 'chromium';

describeWithProgram(CHROMIUM, 'the web UI in a browser', () => {
  let browser: Browser;
  let server: RespdServer;
  let redis: Redis;
  let page: Page;
  let errors: string[];

  beforeAll(async () => {
    const executablePath = findProgram(CHROMIUM);
    browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
  });

  afterAll(() => browser?.close());

  beforeEach(async () => {
    server = await createServer({
      'http-port': await freePort(),
      'slowlog-log-slower-than': 0,
    });
    redis = new Redis(server.port);
    page = await browser.newPage({ colorScheme: 'dark' });
    errors = [];
    page.on('pageerror', (error) => errors.push(String(error)));
    page.on('console', (message) => {
      if (message.type() === 'error' && !message.text().includes('401'))
        errors.push(message.text());
    });
  });

  afterEach(async () => {
    await page.close();
    redis.disconnect();
    await server.close();
    expect(errors).toEqual([]);
  });

  const open = (view = '') => page.goto(`http://127.0.0.1:${server.httpPort}/${view}`);

  it('browses keys and their values', async () => {
    await redis.hset('user:1', 'name', 'Ada');
    await redis.set('other', 'x', 'EX', 100);
    await open('#keys');
    await page.getByLabel('Pattern').fill('user:*');
    await page.getByRole('button', { name: 'Find' }).click();
    await page.getByRole('button', { name: 'user:1' }).click();
    await page.getByRole('cell', { name: 'Ada' }).waitFor();
    await page.getByText('listpack').waitFor();
    expect(await page.getByRole('button', { name: 'other' }).count()).toBe(0);
  });

  it('never renders a key or value as HTML', async () => {
    await redis.set('<img src=x onerror=alert(1)>', '<script>alert(2)</script>');
    await open('#keys');
    await page.getByRole('button', { name: '<img src=x' }).click();
    await page.getByText('<script>alert(2)</script>').waitFor();
  });

  it('runs commands and edits keys with http-write', async () => {
    await redis.config('SET', 'http-write', 'yes');
    await open('#console');
    for (const line of [
      'XGROUP CREATE jobs workers 0 MKSTREAM',
      'XGROUP CREATECONSUMER jobs workers Zoë',
    ]) {
      await page.getByLabel('Command').fill(line);
      await page.keyboard.press('Enter');
      await page
        .locator('.replies div', { hasText: line })
        .getByText(/^OK|integer/)
        .waitFor();
    }
    await page.getByRole('link', { name: 'Keys' }).click();
    await page.getByRole('button', { name: 'jobs' }).click();
    await page.getByRole('cell', { name: 'Zoë' }).waitFor();
    await page.getByLabel('Field').fill('to');
    await page.getByRole('button', { name: 'Add' }).click();
    await page.getByRole('term').getByText('to', { exact: true }).waitFor();
    page.once('dialog', (dialog) => dialog.accept());
    await page.getByRole('button', { name: 'Delete key' }).click();
    await page.getByText('No key found').waitFor();
    expect(server.keys()).toEqual([]);
  });
});
