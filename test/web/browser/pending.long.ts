import { expect, it } from 'vitest';
import { describeUi, MARKUP } from './harness.js';

describeUi('pending messages', (ui) => {
  it('pages through them, and claims and acknowledges with http-write', async () => {
    const { page } = ui;
    const list = page.getByRole('group', { name: 'Pending messages' });
    const first = () => list.getByRole('row').nth(1).innerText();
    const button = (name: string) => list.getByRole('button', { name, exact: true }).first();
    const id = (i: number) => `${1.7e12 + i}-0`;
    const open = async () => {
      await ui.openKey('a');
      await page.getByText('Pending messages').click();
      await button('Next').click();
      await expect.poll(first).toContain(id(100));
    };
    const server = ui.serverOf('a');
    for (let i = 0; i < 104; i++) server.call('XADD', 'a', id(i), 'n', i);
    server.call('XGROUP', 'CREATE', 'a', MARKUP, 0);
    server.call('XREADGROUP', 'GROUP', MARKUP, MARKUP, 'STREAMS', 'a', '>');
    await open();
    expect(await first()).toContain(MARKUP);
    expect(await button('Ack').count()).toBe(0);

    ui.allowWrites();
    await open();
    await button('Claim').click();
    await list.getByLabel('New consumer').fill('worker-2');
    await ui.look('pending');
    await button('Claim message').click();
    await expect.poll(first).toContain('worker-2');
    await button('Ack').click();
    await button('Acknowledge').click();
    await page.getByText('Pending: 103.').waitFor();
    await expect.poll(first).toContain(id(101));
    server.call('XACK', 'a', MARKUP, id(101));
    await button('Ack').click();
    await button('Acknowledge').click();
    await list.getByText('no longer pending').waitFor();
  });
});
