import { expect, it } from 'vitest';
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
    ui.call('ARSET', 'seats', '18446744073709551613', MARKUP);
    await ui.openKey('seats');
    await shows('99\titem99');
    await ui.look('array');
    await press('Next');
    await shows(`18446744073709551613\t${MARKUP}`);
    await press('Previous');
    await shows('0\titem0');
    await enter('From index', '18446744073709551614');
    await shows('There are no elements from this index on.');
  });
});
