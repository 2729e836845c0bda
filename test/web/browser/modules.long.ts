import { expect, it } from 'vitest';
import { withChecksum } from '../../../src/formats/rdb/payload.js';
import { describeUi, MARKUP } from './harness.js';

describeUi('the views of module types', (ui) => {
  const view = () => ui.page.locator('.module');
  const shows = (text: string | RegExp) =>
    expect.poll(() => view().innerText(), { timeout: 10_000 }).toMatch(text);
  const enter = async (label: string, text: string) => {
    await view().getByLabel(label, { exact: true }).fill(text);
    await ui.page.keyboard.press('Enter');
  };
  const press = (name: string) => view().getByRole('button', { name, exact: true }).first().click();
  const items = (count: number) => Array.from({ length: count }, (_, i) => `item${i}`);

  it('shows filters, sketches and arrays', async () => {
    ui.call('BF.RESERVE', `bloom${MARKUP}`, 0.01, 1000);
    ui.call('BF.MADD', `bloom${MARKUP}`, MARKUP, ...items(499));
    await ui.openKey(`bloom${MARKUP}`);
    await shows(/Fill\s+50.0 %.*Capacity\s+1,000.*Configured error rate\s+1 %/s);
    await enter('Item', 'absent');
    await shows('absent is not in the filter.');
    await enter('Item', MARKUP);
    await shows(`${MARKUP} is probably in the filter.`);
    await ui.look('bloom');

    ui.call('CF.INSERT', 'cuckoo', 'CAPACITY', 1024, 'ITEMS', MARKUP, MARKUP, ...items(254));
    await ui.openKey('cuckoo');
    await shows(/Fill\s+25.0 %.*Estimated error rate\s+0.392 %/s);
    await enter('Item', MARKUP);
    await shows(`${MARKUP} is probably in the filter. Estimated count: 2.`);
    await ui.look('cuckoo');

    ui.call('CMS.INITBYDIM', 'counts', 2000, 5);
    ui.call('CMS.INCRBY', 'counts', MARKUP, 7000, 'other', 3000);
    await ui.openKey('counts');
    await shows(/Total count\s+10,000\s+Error bound\s+\+10\b/);
    await enter('Item', MARKUP);
    await shows(`${MARKUP} has an estimated count of 7,000.`);
    await ui.look('count-min');

    ui.call('TOPK.RESERVE', 'top', 3);
    ui.call('TOPK.INCRBY', 'top', 'second', 20, MARKUP, 30);
    await ui.openKey('top');
    await shows(`1\t${MARKUP}\t30\n2\tsecond\t20`);
    await ui.look('top-k');

    ui.call('TDIGEST.CREATE', 'latency');
    ui.call('TDIGEST.ADD', 'latency', ...items(101).map((_, i) => i));
    await ui.openKey('latency');
    await shows(/Observations\s+101\s+Minimum\s+0\s+Maximum\s+100.*p50\t50/s);
    await enter('Quantile (0 to 1)', '0.3');
    await shows('The 0.3 quantile is about 29.8.');
    await ui.look('t-digest');

    ui.call('ARSET', 'seats', 0, ...items(100));
    ui.call('ARSET', 'seats', '18446744073709551612', MARKUP, `${'x'.repeat(600)}end`);
    await ui.openKey('seats');
    await shows('99\titem99');
    await ui.look('array');
    await press('Next');
    await shows(`18446744073709551612\t${MARKUP}`);
    await press('Open (603 B)');
    await shows('xend');
    await press('Previous');
    await shows('0\titem0');
    await enter('From index', '18446744073709551614');
    await shows('There are no elements from this index on.');

    // A module value with an arbitrary type ID and one integer, in RDB version 11.
    const unknown = Buffer.from(`078101020304050607010205000b00${'00'.repeat(8)}`, 'hex');
    ui.call('RESTORE', 'unknown', 0, withChecksum(unknown));
    await ui.openKey('unknown');
    await ui.page.getByText('The web UI has no view for this type.').waitFor();
  });

  it('charts a time series, and follows its rules', async () => {
    const start = Date.UTC(2025, 2, 1);
    const hourly = `{hall}:hourly${MARKUP}`;
    ui.call(
      'TS.CREATE',
      '{hall}',
      'RETENTION',
      2_592_000_000,
      'LABELS',
      MARKUP,
      MARKUP,
      'unit',
      'C',
    );
    ui.call('TS.CREATE', hourly);
    ui.call('TS.CREATERULE', '{hall}', hourly, 'AGGREGATION', 'max', 3_600_000);
    for (let i = 0; i < 2880; i++)
      ui.call(
        'TS.ADD',
        '{hall}',
        start + i * 60_000,
        (20 + 3 * Math.sin(i / 230) + (i % 7) / 10).toFixed(1),
      );
    await ui.openKey('{hall}');
    await shows(/Downsampled to avg per 5 min.*\n576 buckets/s);
    await shows(/Samples\s+2,880\s+Retention\s+30 d/);
    await shows(`${MARKUP}\t${MARKUP}`);
    await shows(`\t${start + 2879 * 60_000}\t20.1`);
    await view().locator('canvas').waitFor();
    await ui.look('time-series');

    const plot = view().locator('.u-over');
    await plot.hover({ position: { x: 100, y: 50 } });
    await shows(/avg per 5 min: \d\d/);
    await shows(/■ min: \d\d.*■ max: \d\d/s);
    await ui.page.mouse.down();
    await plot.hover({ position: { x: 130, y: 50 } });
    await plot.hover({ position: { x: 160, y: 50 } });
    await ui.page.mouse.up();
    await shows(/\n\d{3} samples from/);
    await press('1 h');
    await shows('61 samples from');
    await press('All');
    await view().getByLabel('Aggregation').selectOption('count');
    await enter('Bucket', '1d');
    await shows(/count per 1 d.*\n2 buckets from/s);
    await enter('Bucket', '1s');
    await shows('Downsampled to count per 5 min');
    await view().getByLabel('Aggregation').selectOption('none');
    await enter('To', '2025-03-01 00:09Z');
    await shows('10 samples from');
    await enter('From', 'yesterday');
    await shows('"yesterday" is not a timestamp');

    await view().getByRole('link', { name: hourly }).click();
    await shows(/47 samples from.*This series is a compaction of \{hall\}/s);

    ui.call('TS.ADD', 'trace', '1766725200999999745', 1);
    ui.call('TS.ADD', 'trace', '1766725200999999746', 'nan');
    ui.call('TS.ADD', 'trace', '1766725200999999799', 2);
    await ui.openKey('trace');
    await shows(/3 samples from \S+ \S+\.999999745 to .*Gaps for NaN or infinite values: 1\./);
    await view().getByLabel('Timestamps').selectOption('Plain numbers');
    await shows('3 samples from 1766725200999999745 to 1766725200999999799');
    await view().locator('canvas').waitFor();
  });

  it('pages through a vector set, and finds nearest neighbors', async () => {
    for (const [i, name] of items(25).entries())
      ui.call(
        'VADD',
        'films',
        'VALUES',
        3,
        1,
        i / 4,
        0,
        name,
        'NOQUANT',
        'SETATTR',
        `{"year":${2000 + i}}`,
      );
    ui.call(
      'VADD',
      'films',
      'VALUES',
      3,
      0,
      0,
      1,
      MARKUP,
      'NOQUANT',
      'SETATTR',
      `{"a":"${MARKUP}"}`,
    );
    await ui.openKey('films');
    await shows(`${MARKUP}\t{"a":"${MARKUP}"}\t[0, 0, 1]`);
    await press('item0');
    await shows(/item0\t\{"year":2000\}\t1.0000\nitem1\t/);
    await ui.look('vector-set');
    await enter('Filter (optional)', '.year > 2010');
    await shows(/Score\nitem11\t/);
    await enter('Filter (optional)', '.year >');
    await shows(/syntax error/i);
    await enter('Filter (optional)', '');
    await view().getByLabel('Search by').selectOption('Vector');
    await enter('Element or vector', '[0, 0.1]');
    await shows('The vector needs 3 numbers, but has 2.');
    await enter('Element or vector', '[0, 0, 5]');
    await shows(`Score\n${MARKUP}\t{"a":"${MARKUP}"}\t1.0000`);
    await press('Next');
    await shows('item9\t{"year":2009}\t[1, 2.25, 0]');

    ui.call('VADD', 'long', 'VALUES', 9, 0, 0, 0, 0, 0, 0, 0, 0, 2, 'one', 'NOQUANT');
    ui.call('VSETATTR', 'long', 'one', `{"a":"${'x'.repeat(600)}end"}`);
    await ui.openKey('long');
    await press('Open (611 B)');
    await shows('xend');
    await view().getByText('Show').click();
    await shows('[0, 0, 0, 0, 0, 0, 0, 0, 2]');
  });

  it('shows a restricted user what is allowed, and why the rest is missing', async () => {
    ui.call('BF.ADD', 'bloom', 'a');
    ui.call('CF.ADD', 'cuckoo', 'a');
    ui.call('CMS.INITBYDIM', 'counts', 10, 2);
    ui.call('TOPK.RESERVE', 'top', 3);
    ui.call('TDIGEST.CREATE', 'latency');
    ui.call('ARSET', 'seats', 0, 'a');
    ui.call('TS.ADD', 'hall', 1, 21.5);
    ui.call('VADD', 'films', 'VALUES', 2, 1, 0, 'one');
    const forbidden = {
      cuckoo: 'cf.info',
      counts: 'cms.info',
      top: 'topk.list',
      latency: 'tdigest.quantile',
      seats: 'arscan',
      hall: 'ts.range',
    };
    const commands = [...Object.values(forbidden), 'bf.debug', 'vsim'];
    await ui.loginWith('~*', '+@all', '-@write', ...commands.map((name) => `-${name}`));
    for (const [key, command] of Object.entries(forbidden)) {
      await ui.openKey(key);
      await shows(new RegExp(`NOPERM.*${command}`, 'i'));
    }
    await shows('1\t21.5');
    await ui.openKey('bloom');
    await shows(/Items\s+1\s.*BF.DEBUG, which this user or server cannot run/s);
    await ui.openKey('films');
    await press('one');
    await shows(/NOPERM.*vsim/i);
  });
});

describeUi("the overview's charts", (ui) => {
  it('keep their plots across refreshes, follow the width and theme, and end with the view', async () => {
    const { page } = ui;
    await ui.open('#overview');
    const chart = page.getByRole('img', { name: /^Memory: now \d/ });
    const canvas = await chart.locator('canvas').elementHandle();
    const isConnected = () => canvas!.evaluate((element) => element.isConnected);
    const figures = await page.locator('.figures').elementHandle();
    await figures!.waitForElementState('hidden');
    expect(await isConnected()).toBe(true);
    await ui.look('overview-charts');

    await page.setViewportSize({ width: 390, height: 800 });
    await expect.poll(async () => (await canvas!.boundingBox())!.width).toBeLessThan(390);
    const pixels = () => canvas!.evaluate((element) => `${element.toDataURL()}`);
    await page.route('**/api/overview*', () => {});
    const before = await pixels();
    await page.locator('#theme').click();
    await expect.poll(pixels).not.toBe(before);

    const host = await chart.elementHandle();
    await page.getByRole('link', { name: 'Console' }).click();
    await expect.poll(() => host!.$('canvas')).toBe(null);
  });
});
