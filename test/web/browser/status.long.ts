import { expect, it } from 'vitest';
import { createCluster, createGroup } from '../../../src/index.js';
import { REDIS_VERSION, RESPD_VERSION } from '../../../src/platform/version.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { TcpProcess } from '../../support/tcp-process.js';
import { describeUi, MARKUP } from './harness.js';

const opened = new Opened();

describeUi('the status views', (ui) => {
  const heading = (name: string) => ui.page.getByRole('heading', { name }).waitFor();
  const cell = (name: string) => ui.page.getByRole('cell', { name });
  const visit = (name: string) => ui.page.getByRole('link', { name }).click();
  const figure = (name: string, value: number) =>
    ui.page.locator(`dt:text-is("${name}") + dd`, { hasText: new RegExp(`^${value}`) }).waitFor();
  const versions = async () =>
    expect(await ui.page.locator('h1').textContent()).toMatch(
      new RegExp(`respd ${RESPD_VERSION} .*compatible with Redis ${REDIS_VERSION}$`),
    );

  it('shows live statistics, the slow log and the clients', async () => {
    const { page } = ui;
    const [server] = ui.servers;
    const own = ['a', 'b', 'c'].find((key) => ui.serverOf(key) === server);
    server.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0);
    const redis = opened.redis(server, { connectionName: '<img/id=injected>' });
    await redis.mset(`{${own}}1`, MARKUP, `{${own}}2`, '2');
    if (ui.isCluster) ui.call('SET', own === 'a' ? 'b' : 'a', 'elsewhere');
    const keys = ui.isCluster ? 'Keys on this node' : 'Keys';
    await ui.open();
    await heading('Throughput');
    await versions();
    await page.locator('dt:text-is("Commands per second")').waitFor();
    await figure(keys, 2);
    if (ui.isCluster) await figure('Keys in the cluster', 3);
    await redis.set(`{${own}}3`, '3');
    await figure(keys, 3);
    await page.getByRole('img', { name: /^Memory: now/ }).waitFor();
    await cell('mset').waitFor();
    await ui.look('overview');

    await visit('Slow log');
    await heading(ui.isCluster ? 'Slow log of all nodes' : 'Slow log');
    await cell(`mset {${own}}1 ${MARKUP}`).waitFor();
    await ui.look('slow-log');
    await visit('Clients');
    await heading(ui.isCluster ? 'Clients of this node' : 'Clients');
    await cell('ioredis').waitFor();
    await cell('<img/id=injected>').waitFor();
    expect(await cell('respd-web').count()).toBe(0);
    await ui.look('clients');
  });

  it('requires a login, and explains what a user may not see', async () => {
    const { page } = ui;
    ui.everywhere('ACL', 'SETUSER', 'limited', 'on', '>other', '+client|list');
    ui.everywhere('CONFIG', 'SET', 'requirepass', 'secret');
    const logIn = async (user: string, password: string) => {
      await page.getByLabel('User').fill(user);
      await page.getByLabel('Password').fill(password);
      await page.keyboard.press('Enter');
    };
    await ui.open();
    await page.getByLabel('Password').fill('wrong');
    await page.getByRole('button', { name: 'Log in' }).click();
    await page.getByText('WRONGPASS').waitFor();
    await ui.look('login');
    await logIn('', 'secret');
    await heading('Throughput');
    await page.getByRole('button', { name: 'Log out default' }).click();
    await heading('Log in');
    expect(await page.getByLabel('Password').inputValue()).toBe('');
    expect(await page.locator('main').textContent()).toBe('');

    await logIn('limited', 'other');
    await page.getByText(/Your user may not see the overview.*NOPERM/).waitFor();
    await page.getByRole('button', { name: 'Log out limited' }).waitFor();
    await versions();
    await ui.look('forbidden');
    await visit('Slow log');
    await page.getByText('Your user may not see the slow log').waitFor();
    await visit('Clients');
    await heading('Clients');
  });

  it('works by keyboard, switches the theme, and ignores a late response', async () => {
    const { page } = ui;
    ui.call('SET', 'b', 'value');
    await ui.open();
    await heading('Throughput');
    const theme = () => page.evaluate('document.documentElement.dataset.theme');
    expect(await theme()).toBe('dark');
    const late = await new Promise<() => Promise<void>>((resolve) =>
      page.route('**/api/overview*', (route) => resolve(() => route.continue()), { times: 1 }),
    );
    await page.keyboard.press('Tab');
    expect(await page.evaluate('document.activeElement.textContent')).toBe('Skip to content');
    for (const key of ['Tab', 'Tab', 'Enter']) await page.keyboard.press(key);
    const button = page.getByRole('button', { name: 'b', exact: true });
    await button.waitFor();
    await Promise.all([page.waitForResponse('**/api/overview*'), late()]);
    await page.getByRole('link', { name: 'Skip to content' }).press('Enter');
    await button.press('Enter');
    await page.locator('pre', { hasText: 'value' }).waitFor();
    await page.getByRole('button', { name: 'Switch between' }).press('Enter');
    expect(await theme()).toBe('light');
  });

  if (ui.isCluster)
    it('shows all nodes and their slow logs, and marks a node that is down', async () => {
      const cluster = opened.keep(
        await createCluster({ 'http-port': 'any', replicas: 1, 'cluster-node-timeout': 60_000 }),
      );
      const [own, slow, dead] = cluster.masters;
      const row = (name: string) => ui.page.getByRole('row', { name: new RegExp(name) }).waitFor();
      slow.server.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0, 'maxmemory', '1gb');
      await opened.redis(slow.server).echo(MARKUP);
      slow.server.call('CONFIG', 'SET', 'slowlog-log-slower-than', -1);
      await ui.page.goto(`http://127.0.0.1:${own.server.httpPort}/`);
      await visit('Nodes');
      await row(`:${slow.port} master.* online .* of 1.00 GiB .* %`);
      await row(`replica of .*:${slow.port} online .* 0 B$`);
      await cluster.kill(dead);
      await row(`:${dead.port} master.* unavailable`);
      await row(`replica of .*:${dead.port} link down`);
      await ui.look('nodes');
      await visit('Slow log');
      await row(`echo ${MARKUP} 127.0.0.1:${slow.port}`);
      await ui.page.getByText(`:${dead.port} cannot be reached`).waitFor();
      await ui.look('slow-logs');
    });

  if (ui.isCluster) return;

  it('shows the replication status on a master and on its replica', async () => {
    const { port } = ui.servers[0];
    const replica = await opened.server({ replicaof: `127.0.0.1 ${port}`, 'http-port': 'any' });
    await ui.open();
    await heading('Replication');
    await cell(`127.0.0.1:${replica.port}`).waitFor();
    await cell('online').waitFor();
    await ui.page.goto(`http://127.0.0.1:${replica.httpPort}/`);
    await ui.page.getByText(`Replica of 127.0.0.1:${port}. The link is up`).waitFor();
    await ui.look('replica');
  });

  it('shows a synchronous group, and why it does not serve', async () => {
    const { page } = ui;
    const start = opened.serverStarter({ 'http-port': 'any' });
    const master = await start({ 'synchronous-group': 'orders 1 3' });
    const join = (seat: number) =>
      start({ 'synchronous-group': `orders ${seat} 3`, replicaof: `127.0.0.1 ${master.port}` });
    const show = async ({ httpPort }, text: RegExp, name: string) => {
      await page.goto(`http://127.0.0.1:${httpPort}/`);
      await page.locator('.group', { hasText: text }).waitFor();
      await ui.look(name);
    };
    const second = await join(2);
    await show(master, /No service.*Seat 3 has not joined.*waitingno3–absent/, 'group-down');
    await show(second, /Not admitted.*Seat 3 has not joined/, 'group-waiting');
    const third = await join(3);
    const redis = opened.redis(master);
    const writes = setInterval(() => redis.incr('n').catch(() => {}), 100);
    opened.keep({ close: () => clearInterval(writes) });
    await show(master, /ordersTerm\d.*Replies wait\d(.*acknowledgingyes){2}/, 'group');
    await show(second, /ordersTerm of the data\d.*2this serverreplicayes$/, 'group-replica');
    await third.close();
    await show(master, /ordersTerm\d.*acknowledgingyes3–absent/, 'group-degraded');
  });

  it('shows all three members of an electing group on each of them', async () => {
    const { page } = ui;
    const group = opened.keep(await createGroup({ 'http-port': 'any' }));
    const [first, second, third] = group.nodes;
    const show = async ({ server }, text: RegExp, name: string) => {
      await page.goto(`http://127.0.0.1:${server.httpPort}/`);
      await page.locator('.group', { hasText: text }).waitFor();
      await ui.look(name);
    };
    await show(first, /\(this server\)masteryes(.*acknowledgingyes){2}/, 'elected-master');
    await show(second, /masteryes.*this server\)follows seat 1yes.*follows seat 1yes/, 'elected');
    await Promise.all([group.kill(first), group.kill(third)]);
    await show(second, /No service.*missing: .*this server\)no master.*missing: /, 'elected-down');
  });

  it('has only the tabs that work on a Sentinel', async () => {
    const { page } = ui;
    const port = await freePort();
    const sentinel = await TcpProcess.start(opened, 'respd', [
      `http-port ${port}`,
      `sentinel monitor main 127.0.0.1 ${ui.servers[0].port} 1`,
    ]);
    await sentinel.process.logs(/Ready to show metrics/);
    await page.goto(`http://127.0.0.1:${port}/#keys`);
    await heading('Throughput');
    const tabs = await page.getByRole('navigation').getByRole('link').allTextContents();
    expect(tabs.sort()).toEqual(['Clients', 'Console', 'Overview', 'Pub/Sub']);
    expect(await page.locator('main').innerText()).not.toMatch(/Keys|Databases|NaN/);
    await ui.look('sentinel');
    await visit('Pub/Sub');
    await page.getByRole('button', { name: 'Start' }).click();
    await page.getByText('Running').waitFor();
    await sentinel.text('SENTINEL SET main quorum 2');
    await cell('+set').waitFor();
  });
});
