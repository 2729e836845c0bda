/**
 * Runs a group of browser tests twice: on a single server, and on a cluster of three masters. A test
 * fails on any error in the browser's console, and if markup in a key or value has become an element.
 *
 * With SCREENSHOTS=folder, `ui.look(name)` saves the view wide and narrow, light and dark.
 */
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect } from 'vitest';
import {
  createCluster,
  createServer,
  type RespdCluster,
  type RespdServer,
} from '../../../src/index.js';
import { type Browser, chromium, type Page } from '../../libraries/playwright.js';
import { describeWithProgram, findProgram } from '../../support/programs.js';

const CHROMIUM = 'chromium';
const WIDE = { width: 1280, height: 800 };
const NARROW = { width: 390, height: 800 };
const OPTIONS = { 'http-port': 'any' } as const;

/** For names and values. It must always appear as text. */
export const MARKUP = '<img id=injected src=x>';

type Word = string | number | Buffer;

export class Ui {
  page!: Page;
  cluster: RespdCluster | undefined;
  /** All masters. The browser talks to the first. */
  servers: RespdServer[] = [];

  constructor(readonly isCluster: boolean) {}

  get url() {
    return `http://127.0.0.1:${this.servers[0].httpPort}`;
  }

  serverOf(key: Word) {
    return this.cluster?.masterOf(String(key)).server ?? this.servers[0];
  }

  /** Runs a command whose first argument is its key. */
  call(command: string, key: Word, ...args: Word[]) {
    return this.serverOf(key).call(command, key, ...args);
  }

  /** Runs a command on every master. */
  everywhere(command: string, ...args: Word[]) {
    return this.servers.map((server) => server.call(command, ...args));
  }

  allowWrites() {
    this.everywhere('CONFIG', 'SET', 'http-write', 'yes');
  }

  /** Loads the web UI anew. @param view such as `#keys` */
  async open(view = '') {
    await this.page.goto('about:blank');
    await this.page.goto(`${this.url}/${view}`);
  }

  openKey(key: string | Buffer) {
    return this.open(`#keys?key=${Buffer.from(key).toString('base64url')}`);
  }

  /** Creates a user with these ACL rules on every master, and logs the browser in. */
  async loginWith(...rules: string[]) {
    this.everywhere('ACL', 'SETUSER', 'limited', 'reset', 'on', '>secret', ...rules);
    const data = { user: 'limited', password: 'secret' };
    expect((await this.page.request.post(`${this.url}/api/login`, { data })).status()).toBe(200);
  }

  /** Checks that the view fits a narrow window, and saves screenshots if they are wanted. */
  async look(name: string) {
    const { page } = this;
    const folder = process.env['SCREENSHOTS'];
    for (const [size, viewport] of Object.entries({ narrow: NARROW, wide: WIDE })) {
      await page.setViewportSize(viewport);
      await expect
        .poll(() => page.evaluate('document.documentElement.scrollWidth'), { timeout: 10_000 })
        .toBe(viewport.width);
      if (!folder) continue;
      for (const theme of ['light', 'dark']) {
        await page.evaluate("document.getElementById('theme').click()");
        await page.screenshot({
          path: join(folder, `${name}${this.isCluster ? '-cluster' : ''}-${size}-${theme}.png`),
          fullPage: true,
        });
      }
    }
  }
}

export function describeUi(title: string, define: (ui: Ui) => void) {
  describeWithProgram(CHROMIUM, title, () => {
    let browser: Browser;
    beforeAll(async () => {
      const executablePath = findProgram(CHROMIUM);
      browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] });
    });
    afterAll(() => browser?.close());

    describe.each([
      ['on a single server', false],
      ['on a cluster', true],
    ])('%s', (_, isCluster) => {
      const ui = new Ui(isCluster);
      let errors: string[];

      beforeEach(async () => {
        // Without a long timeout, a busy machine makes nodes suspect each other.
        const options = { ...OPTIONS, replicas: 0, 'cluster-node-timeout': 15_000 };
        ui.cluster = isCluster ? await createCluster(options) : undefined;
        ui.servers = ui.cluster?.masters.map(({ server }) => server) ?? [
          await createServer(OPTIONS),
        ];
        ui.page = await browser.newPage({ colorScheme: 'dark', viewport: WIDE });
        errors = [];
        ui.page.on('pageerror', (error) => errors.push(String(error)));
        ui.page.on('console', (message) => {
          const isStatus =
            /status of [45]\d\d/.test(message.text()) && !/ 500 /.test(message.text());
          if (message.type() === 'error' && !isStatus) errors.push(message.text());
        });
      });

      afterEach(async () => {
        const injected = await ui.page.locator('#injected').count();
        await ui.page.close();
        await (ui.cluster ?? ui.servers[0]).close();
        expect(errors).toEqual([]);
        expect(injected).toBe(0);
      });

      define(ui);
    });
  });
}
