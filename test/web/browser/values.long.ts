import { readFile } from 'node:fs/promises';
import { deflateSync, gzipSync } from 'node:zlib';
import { Packr, pack } from 'msgpackr';
import { expect, it } from 'vitest';
import { describeUi, MARKUP } from './harness.js';

const KEY = `key:${MARKUP}`;

describeUi('the value panel', (ui) => {
  const panel = () => ui.page.locator('.value');
  const press = (name: string | RegExp, within = panel()) =>
    within.getByRole('button', { name, exact: true }).click();
  const see = (text: string | RegExp) => panel().getByText(text).first().waitFor();
  const row = (hasText: string) => panel().locator('tbody tr', { hasText }).first();
  const firstRow = () => panel().locator('tbody tr').first().innerText();
  const expanded = () => panel().locator('.expanded');
  const poll = <T>(read: () => T) => expect.poll(read, { timeout: 10_000 });
  /** Replaces the key, and shows it. */
  const show = async (command: string, ...args: (string | number | Buffer)[]) => {
    ui.call('DEL', KEY);
    ui.call(command, KEY, ...args);
    const heading = await panel().locator('h2').elementHandle();
    await press('Refresh');
    await heading!.waitForElementState('hidden');
  };
  const start = async () => {
    ui.page.on('dialog', (dialog) => dialog.accept());
    ui.call('SET', KEY, MARKUP);
    await ui.openKey(KEY);
    await panel().locator('pre', { hasText: MARKUP }).waitFor();
  };
  const save = async (label: string, text: string) => {
    await panel().locator('.editor').getByLabel(label).fill(text);
    await press('Save');
  };

  it('shows strings, HyperLogLogs, gzip values and long fields to a read-only user', async () => {
    await ui.loginWith('~key:*', '+@read', '+@connection');
    await start();
    expect(await panel().getByText('Slot').count()).toBe(ui.isCluster ? 1 : 0);
    expect(await panel().getByRole('button').allInnerTexts()).toEqual(['Refresh', 'Download']);
    await show('PFADD', 'a', 'b', 'c');
    await poll(() => panel().locator('dt:has-text("HyperLogLog") + dd').innerText()).toBe('3');
    const compressed = gzipSync(JSON.stringify({ html: MARKUP, items: [1, 2] }));
    await show('SET', compressed);
    await see('Decompressed from gzip');
    await see(`"html": "${MARKUP}"`);
    await ui.look('value-gzip');
    await panel().getByLabel('Decompress').click();
    const dump = await panel().locator('.dump').innerText();
    expect(dump.replace(/^\w+|\|.*|\s/gm, '')).toBe(compressed.toString('hex'));
    const long = `${'word '.repeat(60_000)}THE END`;
    await show('SET', long);
    await press('Next');
    await see('THE END');
    const [download] = await Promise.all([ui.page.waitForEvent('download'), press('Download')]);
    expect((await readFile(await download.path(), 'utf8')) === long).toBe(true);
    await show('HSET', 'bio', `${'word '.repeat(200)}${MARKUP}`, 'page', compressed, MARKUP, 1);
    await press(/^Open \(/);
    await expanded().getByText(MARKUP).waitFor();
    await press(/^Open gzip/);
    await see('Decompressed from gzip');
    await ui.look('value-open');
    await show('JSON.SET', '$', `{"html":"${MARKUP}"}`);
    await see('Members (1)');
    await row(MARKUP).waitFor();
    ui.call('SET', 'hidden', 1);
    await ui.openKey('hidden');
    await see('NOPERM');
  });

  it('decodes msgpack, dumps other bytes, and shows dates and whole field names', async () => {
    await start();
    const content = () => panel().locator('.content').innerText();
    // From Python: {1: 2**64 - 1, 'min': -2**63, 'raw': b'\xff', 'x': ExtType(5, b'a'), 'at': Timestamp(1)}
    const python =
      '8501cfffffffffffffffffa36d696ed38000000000000000a3726177c401ffa178d40561a26174d6ff00000001';
    await show('SET', Buffer.from(python, 'hex'));
    expect((await content()).replace(/\s+/g, ' ')).toBe(
      '{ 1: 18446744073709551615, "min": -9223372036854775808, "raw": 0xff, "x": ext(5, 0x61), "at": 1970-01-01T00:00:01.000Z }',
    );
    await panel().getByLabel('Decode msgpack').click();
    await see('00000000  85 01 cf ff ff ff ff ff ff ff ff a3 6d 69 6e d3  |............min.|');
    await ui.look('value-hex');
    const job = {
      data: JSON.stringify({ text: 'word '.repeat(60), sent: 1_700_000_000 }),
      stacktrace: 'Error: timeout '.repeat(30),
      processedOn: 1_700_000_000_123,
      opts: pack({ html: MARKUP }),
      records: new Packr().pack([1, 2, 3, 4, 5].map((n) => ({ n }))),
      ambiguous: Buffer.from('93010203', 'hex'),
      trailing: Buffer.from('81a1610100', 'hex'),
      invalid: Buffer.from('81a161c1', 'hex'),
    };
    const lua = "redis.call('HSET', KEYS[1], 'lua', cmsgpack.pack({delay = 1.5}))";
    await show('HSET', ...Object.entries(job).flat());
    ui.serverOf(KEY).call('EVAL', lua, 1, KEY);
    await press('Refresh');
    for (const text of ['"delay": 1.5', `"html": "${MARKUP}"`, '"n": 5']) await see(text);
    expect(await panel().locator('.hex').allInnerTexts()).toEqual([
      '93010203',
      '81a1610100',
      '81a161c1',
    ]);
    const date = (field: string) => row(field).locator('[data-date]').getAttribute('data-date');
    expect(await date('processedOn')).toBe('2023-11-14 22:13:20.123 UTC');
    expect(await date('sent')).toBe('2023-11-14 22:13:20 UTC');
    await ui.look('value-job');
    await ui.page.setViewportSize({ width: 1440, height: 900 });
    const height = async (name: string) =>
      (await panel().getByText(name, { exact: true }).boundingBox())!.height;
    expect(await height('processedOn')).toBe(await height('lua'));
    await press(/^Open/, row('ambiguous'));
    await expanded().getByLabel('Decode msgpack').click();
    await see('[ 1, 2, 3 ]');
  });

  it('decodes pickle, also inside zlib, and dates a score with an exponent', async () => {
    await start();
    await show('ZADD', '1.7985907692257135e+9', 'job');
    expect(await row('job').locator('[data-date]').getAttribute('data-date')).toBe(
      '2026-12-30 00:32:49.225 UTC',
    );
    const loaded = "performance.getEntriesByType('resource').map(({ name }) => name).join()";
    expect(await ui.page.evaluate(loaded)).not.toContain('pickleparser');
    const length = String.fromCharCode(MARKUP.length);
    const pickle = Buffer.from(`\x80\x04cshop\nUser\n\x8c${length}${MARKUP}\x85R.`, 'latin1');
    await show('HSET', 'data', deflateSync(pickle), 'meta', pickle);
    await row('meta').getByText(`shop.User("${MARKUP}")`).waitFor();
    await press(/^Open zlib/);
    await expanded().getByText(`shop.User("${MARKUP}")`).waitFor();
    await ui.look('value-pickle');
    await expanded().getByLabel('Decode pickle').click();
    await see('00000000  80 04');
    await show('SET', pickle.subarray(0, -1));
    await see('starts like a pickle, but is not decoded');
  });

  it('searches a hash, and refreshes it without losing the search, the position or an edit', async () => {
    ui.allowWrites();
    await ui.loginWith('~key:*', '+@all');
    await ui.page.clock.install();
    await start();
    const search = async (text: string) => {
      await panel().getByLabel('Search in this key').fill(text);
      await press('Search');
    };
    const refreshesTo = (text: string) =>
      expect
        .poll(() => ui.page.clock.fastForward(1000).then(() => panel().innerText()), {
          timeout: 30_000,
        })
        .toContain(text);
    await show('HSET', ...Array.from({ length: 5000 }, (_, i) => [`f${i}.`, `v${i}`]).flat());
    await search('v');
    await see(/^Incomplete: \d+ matches/);
    await search('99.');
    await see('50 matches for "99." in the whole key');
    const table = panel().locator('.elements');
    await table.evaluate((box) => box.scrollTo(0, 300));
    await panel().getByLabel('Auto-refresh').check();
    ui.call('HSET', KEY, '99.', MARKUP);
    await refreshesTo('51 matches');
    expect(await table.evaluate((box) => box.scrollTop)).toBe(300);
    await press('Edit', row('f4999.'));
    await expanded().getByLabel('Value').fill('mine');
    ui.call('HDEL', KEY, '99.');
    await refreshesTo('Paused');
    await ui.look('value-search');
    await press('Save');
    await row('mine').waitFor();
    ui.call('HSET', KEY, 'f99.', 'restored');
    const age =
      "redis.call('RESTORE', KEYS[1], 0, redis.call('DUMP', KEYS[1]), 'REPLACE', 'IDLETIME', 5000)";
    ui.serverOf(KEY).call('EVAL', age, 1, KEY);
    await refreshesTo('restored');
    expect(ui.serverOf(KEY).call('OBJECT', 'IDLETIME', KEY)).toBeGreaterThan(4000);
    ui.call('DEL', KEY);
    await refreshesTo('There is no such key');
    ui.everywhere('ACL', 'SETUSER', 'limited', '-client|no-touch');
    await refreshesTo('NOPERM');
    expect(await panel().getByLabel('Auto-refresh').isChecked()).toBe(false);
  });

  it('orders and pages leaderboards and streams, and shows GEO coordinates', async () => {
    ui.allowWrites();
    await start();
    const scores = Array.from({ length: 150 }, (_, i) => [i * 10, `player:${i}`]).flat();
    await show('ZADD', ...scores, 9000, MARKUP);
    await poll(firstRow).toMatch(/^1\s+<img.*\s+9000/);
    await ui.look('value-leaderboard');
    await press('Next');
    await poll(firstRow).toMatch(/^101\s+player:50\s/);
    await press('Edit', row('player:50'));
    await save('Score', '501');
    await poll(firstRow).toMatch(/^101\s+player:50\s+501/);
    await press('Previous');
    await poll(firstRow).toContain('9000');
    await panel().getByLabel('Order').selectOption('asc');
    await poll(firstRow).toContain('player:0');
    await show('GEOADD', 13.361389, 38.115556, MARKUP, 15.087269, 37.502669, 'Catania');
    await poll(firstRow).toMatch(/Catania\s+15\.08726\d\s+37\.50266\d/);
    await ui.look('value-geo');
    await panel().getByLabel('GEO coordinates').uncheck();
    await see('Rank');
    ui.call('DEL', KEY);
    for (let i = 0; i < 120; i++) ui.call('XADD', KEY, 1.7e12 + i, 'order', i, MARKUP, MARKUP);
    ui.serverOf(KEY).call('XGROUP', 'CREATE', KEY, MARKUP, 0);
    await press('Refresh');
    await poll(firstRow).toMatch(/2023-11-14 22:13:20.119 UTC\s+order\s+119/);
    await see(`Consumer group ${MARKUP}`);
    await ui.look('value-stream');
    await press('Next');
    await poll(firstRow).toContain('1700000000019-0');
    await press('Delete', row('1700000000019-0'));
    await poll(firstRow).toContain('1700000000018-0');
    await panel().getByLabel('Order').selectOption('asc');
    await poll(firstRow).toContain('1700000000000-0');
  });

  it('edits strings, fields, elements and members in place', async () => {
    ui.allowWrites();
    await start();
    await press('Edit');
    await panel().locator('.editor').waitFor();
    ui.call('SET', KEY, 'a\r\n', 'EX', 1000);
    await save('Value', 'mine');
    await see('Another client has changed');
    await press('Refresh');
    await see('3 B');
    await press('Edit');
    expect(await panel().getByLabel('Value').inputValue()).toBe('610d0a');
    await save('Value', '62 0d 0a');
    await poll(() => ui.call('GET', KEY)).toBe('b\r\n');
    expect(ui.call('TTL', KEY)).toBeGreaterThan(0);
    const bio = 'word '.repeat(200);
    await show('HSET', 'name', MARKUP, 'bio', bio, 'token', 'f00d');
    await press('TTL', row('bio'));
    await panel().getByLabel('Field TTL').fill('7300');
    await press('Set TTL');
    await row('bio').getByText('2 h 1 min').waitFor();
    await press('Edit', row('bio'));
    expect(await expanded().getByLabel('Value').inputValue()).toBe(bio);
    await ui.look('value-hash');
    await save('Value', 'short');
    await row('short').getByText('2 h 1 min').waitFor();
    await panel().getByLabel('Field').fill('name');
    await press('Add');
    await see('already exists');
    await show('RPUSH', MARKUP, 'second');
    await press('Edit', row('second'));
    await save('Value', 'edited');
    await row('edited').waitFor();
    await ui.look('value-list');
    await press('Delete', row(MARKUP));
    await poll(() => ui.call('LRANGE', KEY, 0, -1)).toEqual(['edited']);
    await show('SADD', MARKUP);
    await press('Edit', row(MARKUP));
    await save('Member', 'only');
    await press('Delete', row('only'));
    await see('Choose a key');
    expect(ui.call('EXISTS', KEY)).toBe(0);
  });

  it('browses and edits JSON by path', async () => {
    ui.allowWrites();
    await start();
    const id = '"id":12345678901234567890';
    await show('JSON.SET', '$', `{${id},"${MARKUP}":{"tags":["${MARKUP}"]},"price":1.0}`);
    ui.call('EXPIRE', KEY, 1000);
    await press('Edit', row('price'));
    await ui.look('value-json');
    await save('JSON', '9007199254740993');
    await row('9007199254740993').waitFor();
    await press(MARKUP);
    await press('tags');
    await see('Elements (1)');
    await panel().getByLabel('New JSON value').fill('2');
    await press('Append');
    await see('Elements (2)');
    await press('Delete', row(MARKUP));
    await see('Elements (1)');
    await press('$');
    await see('Members (3)');
    await press('Edit', panel().getByRole('group', { name: 'Content' }));
    await press('Save');
    await panel().locator('.editor').waitFor({ state: 'detached' });
    expect(ui.call('JSON.GET', KEY)).toBe(
      `{${id},"${MARKUP}":{"tags":[2]},"price":9007199254740993}`,
    );
    expect(ui.call('TTL', KEY)).toBeGreaterThan(0);
    const members = Array.from({ length: 20_000 }, (_, i) => [`user${i}`, `name ${i}`]);
    await show('JSON.SET', '$', JSON.stringify(Object.fromEntries(members)));
    await panel().getByLabel('Go to member').fill('user19999');
    await ui.look('value-json-large');
    await press('Go');
    await see('"name 19999"');
  });

  it('creates, renames, expires and deletes keys', async () => {
    ui.allowWrites();
    await start();
    const dialog = ui.page.getByRole('dialog', { name: 'New key' });
    const create = async (name: string, type: string, fields: Record<string, string>) => {
      await ui.page.getByRole('button', { name: 'New key' }).click();
      await dialog.getByLabel('Name').fill(name);
      await dialog.getByLabel('Type').selectOption(type);
      for (const [label, text] of Object.entries(fields))
        await dialog
          .getByRole(label === 'TTL' ? 'spinbutton' : 'textbox', { name: label })
          .fill(text);
      await press('Create', dialog);
    };
    await create(KEY, 'hash', { Field: 'f' });
    await dialog.getByText('already exists').waitFor();
    await ui.look('value-new-key');
    await press('Cancel', dialog);
    for (const [type, fields] of Object.entries({
      string: { Value: MARKUP },
      hash: { Field: 'f', Value: MARKUP },
      list: { Value: MARKUP },
      set: { Member: MARKUP },
      zset: { Member: MARKUP, Score: '1' },
      stream: { Field: 'f', Value: MARKUP },
      'ReJSON-RL': { JSON: `"${MARKUP}"`, TTL: '1000' },
    })) {
      await create(`new:${type}`, type, fields);
      await panel()
        .getByRole('heading', { name: `new:${type}` })
        .waitFor();
      await see(MARKUP);
      expect(ui.call('TYPE', `new:${type}`)).toBe(type);
    }
    await press('Rename key');
    await panel().getByLabel('New name').fill(KEY);
    await press('Rename');
    await see('already exists');
    await panel().getByLabel('New name').fill('renamed');
    await press('Rename');
    await panel().getByRole('heading', { name: 'renamed' }).waitFor();
    expect(ui.call('TTL', 'renamed')).toBeGreaterThan(0);
    await press('Edit TTL');
    await press('Remove TTL');
    await poll(() => ui.call('TTL', 'renamed')).toBe(-1);
    await press('Delete key');
    await poll(() => ui.call('EXISTS', 'renamed')).toBe(0);
  });

  it('shows a user with partial permissions what they may see, and why the rest fails', async () => {
    ui.allowWrites();
    await ui.loginWith('~*', '+@all', '-memory', '-hpttl', '-hset', '-unlink', '-zrange', '-xinfo');
    await start();
    await press('Delete key');
    await see(/NOPERM.*'unlink'/);
    await show('HSET', 'name', MARKUP);
    await see(/Field TTLs are not shown: NOPERM/);
    await press('Edit', row('name'));
    await save('Value', 'new');
    await see(/NOPERM.*'hset'/);
    await show('ZADD', 1, 'a');
    await see(/NOPERM.*'zrange'/);
    await see('Sorted set');
    await show('XADD', '*', 'f', MARKUP);
    await see(/NOPERM.*'xinfo/);
    await row(MARKUP).waitFor();
  });
});
