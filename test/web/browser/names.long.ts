import { expect, it } from 'vitest';
import { describeUi } from './harness.js';

const SHOWN = new Map([
  ['', '""'],
  ['a b', 'a b'],
  [' a b', '" a b"'],
  ['a b ', '"a b "'],
  ['a  b', '"a\\x20\\x20b"'],
  ['a b\n', '"a b\\n"'],
  ['a\tb', '"a\\tb"'],
  ['a\u00a0b', '"a\\xc2\\xa0b"'],
  ['a b\u200b', '"a b\\xe2\\x80\\x8b"'],
]);
const NAMES = [...SHOWN.keys()];

describeUi('names that differ only in what is invisible', (ui) => {
  const expectAll = (selector: string) =>
    expect
      .poll(async () => (await ui.page.locator(selector).allInnerTexts()).sort())
      .toEqual([...SHOWN.values()].sort());

  it('look different as keys, and each opens its own value', async () => {
    for (const [i, name] of NAMES.entries()) ui.call('SET', name, `value ${i}`);
    await ui.open('#keys');
    await expectAll('.tree .leaf code');
    for (const [i, name] of NAMES.entries()) {
      await ui.page.getByRole('button', { name: SHOWN.get(name), exact: true }).click();
      await ui.page.getByText(`value ${i}`).waitFor();
      expect(await ui.page.locator('.value h2').innerText()).toBe(SHOWN.get(name));
    }
    await ui.look('names-keys');
  });

  it('look different as fields and members', async () => {
    const pairs = NAMES.flatMap((name) => [name, 'two\nlines']);
    ui.call('HSET', 'hash', ...pairs);
    ui.call('SADD', 'set', ...NAMES);
    ui.call('ZADD', 'zset', ...NAMES.flatMap((name) => [1, name]));
    ui.call('XADD', 'stream', '*', ...pairs);
    for (const [key, selector] of [
      ['set', '.elements code'],
      ['zset', '.elements code'],
      ['stream', '.elements dt code'],
      ['hash', '.elements td:first-child code'],
    ]) {
      await ui.openKey(key);
      await expectAll(selector);
    }
    const value = ui.page.locator('.elements td:nth-child(2) code').first();
    expect(await value.innerText()).toBe('two\nlines');
    await ui.look('names-fields');
  });

  it('look different as channels', async () => {
    await ui.open('#pubsub');
    // No pattern matches the empty name.
    await ui.page.getByLabel('Channels', { exact: true }).fill('""');
    await ui.page.getByRole('button', { name: 'Subscribe', exact: true }).click();
    await ui.page.locator('.live-state').getByText('Running').waitFor();
    for (const name of NAMES) ui.servers[0].call('PUBLISH', name, 'message');
    await expectAll('.event span > code:first-child:not(.event > :last-child *)');
  });
});
