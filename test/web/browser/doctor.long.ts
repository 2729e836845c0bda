import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Opened } from '../../support/opened.js';
import { describeUi } from './harness.js';

const opened = new Opened();

describeUi("the doctor's findings", (ui) => {
  it('shows the worst on every page, until it is cured', async () => {
    const { page } = ui;
    const server = ui.servers.at(-1);
    ui.everywhere('CONFIG', 'SET', 'slowlog-log-slower-than', -1);
    server.call('CONFIG', 'SET', 'min-replicas-to-write', 1);
    server.call('ACL', 'SETUSER', '<img/id=injected>');
    await ui.open('#keys');
    await page.locator('#banner', { hasText: 'NOREPLICAS' }).waitFor();
    expect(await page.locator('#findings').isVisible()).toBe(false);
    await ui.look('banner');
    await page.getByRole('link', { name: 'Details' }).click();
    await page.getByText('Bring the replicas back').waitFor();
    expect(await page.locator('#banner').isVisible()).toBe(false);
    if (ui.isCluster) await page.getByText('<img/id=injected>').waitFor();
    await ui.look('findings');
    server.call('CONFIG', 'SET', 'min-replicas-to-write', 0);
    server.call('ACL', 'DELUSER', '<img/id=injected>');
    await page.getByRole('heading', { name: 'No warnings' }).waitFor();
    expect(await page.locator('#banner').textContent()).toBe('');
    await ui.look('no-findings');
  });

  it.skipIf(ui.isCluster)("shows that the server's clock is ahead, until a reset", async () => {
    const server = await opened.server({ 'http-port': 'any' });
    server.advance(7_300_000);
    await ui.page.goto(`http://127.0.0.1:${server.httpPort}/#keys`);
    await ui.page.getByText("The server's clock is 2 h 1 min ahead").waitFor();
    await ui.look('clock');
    await server.reset();
    await ui.page.locator('#clock').waitFor({ state: 'hidden' });
  });

  it.skipIf(ui.isCluster)('says what a synchronous group survives', async () => {
    const server = await opened.server({ 'http-port': 'any', 'synchronous-group': 'orders 1 3' });
    await ui.page.goto(`http://127.0.0.1:${server.httpPort}/#overview`);
    await ui.page.locator('#findings', { hasText: 'orders may not survive a fault' }).waitFor();
  });

  it.skipIf(ui.isCluster)('shows MISCONF', async () => {
    const { dir, info, run, server } = await opened.start({
      'http-port': 'any',
      dir: opened.folder(),
      save: '3600 1',
    });
    mkdirSync(join(dir, 'dump.rdb'));
    await run('BGSAVE');
    await expect.poll(info).toContain('rdb_last_bgsave_status:err');
    await ui.page.goto(`http://127.0.0.1:${server.httpPort}/#keys`);
    await ui.page.locator('#banner', { hasText: 'MISCONF' }).waitFor();
    await ui.look('misconf');
    server.call('CONFIG', 'SET', 'save', '');
  });
});
