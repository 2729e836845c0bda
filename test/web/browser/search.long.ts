import { expect, it } from 'vitest';
import { describeUi, MARKUP } from './harness.js';

describeUi('the Search tab', (ui) => {
  const shows = (text: string | RegExp) =>
    expect.poll(() => ui.page.locator('main').innerText(), { timeout: 10_000 }).toMatch(text);
  const enter = async (label: string, text: string) => {
    await ui.page.getByLabel(label).fill(text);
    await ui.page.keyboard.press('Enter');
  };
  const vector = (...values: number[]) => Buffer.from(new Float32Array(values).buffer);
  const createShop = () => {
    const embedding = 'embedding VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
    const schema = `name TEXT SORTABLE price NUMERIC color TAG ${embedding}`.split(' ');
    ui.everywhere('FT.CREATE', 'shop', 'PREFIX', 1, 'item:', 'SCHEMA', ...schema);
    for (let i = 0; i < 25; i++)
      ui.call(
        'HSET',
        `item:${i}`,
        'name',
        `Running shoes ${i}`,
        'price',
        i,
        'embedding',
        vector(i, 1),
      );
  };

  it('shows an index with its failures, and pages through the results of a query', async () => {
    await ui.open('#search');
    await shows('There are no search indexes.');
    createShop();
    ui.everywhere(
      'FT.CREATE',
      `z${MARKUP}`,
      'ON',
      'JSON',
      'PREFIX',
      1,
      MARKUP,
      'SCHEMA',
      '$.a',
      'AS',
      MARKUP,
      'TEXT',
    );
    ui.call('JSON.SET', `${MARKUP}1`, '$', JSON.stringify({ v: Array(384).fill(0.25), a: MARKUP }));
    ui.call('HSET', `item:${MARKUP}`, 'price', MARKUP);
    await ui.open('#search');
    await shows(
      /Documents\s+25\s+Indexing\s+complete\s+Failures\s+1\s+Key type\s+HASH\s+Prefixes\s+item:/,
    );
    await shows(`Last failure: item:${MARKUP}`);
    await shows('name\tTEXT\tWEIGHT 1, SORTABLE');

    await ui.page.getByLabel('Sort by').fill('price');
    await enter('Query (dialect 2)', 'shoe');
    await shows(/Results 1–20 of 25.*item:0\s+.*embedding: vector, 8 B/s);
    await ui.page.getByRole('button', { name: 'Next' }).click();
    await shows(/Results 21–25 of 25.*item:24/s);
    await ui.look('search');
    await enter('Query (dialect 2)', '@price:[1');
    await shows(/Syntax error/);
    await ui.page.getByLabel('$vector').fill('7, 1');
    await enter('Query (dialect 2)', '*=>[KNN 1 @embedding $vector]');
    await shows(/Results 1–1 of 1.*item:7/s);

    await ui.page.getByRole('button', { name: `z${MARKUP}` }).click();
    await shows(`$.a AS ${MARKUP}`);
    await enter('Query (dialect 2)', '');
    await shows(`{"v":[… 384 numbers],"a":"${MARKUP}"}`);
    await ui.page.getByRole('link', { name: `${MARKUP}1` }).click();
    await ui.page.getByRole('heading', { name: `${MARKUP}1` }).waitFor();
    await ui.page.goBack();
    await shows('Results 1–1 of 1');
  });

  it('refreshes the progress until the index is built', async () => {
    createShop();
    let isBuilt = false;
    // A real scan that is slow enough to watch would take many seconds.
    await ui.page.route('**/api/search-index?*', async (route) => {
      const info = await (await route.fetch()).json();
      await route.fulfill({ json: isBuilt ? info : { ...info, isIndexing: true, progress: 0.4 } });
    });
    await ui.open('#search');
    await shows(/Indexing\s+40.0 %/);
    isBuilt = true;
    await shows(/Indexing\s+complete/);
  });

  it('lets a restricted user open an index by name, and states the scope of its results', async () => {
    createShop();
    ui.everywhere('FT.CREATE', 'secrets', 'PREFIX', 1, 'secret:', 'SCHEMA', 'text', 'TEXT');
    await ui.loginWith('~item:*', '+@all', '-@admin', '-@write');
    await ui.open('#search');
    await shows('This user may not list the indexes');
    await enter('Index name or alias', 'secrets');
    await shows('NOPERM');
    await enter('Index name or alias', 'shop');
    await enter('Query (dialect 2)', '@price:[0 9]');
    await shows('Results 1–10 of 10');
    if (!ui.isCluster) return;
    await shows('cover the whole cluster');
    ui.everywhere('CONFIG', 'SET', 'cluster-query-scope', 'node');
    await ui.page.reload();
    await shows(/cover only this node.*Results 1–\d of \d,/s);
  });
});
