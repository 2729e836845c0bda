import { expect, it } from 'vitest';
import { describeUi } from './harness.js';

describeUi('first steps in the web UI', (ui) => {
  it('browses keys and their values', async () => {
    const { page } = ui;
    ui.call('HSET', 'user:1', 'name', 'Ada');
    ui.call('SET', 'other', 'x', 'EX', 100);
    await ui.open('#keys');
    await page.getByLabel('Pattern').fill('user:*');
    await page.getByRole('button', { name: 'Find' }).click();
    await page.getByRole('button', { name: 'user:1' }).click();
    await page.getByRole('cell', { name: 'Ada' }).waitFor();
    await page.getByText('listpack').waitFor();
    expect(await page.getByRole('button', { name: 'other' }).count()).toBe(0);
  });

  it('never renders a key or value as HTML', async () => {
    const { page } = ui;
    ui.call('SET', '<img src=x onerror=alert(1)>', '<script>alert(2)</script>');
    await ui.open('#keys');
    await page.getByRole('button', { name: '<img src=x' }).click();
    await page.getByText('<script>alert(2)</script>').waitFor();
  });

  it('says why a key with a very long name does not open', async () => {
    const name = 'k'.repeat(20_000);
    ui.call('SET', name, 'value');
    await ui.openKey(name);
    await ui.page.getByText('too long for the web UI').waitFor();
  });

  it('runs commands and edits keys with http-write', async () => {
    const { page } = ui;
    ui.allowWrites();
    await ui.open('#console');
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
    // The row in the tree follows the key's current type and TTL.
    ui.call('EXPIRE', 'jobs', 86_400 * 3 + 1800);
    await page.getByRole('button', { name: 'Refresh' }).click();
    await page.locator('.leaf', { hasText: 'Stream · 3 d 0 h' }).waitFor();
    page.once('dialog', (dialog) => dialog.accept());
    await page.getByRole('button', { name: 'Delete key' }).click();
    await page.getByText('No key found').waitFor();
    expect(ui.servers.flatMap((server) => server.keys())).toEqual([]);
  });
});
