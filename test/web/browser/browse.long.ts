import { expect, it } from 'vitest';
import { Opened } from '../../support/opened.js';
import { describeUi, MARKUP } from './harness.js';

const opened = new Opened();
const BINARY_PREFIX = Buffer.from([0xff, 0x2a, 0x3a]);

describeUi('browsing keys', (ui) => {
  const fill = (prefix: string, count: number, value = 'v') => {
    for (let i = 0; i < count; i++) ui.call('SET', `${prefix}${i}`, value);
  };
  const populate = () => {
    fill('sess:', 3000);
    fill('cache:page:', 40, 'x'.repeat(20_000));
    fill('cache:query:', 200, 'x'.repeat(500));
    for (let i = 0; i < 30; i++) ui.call('HSET', `user:${i}`, 'name', MARKUP);
    fill(`${MARKUP}:`, 5);
    ui.call('SET', 'user', MARKUP, 'EX', 3600);
    ui.call('ZADD', 'top-users', 1, 'a');
    ui.call('BF.ADD', 'seen', 'a');
  };
  const find = async (input: string) => {
    await ui.page.getByLabel('Name or pattern').fill(input);
    await ui.page.keyboard.press('Enter');
  };
  const button = (name: string) => ui.page.getByRole('button', { name, exact: true });
  const link = (name: string) => ui.page.getByRole('link', { name, exact: true });
  const text = (content: string | RegExp) => ui.page.getByText(content).first().waitFor();
  const branch = (prefix: string) => ui.page.locator(`summary:has(code:text-is("${prefix}"))`);
  const keyTotal = () => ui.everywhere('DBSIZE').reduce((sum: number, n) => sum + Number(n), 0);

  if (!ui.isCluster)
    it('switches to another database that holds keys', async () => {
      ui.call('SET', 'elsewhere', 1);
      ui.call('MOVE', 'elsewhere', 12);
      await ui.open('#keys');
      await button('db12 (1)').click();
      await button('elsewhere').waitFor();
    });

  it('counts all keys, loads a branch, and finds by substring, name, pattern and type', async () => {
    const { page } = ui;
    populate();
    ui.call('SET', 'odd[1]', '{"id":12345678901234567890,"tags":[]}');
    await ui.open('#keys');
    await text('3,279 keys found.');
    await button('db0 (3,279)').waitFor();
    expect(await page.locator('main summary').allInnerTexts()).toEqual([
      `${MARKUP}: 5`,
      'cache: 240',
      'sess: 3,000',
      'user: 30',
    ]);
    await branch('cache:').click();
    await expect.poll(() => branch('cache:query:').innerText()).toBe('cache:query: 200');
    await branch('sess:').click();
    await text('Not listed: 2,500 keys.');
    await ui.look('keys-tree');
    await button('Show more').click();
    await expect.poll(() => page.locator('.leaf', { hasText: 'sess:' }).count()).toBe(3000);
    await branch('sess:').click();
    await expect.poll(() => page.locator('.leaf', { hasText: 'sess:' }).count()).toBe(0);

    await find('user');
    await text('32 keys found.');
    expect(await page.locator('.leaf button').allInnerTexts()).toEqual(['user', 'top-users']);
    await button('user').click();
    await page.locator('.value').getByText(MARKUP).first().waitFor();
    await ui.look('keys-search');

    await find('*:2999');
    await text('1 key found.');
    await button('sess:2999').waitFor();
    await find('odd[1]');
    await text('No other key found.');
    await button('odd[1]').click();
    await page.reload();
    expect(await page.locator('pre').innerText()).toBe(
      '{\n  "id": 12345678901234567890,\n  "tags": []\n}',
    );
    expect(await page.getByRole('button', { name: 'Delete' }).count()).toBe(0);

    await page.getByRole('search').getByLabel('Type').selectOption('Bloom filter');
    await find('');
    await text('1 key found.');
    expect(await page.locator('.leaf').innerText()).toMatch(/^seen\s+Bloom filter$/);
  });

  it('marks counts as partial, stops and resumes, and stays bounded with distinct prefixes', async () => {
    const { page } = ui;
    for (let i = 0; i < 18_000; i++) ui.call('SET', `${i}:x`, 'v');
    let release = () => {};
    const gate = new Promise<void>((resolve) => {
      release = resolve;
    });
    await page.route(/api\/tree.*cursor=(?!0$)/, (route) => gate.then(() => route.continue()));
    await ui.open('#keys');
    await text(/^Scanning: [1-9][\d,]* keys so far/);
    await page.locator('.leaf').first().waitFor();
    await button('Stop').click();
    release();
    await text(/^Stopped: [\d,]+ keys so far/);
    await ui.look('keys-stopped');
    await button('Resume').click();
    await text('18,000 keys found.');
    await text('Not listed: 17,500 keys.');
    expect(await page.locator('.tree li').count()).toBe(500);
  });

  it('shows memory by prefix and the top lists, with links into the browser', async () => {
    const { page } = ui;
    populate();
    for (let i = 0; i < 4; i++)
      ui.serverOf('b').call('SET', Buffer.concat([BINARY_PREFIX, Buffer.from(`{b}${i}`)]), 'v');
    await ui.open('#memory');
    await text('in 3,282 keys.');
    const rows = page.locator('tbody tr');
    expect(await rows.nth(0).innerText()).toMatch(/^cache:\*.*KiB.*\s240\s/s);
    expect(await rows.nth(1).innerText()).toMatch(/^sess:\*.*\s3,000\s/s);
    await text(`${MARKUP}:`);
    await ui.look('memory');
    await page.getByLabel('Sort by').selectOption('Key count');
    expect(await rows.nth(0).innerText()).toMatch(/^sess:/);
    await link('cache:*').click();
    await text('in 240 keys.');
    await link('cache:page:*').click();
    await text('in 40 keys.');
    expect(await rows.last().innerText()).toMatch(/^Other keys.*\s30\s/s);
    await ui.look('memory-level');
    await link('All keys').click();
    await rows.filter({ hasText: 'ff2a3a' }).getByRole('link', { name: 'Browse' }).click();
    await text('4 keys found.');
    await page.getByRole('button', { name: 'ff2a3a7b627d33' }).waitFor();

    ui.call('SET', MARKUP, 'x'.repeat(100_000), 'EX', 9000);
    await ui.open('#top');
    await button('Scan').click();
    await text('3,283 keys compared.');
    const biggest = page.locator('section', { hasText: 'Biggest keys' });
    const node = ui.isCluster ? `\n127.0.0.1:${ui.serverOf(MARKUP).port}` : '';
    const cells = await biggest.getByRole('row').nth(1).getByRole('cell').allInnerTexts();
    expect(cells.slice(0, 3)).toEqual([MARKUP + node, 'String', expect.stringMatching(/^2 h/)]);
    for (const list of await page.locator('.top section').all())
      expect(new Set(await list.getByRole('link').allInnerTexts()).size).toBe(20);
    await ui.look('top');
    await page.setViewportSize({ width: 390, height: 800 });
    const size = await biggest.getByRole('cell').last().boundingBox();
    expect(size.x + size.width).toBeLessThan(380);
    await biggest.getByRole('link').first().click();
    await page.locator('.value').getByRole('heading', { name: MARKUP }).waitFor();
    expect(page.url()).toContain('db=0');
  });

  it('does not call a key with frequency 0 hot', async () => {
    ui.everywhere('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lfu');
    ui.call('SET', 'cold', 'v');
    const payload = await opened.redis(ui.serverOf('cold')).dumpBuffer('cold');
    ui.call('RESTORE', 'cold', 0, payload, 'REPLACE', 'FREQ', 0);
    await ui.open('#top');
    await button('Scan').click();
    await text('No key is hot');
    ui.call('SET', 'warm', 'v');
    await button('Scan').click();
    await text('2 keys compared.');
    const hottest = ui.page.locator('section', { hasText: 'Hottest keys' });
    expect(await hottest.getByRole('link').allInnerTexts()).toEqual(['warm']);
  });

  it('splits at a chosen delimiter, and lists named keys before numbered ones', async () => {
    const { page } = ui;
    fill('jobs→', 3000);
    fill('jobs→7→', 4);
    for (const name of ['wait', 'meta']) ui.call('SET', `jobs→${name}`, 'v');
    await ui.open('#keys');
    await page.getByLabel('Delimiter').fill('→');
    await page.keyboard.press('Enter');
    await text('Not listed: 2,500 keys.');
    const first = async () => (await page.locator('.tree code').allInnerTexts()).slice(0, 4);
    await expect.poll(first).toEqual(['jobs→', 'jobs→meta', 'jobs→wait', 'jobs→7→']);
    await ui.look('keys-delimiter');
    await link('Memory').click();
    await link('jobs→*').click();
    await link('jobs→7→*').click();
    await page.getByRole('heading', { name: 'All keys › jobs→ › 7→' }).waitFor();
  });

  it('deletes by pattern, and no more keys than were confirmed', async () => {
    const dialog = ui.page.getByRole('dialog', { name: 'Delete by pattern' });
    populate();
    ui.allowWrites();
    await ui.open('#keys?match=img');
    await button('Delete matches…').click();
    await button('Delete 5 keys').waitFor();
    await dialog.getByText('*img*').waitFor();
    await dialog.getByText(`${MARKUP}:4`).waitFor();
    await ui.look('delete-confirm');
    await button('Cancel').click();
    expect(keyTotal()).toBe(3278);

    await find('sess:*');
    await button('Delete matches…').click();
    await button('Delete 3,000 keys').waitFor();
    fill('sess:new', 7);
    await button('Delete 3,000 keys').click();
    await text('More keys match now than were confirmed.');
    await text('Deleted 3,000 keys.');
    await button('Close').click();
    await text(/^7 keys found/);
    expect(keyTotal()).toBe(285);
  });

  it('shows a restricted user only the keys that they may read', async () => {
    const { page } = ui;
    populate();
    ui.allowWrites();
    await ui.loginWith('~user:1*', '%R~user*', '%W~sess:*', '+@all');
    await ui.open('#keys');
    await text('31 keys found.');
    if (ui.isCluster) await text("filtered by this node's ACL patterns");
    await link('Memory').click();
    await text('in 31 keys.');
    await ui.open('#top');
    await button('Scan').click();
    await text('31 keys compared.');
    expect(await page.locator('main').innerText()).not.toMatch(/sess|cache/);

    await ui.open('#keys');
    await button('Delete matches…').click();
    await button('Delete 31 keys').click();
    await text('Deleted 11 keys. ACL rules refused 20 keys');
    await ui.look('delete-refused');
    expect(keyTotal()).toBe(3267);

    await ui.loginWith('~*', '+@all', '-scan');
    await ui.open('#keys');
    await text('This user may not list keys');
    await find('user:2');
    await button('user:2').click();
    await page.locator('.value').getByText(MARKUP).first().waitFor();
    await ui.look('keys-no-scan');
  });
});
