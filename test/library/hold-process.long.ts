/** When the process of an application with `sharedServer` ends. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const HTTP = `const http = (await import('node:http')).createServer().listen(0, '127.0.0.1');`;
const GRACEFUL = `${HTTP} for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => http.close());`;
/** What signal-exit does. */
const RAISES_IF_ALONE = `${HTTP} process.on('SIGINT', function listener() {
  if (process.listenerCount('SIGINT') > 1) return;
  process.off('SIGINT', listener).kill(process.pid, 'SIGINT');
});`;

async function startApp({ before = '', after = '', nodeOptions = [] }) {
  const dir = opened.folder();
  const file = join(dir, 'app.mjs');
  writeFileSync(
    file,
    `import { sharedServer } from '${pathToFileURL(distFile('index.js'))}';
    ${before}
    const server = await sharedServer({ dir: '.', save: '3600 1' });
    const second = await sharedServer({ name: 'second' });
    ${after}
    console.log(server.url);`,
  );
  const child = spawn(process.execPath, [...nodeOptions, file], { cwd: dir });
  // The app saves as it ends, also as a child of `node --watch`. Its output closes after that.
  const closed = once(child, 'close');
  opened.keep({ close: () => Promise.all([child.kill(), closed]) });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const connect = async () => {
    let url = '';
    while (!url.startsWith('redis:')) url = (await lines.next()).value;
    return opened.redis({ url }).on('error', () => {});
  };
  return { child, connect, dir, file, ended: once(child, 'exit'), redis: await connect() };
}

describe.skipIf(process.platform === 'win32')('an application with a shared server', () => {
  test.each([
    ['SIGINT', { after: GRACEFUL }],
    ['SIGTERM', { before: GRACEFUL }],
    ['SIGINT', { after: `process.prependOnceListener('SIGINT', () => {});` }],
  ])('ends and saves once it has handled %s (%#)', async (signal, code) => {
    const { child, dir, ended, redis } = await startApp(code);
    await redis.set('session', 'ann');
    child.kill(signal);
    expect(await ended).toEqual([0, null]);
    expect(readFileSync(join(dir, 'dump.rdb'), 'latin1')).toContain('session');
  });

  test.each([
    ['no listener', ''],
    ['a removed listener', `process.on('SIGINT', isNaN).off('SIGINT', isNaN);`],
    ['a listener that counts the others', RAISES_IF_ALONE],
  ])('serves until SIGINT kills it, with %s', async (_, after) => {
    const { child, ended, redis } = await startApp({ after });
    expect(await redis.ping()).toBe('PONG');
    child.kill('SIGINT');
    expect(await ended).toEqual([null, 'SIGINT']);
  });

  test("ends after a client's SHUTDOWN", async () => {
    const { ended, redis } = await startApp({ after: `await second.close();` });
    redis.shutdown('NOSAVE').catch(() => {});
    expect(await ended).toEqual([0, null]);
  });

  test('is restarted by node --watch after an edit, with its data', async () => {
    const { connect, file, redis } = await startApp({ after: GRACEFUL, nodeOptions: ['--watch'] });
    await redis.set('session', 'ann');
    writeFileSync(file, `${readFileSync(file, 'utf8')}\n`);
    expect(await (await connect()).get('session')).toBe('ann');
  });
});
