/** What the user has typed, and what the browser has left running, across saves and logins. */
import { expect, it } from 'vitest';
import { createServer } from '../../../src/index.js';
import { describeUi, type Ui } from './harness.js';

const poll = <T>(read: () => T) => expect.poll(read, { timeout: 10_000 });
const buttonOf = (ui: Ui, name: string) => ui.page.getByRole('button', { name, exact: true });

/** Gives the default user a password, and adds the users ann and bob. */
function requireLogin(ui: Ui) {
  ui.allowWrites();
  for (const user of ['default', 'ann', 'bob'])
    ui.everywhere('ACL', 'SETUSER', user, 'on', '>secret', '~*', '&*', '+@all');
}

async function logIn(ui: Ui, user: string) {
  const dialog = ui.page.locator('#login');
  await dialog.getByLabel('User').fill(user);
  await dialog.getByLabel('Password').fill('secret');
  await buttonOf(ui, 'Log in').click();
  await dialog.waitFor({ state: 'hidden' });
}

describeUi('the forms of a value', (ui) => {
  const button = (name: string) => buttonOf(ui, name);
  const editors = () => ui.page.locator('.editor');
  const see = (text: string) => ui.page.locator('.value').getByText(text).first().waitFor();
  const draft = async (old: string, text: string) => {
    const row = ui.page.locator('tbody tr:not(.expanded)', { hasText: old });
    await row.getByRole('button', { name: 'Edit' }).click();
    await row.locator('+ .expanded textarea').fill(text);
  };
  const start = async (command: string, ...args: string[]) => {
    ui.allowWrites();
    ui.call(command, 'k', ...args);
    await ui.openKey('k');
  };

  it('add once for a double click, and add an empty element for a single one', async () => {
    await start('RPUSH', 'a');
    await ui.page.getByLabel('Value').fill('second');
    // The second click comes after the first has emptied the form, which has moved meanwhile.
    await button('Add').click();
    await ui.page.locator('tbody').getByText('second').waitFor();
    await button('Add').hover();
    await ui.page.mouse.down({ clickCount: 2 });
    await ui.page.mouse.up({ clickCount: 2 });
    await ui.page.getByLabel('Value').fill('third');
    await button('Add').click();
    await ui.page.locator('tbody').getByText('third').waitFor();
    await button('Add').click();
    await poll(() => ui.call('LRANGE', 'k', 0, -1)).toEqual(['a', 'second', 'third', '']);
  });

  it.each([
    [['HSET', 'a', 'one', 'b', 'two'], ['HVALS'], ''],
    [['RPUSH', 'one', 'two'], ['LRANGE', 0, -1], ''],
    [['JSON.SET', '$', '["one","two"]'], ['JSON.GET'], '"'],
  ] as const)('keep a draft when another is saved: %j', async ([write, ...args], read, quote) => {
    await start(write, ...args);
    await draft('one', `${quote}first${quote}`);
    await draft('two', `${quote}second${quote}`);
    await button('Save').first().click();
    await poll(() => editors().count()).toBe(1);
    expect(await editors().locator('textarea').inputValue()).toContain('second');
    await button('Save').click();
    await poll(() => editors().count()).toBe(0);
    expect(String(ui.call(read[0], 'k', ...read.slice(1)))).toMatch(/first.*second/);
  });

  it("do not let a kept draft overwrite another client's change", async () => {
    await start('RPUSH', 'one', 'two');
    await draft('two', 'mine');
    ui.call('LSET', 'k', 1, 'theirs');
    await ui.page.getByLabel('Value').last().fill('third');
    await button('Add').click();
    await see('theirs');
    await button('Save').click();
    await see('Another client has changed');
    await button('Cancel').click();
    expect([await editors().count(), ui.call('LINDEX', 'k', 1)]).toEqual([0, 'theirs']);
  });

  it.each([
    ['ann', 1],
    ['bob', 0],
  ])("keep ann's draft across a new login only for her: %s", async (user, drafts) => {
    requireLogin(ui);
    await start('HSET', 'a', 'one');
    await logIn(ui, 'ann');
    await draft('one', 'typed');
    ui.everywhere('CLIENT', 'KILL', 'USER', 'ann');
    await button('Save').click();
    await ui.page.locator('#login').waitFor();
    expect(await ui.page.locator('#main').isVisible()).toBe(false);
    await logIn(ui, user);
    await see('one');
    expect(await editors().count()).toBe(drafts);
    if (drafts === 0) return;
    await button('Save').click();
    await poll(() => ui.call('HGET', 'k', 'a')).toBe('typed');
  });

  it('show a TTL of 300 as 5 minutes, and say when the key is gone', async () => {
    await start('SET', 'v');
    await button('Edit TTL').click();
    await button('Remove TTL').click();
    await button('Remove TTL').waitFor({ state: 'hidden' });
    await button('Edit TTL').click();
    await ui.page.getByLabel('TTL (seconds)').fill('300');
    await button('Set TTL').click();
    await poll(() => ui.page.locator('dt:text-is("TTL") + dd').innerText()).toMatch(
      /^(5 min 0|4 min 5\d) s$/,
    );
    ui.call('DEL', 'k');
    for (const action of ['Set TTL', 'Remove TTL']) {
      await button('Edit TTL').click();
      await ui.page.getByLabel('TTL (seconds)').fill('300');
      await button(action).click();
      await see('This key has expired or was deleted');
    }
  });
});

describeUi('a session', (ui) => {
  const field = () => ui.page.getByLabel('Command');
  const run = async (line: string) => {
    await field().fill(line);
    await field().press('Enter');
  };
  const blocked = () => /blocked_clients:(\d+)/.exec(String(ui.serverOf('jobs').call('INFO')))![1];
  const start = async () => {
    requireLogin(ui);
    await ui.open('#console');
    await logIn(ui, 'ann');
  };

  it.each([
    ['another view', () => ui.page.getByRole('link', { name: 'Clients' }).click()],
    ['another page', () => ui.page.goto('about:blank')],
    ['Log out', () => buttonOf(ui, 'Log out ann').click()],
    ['Log out in another tab', () => ui.page.request.post(`${ui.url}/api/logout`, { data: {} })],
  ])('ends a blocked command of the console at %s', async (_, leave) => {
    await start();
    await run('BLPOP jobs 0');
    await poll(blocked).toBe('1');
    await leave();
    await poll(blocked).toBe('0');
    ui.call('RPUSH', 'jobs', 'mail');
    expect(ui.call('LLEN', 'jobs')).toBe(1);
  });

  it('lets a command wait beside others, and has a history until Log out', async () => {
    await start();
    await run('BLPOP jobs 0');
    await poll(blocked).toBe('1');
    await run('RPUSH jobs mail');
    await ui.page.locator('.replies pre', { hasText: 'mail' }).waitFor();
    await ui.page.getByRole('link', { name: 'Clients' }).click();
    await ui.page.getByRole('link', { name: 'Console' }).click();
    await field().press('ArrowUp');
    expect(await field().inputValue()).toBe('RPUSH jobs mail');
    await buttonOf(ui, 'Log out ann').click();
    await logIn(ui, 'ann');
    await field().press('ArrowUp');
    expect(await field().inputValue()).toBe('');
  });

  it('outlasts a visit to another server on the same host', async () => {
    await using other = await createServer({ 'http-port': 'any', user: 'bob on >secret +@all' });
    await start();
    const data = { user: 'bob', password: 'secret' };
    await ui.page.request.post(`http://127.0.0.1:${other.httpPort}/api/login`, { data });
    await ui.open('#console');
    await buttonOf(ui, 'Log out ann').waitFor();
    await ui.page.goto(`http://127.0.0.1:${other.httpPort}/#console`);
    await buttonOf(ui, 'Log out bob').waitFor();
    await ui.page.goto('about:blank');
  });
});
