import { expect, it } from 'vitest';
import { Opened } from '../../support/opened.js';
import { streamsOn } from '../live-visitor.js';
import { describeUi, MARKUP } from './harness.js';

const opened = new Opened();

describeUi('the live views', (ui) => {
  const press = (name: string) => ui.page.getByRole('button', { name, exact: true }).click();
  const state = (text: string) => ui.page.locator('.live-state').getByText(text).waitFor();
  const lastCells = () => ui.page.locator('.event:not(.titles, .gap) > :last-child');
  const shown = () => lastCells().allTextContents();
  const streams = () => ui.servers.reduce((sum, server) => sum + streamsOn(server), 0);

  it('monitors commands, with a filter, a pause and a bounded buffer', async () => {
    const { page } = ui;
    const [a, b, c] = ['a', 'b', 'c'].map((key) => opened.redis(ui.serverOf(key)));
    await Promise.all([a.ping(), b.ping(), c.ping()]);
    await ui.open('#monitor');
    await press('Start');
    await state('Running');
    await a.call('SET', 'a', MARKUP);
    await b.call('HSET', 'b', 'name', 'Zoë', 'bio', 'two\nlines', 'raw', Buffer.from([0, 255]));
    await c.call('SET', 'c', 'long '.repeat(1000));
    await expect
      .poll(async () => (await shown()).sort())
      .toEqual([
        'HSET b name Zoë bio "two\\nlines" raw "\\x00\\xff"',
        `SET a "${MARKUP}"`,
        expect.stringMatching(/^SET c "long long .*… truncated \(4\.89 KiB when quoted\)$/),
      ]);
    const row = page.getByRole('row', { name: MARKUP });
    expect((await row.innerText()).includes(`:${ui.serverOf('a').port}`)).toBe(ui.isCluster);
    if (ui.isCluster) await page.getByRole('cell', { name: `:${ui.servers[0].port}` }).waitFor();
    await ui.look('monitor');

    await page.getByLabel('Filter').fill('zoë');
    await page.getByText('restarted with a new filter').waitFor();
    await state('Running');
    await press('Pause');
    await a.call('ECHO', 'other');
    await a.call('ECHO', 'Zoë');
    await state('4 received');
    expect(await shown()).toEqual([expect.stringContaining('HSET')]);
    await press('Resume');
    await expect.poll(shown).toEqual(['ECHO Zoë', expect.stringContaining('HSET')]);

    await press('Clear');
    expect(await shown()).toEqual([]);
    const count = async (word: string) => {
      const text = await page.locator('.live-state').innerText();
      return Number(new RegExp(`([\\d,]+) ${word}`).exec(text)?.[1].replace(',', '') ?? 0);
    };
    for (let sent = 2000; sent <= 6000; sent += 2000) {
      await Promise.all(Array.from({ length: 2000 }, () => b.echo('Zoë')));
      await expect
        .poll(async () => (await count('received')) + (await count('dropped')))
        .toBe(sent);
    }
    expect(await count('dropped')).toBeGreaterThan(0);
    expect(await lastCells().count()).toBe(1000);
    await page.getByRole('link', { name: 'Clients' }).click();
    await expect.poll(streams).toBe(0);
  });

  it('subscribes and publishes, and stops in a hidden tab', async () => {
    const { page } = ui;
    ui.allowWrites();
    ui.everywhere('CONFIG', 'SET', 'notify-keyspace-events', 'K$');
    await page.clock.install();
    await ui.open('#pubsub');
    await page.getByLabel('Channels', { exact: true }).fill(`"${MARKUP}"`);
    await page.getByLabel('Patterns').fill('news.* __keyspace@0__:*');
    await page.getByLabel('Shard channels').fill('a');
    await press('Subscribe');
    await state('Running');
    ui.call('PUBLISH', MARKUP, MARKUP);
    ui.call('PUBLISH', 'news.raw', Buffer.from([0, 255]));
    for (const key of ['a', 'b', 'c']) ui.call('SET', key, 1);
    await page.getByLabel('To channel').fill('a');
    await page.getByRole('textbox', { name: 'Message' }).fill('two\nlines');
    await page.getByLabel('Sharded').check();
    await press('Publish');
    await page.getByText(/^Published\. Receivers.*: 1\.$/).waitFor();
    await expect
      .poll(async () => (await shown()).sort())
      .toEqual(['00ff', MARKUP, 'set', 'set', 'set', 'two\nlines']);
    await press('Refresh');
    await page.getByRole('row', { name: 'a Shard channel 1' }).waitFor();
    await ui.look('pubsub');
    await press(MARKUP);
    await state('Running');
    await expect.poll(streams).toBe(1);

    await page.evaluate(`Object.defineProperty(document, 'hidden', { value: true });
      document.dispatchEvent(new Event('visibilitychange'))`);
    await page.clock.fastForward(61_000);
    await page.getByText('Stopped because the browser tab was hidden.').waitFor();
    await expect.poll(streams).toBe(0);
  });

  it("applies the user's ACL rules, and ends with the user", async () => {
    const { page } = ui;
    await ui.loginWith('&news', '+@pubsub');
    await ui.open('#monitor');
    await press('Start');
    await page.getByText(/NOPERM.*'monitor'/).waitFor();
    await page.getByRole('link', { name: 'Pub/Sub' }).click();
    await page.getByText('The web UI is read-only.').waitFor();
    await press('Start');
    await page.getByText(/NOPERM.*channel/).waitFor();
    await page.getByLabel('Patterns').fill('');
    await page.getByLabel('Channels', { exact: true }).fill('news');
    await press('Start');
    await state('Running');
    await press('Stop');
    await expect.poll(streams).toBe(0);
    await press('Start');
    await state('Running');
    ui.everywhere('ACL', 'SETUSER', 'limited', 'off');
    await page.getByText('its user is disabled').waitFor();
    await expect.poll(streams).toBe(0);
  });
});
