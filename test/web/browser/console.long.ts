import { expect, it } from 'vitest';
import { describeUi, MARKUP } from './harness.js';

describeUi('the console', (ui) => {
  const run = async (line: string) => {
    await ui.page.getByLabel('Command').fill(line);
    await ui.page.keyboard.press('Enter');
    const reply = ui.page.locator('.replies pre').first();
    await expect.poll(() => reply.innerText()).not.toBe('…');
    return reply.innerText();
  };

  it('runs a command on the node that owns its key', async () => {
    ui.allowWrites();
    await ui.open('#console');
    for (const key of ['a', 'b', 'c']) {
      expect(await run(`SET ${key} "${MARKUP}"`)).toBe('OK');
      expect(ui.call('GET', key)).toBe(MARKUP);
      expect(await run(`GET ${key}`)).toContain(MARKUP);
    }
    await ui.look('console');
  });

  it('hints at arguments, and completes by Tab or by a click', async () => {
    const { page } = ui;
    const field = page.getByLabel('Command');
    ui.allowWrites();
    await ui.open('#console');
    await field.fill('hincr');
    await field.press('Tab');
    await expect.poll(() => field.inputValue()).toBe('hincrby');
    await page.getByText('key field increment').waitFor();
    await ui.look('console-hints');
    await page.getByRole('button', { name: 'hincrbyfloat' }).click();
    await page.keyboard.type(`"${MARKUP}" `);
    await page.getByText('field increment', { exact: true }).waitFor();
    expect(await field.inputValue()).toBe(`hincrbyfloat "${MARKUP}" `);
    await field.press('Tab');
    const isInForm = () => page.evaluate("document.activeElement.closest('form') !== null");
    expect(await isInForm()).toBe(false);
    await field.fill('SET mode e');
    await field.press('Tab');
    await expect.poll(isInForm).toBe(false);
    expect(await field.inputValue()).toBe('SET mode e');
    for (const line of ['GET', 'ge']) {
      await field.fill(line);
      await field.press('Tab');
      if (line === 'ge') await page.getByRole('button', { name: 'getdel' }).waitFor();
      await expect.poll(isInForm).toBe(false);
      expect(await field.inputValue()).toBe(line);
    }
    await page.keyboard.press('Tab');
    expect(await page.evaluate('document.activeElement.className')).toBe('key');
    await run('PING');
    expect(await page.locator('.hints').innerText()).toBe('');
  });

  it('lets a fast typist reach a completion by Tab, and keeps the focus there', async () => {
    const { page } = ui;
    const field = page.getByLabel('Command');
    const focused = () => page.evaluate('document.activeElement.className');
    ui.allowWrites();
    await page.clock.install({ time: 0 });
    await ui.open('#console');
    await expect.poll(() => page.evaluate('document.activeElement.tagName')).toBe('INPUT');
    await page.clock.pauseAt(3_600_000);
    await field.fill('ge');
    await field.press('Tab');
    await expect.poll(focused).toContain('hints');
    await page.keyboard.press('Tab');
    expect(await focused()).toBe('key');
    // Only now does the pause in typing end, which requests the same hints again.
    const response = page.waitForResponse(/command-hint/);
    await page.clock.resume();
    await (await response).finished();
    await page.keyboard.press('Enter');
    expect(await field.inputValue()).toMatch(/^ge\w+/);
  });

  it("applies the user's ACL rules", async () => {
    ui.allowWrites();
    await ui.loginWith('~a', '~b', '+@all', '-del');
    await ui.open('#console');
    expect(await run('SET a 1')).toBe('OK');
    expect(await run('DEL a')).toContain('NOPERM');
    expect(await run('SET c 1')).toContain('NOPERM');
  });
});
