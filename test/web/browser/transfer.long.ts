import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { describeUi, MARKUP } from './harness.js';

describeUi('export and import', (ui) => {
  const button = (name: string) => ui.page.getByRole('button', { name, exact: true });
  const text = (content: string) => ui.page.getByRole('dialog').getByText(content).waitFor();
  const importFile = async (buffer: Buffer) => {
    const file = { name: 'keys.redis', mimeType: 'text/plain', buffer };
    await ui.page.getByLabel('Exported file').setInputFiles(file);
    await button('Import').click();
  };

  it('saves the matching keys, and imports them again', async () => {
    const { page } = ui;
    const large = createHash('shake128', { outputLength: 2_500_000 }).digest('hex');
    for (let i = 0; i < 300; i++) ui.call('SET', `k:${i}`, i === 0 ? large : i);
    for (const key of [`k:${MARKUP}`, 'other']) ui.call('SET', key, 'old');
    await ui.open('#keys?match=k:*');
    await button('Export matches…').click();
    expect(await button('Import…').count()).toBe(0);
    const [download] = await Promise.all([page.waitForEvent('download'), button('Export').click()]);
    await text('Exported 301 keys');
    await ui.look('export');
    const file = readFileSync(await download.path());

    ui.everywhere('FLUSHALL');
    ui.call('SET', `k:${MARKUP}`, 'new');
    ui.allowWrites();
    await ui.loginWith('~k:[^9]*', '+@all');
    await ui.open('#keys');
    await button('Import…').click();
    await importFile(file.subarray(1, 500_000));
    await text('not an export');
    await importFile(file.subarray(0, 5000));
    await text('truncated');
    await text('Nothing was imported.');
    await importFile(file);
    await text('Imported 289 of 301 keys. Skipped: 1. Failed: 11.');
    await text(MARKUP);
    await ui.look('import');
    expect(ui.call('GET', 'k:0') === large).toBe(true);
    await page.getByLabel('Replace existing keys').check();
    await button('Import').click();
    await text('Imported 290 of 301 keys. Skipped: 0.');
    expect(ui.call('GET', `k:${MARKUP}`)).toBe('old');
    await button('Close').click();
    await page.getByText('290 keys found.').first().waitFor();
  });

  it('includes an exact match, and says that compaction rules are missing', async () => {
    const exportMatches = async (match: string) => {
      await ui.open(`#keys?match=${match}`);
      await button('Export matches…').click();
      const download = ui.page.waitForEvent('download');
      await button('Export').click();
      return readFileSync(await (await download).path(), 'utf8').match(/(?<=^RESTORE ")[^"]+/gm);
    };
    for (const key of ['cart[1]', 'cart1', 'cart2', 'all*']) ui.call('SET', key, 'v');
    expect((await exportMatches('cart[1]'))?.sort()).toEqual(['cart1', 'cart[1]']);
    expect(await exportMatches('cart[2]')).toEqual(['cart2']);
    expect(await exportMatches('all*')).toEqual(['all*']);

    for (const key of ['{t}raw', '{t}hourly', '{t}other']) ui.call('TS.CREATE', key);
    ui.call('TS.CREATERULE', '{t}raw', '{t}hourly', 'AGGREGATION', 'avg', 3_600_000);
    await exportMatches('{t}*');
    await text('lacks the compaction rules of 2 time series');
    await exportMatches('{t}other');
    await text('Exported 1 key');
    expect(await ui.page.getByText('compaction').count()).toBe(0);
  });

  it('saves no file after an error or a lost connection', async () => {
    const { page } = ui;
    let downloads = 0;
    page.on('download', () => downloads++);
    for (let i = 0; i < 300; i++) ui.call('SET', `k:${i}`, i);
    ui.call('SET', MARKUP, 'v');
    await ui.loginWith('~*', '+@all', '-dump', '(~k:* +dump)');
    await ui.open('#keys');
    await button('Export matches…').click();
    await button('Export').click();
    await text(`Cannot export the key "${MARKUP}"`);
    await ui.look('export-failed');
    const body = 'data: {"exported":1,"text":"RESTORE"}\n\n';
    await page.route('**/api/export', (route) => route.fulfill({ body }));
    await button('Export').click();
    await text('connection to the server was lost');
    await text('No file was saved.');
    expect(downloads).toBe(0);
  });
});
