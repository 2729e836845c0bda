/** Runs the files of docs/dev-servers.md in the real dev servers of Vite and Next.js, and edits them meanwhile. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { freePort } from '../support/ports.js';
import { folder, ROOT, run, write } from './project.js';

const PAGE = readFileSync(join(ROOT, 'docs/dev-servers.md'), 'utf8');

function example(name: string): string {
  return PAGE.split(`<!-- file: ${name} -->\n`)[1]!.split(/```\w*\n/)[1]!;
}

const VITE_DRIVER = `
import { deepStrictEqual, equal, rejects } from 'node:assert';
import { appendFileSync, existsSync } from 'node:fs';
import { build, createLogger, createServer } from 'vite';
import { respd } from 'respd/vite';


process.chdir('vite');
await build({ logLevel: 'silent', build: { ssr: 'visit.js' } });
deepStrictEqual([process.env.REDIS_URL, existsSync('.respd')], [undefined, false]);

const settings = { logLevel: 'silent', server: { middlewareMode: true, ws: false } };
const lines = [];
const customLogger = { ...createLogger('silent'), info: (line) => lines.push(line) };
let vite = await createServer({ ...settings, customLogger });
equal((await fetch(/web UI is at (.*)/.exec(lines.join('\\n'))[1])).status, 200);
const visit = async () => (await vite.ssrLoadModule('/visit.js')).visit();
const url = process.env.REDIS_URL;
// The client ID shows that the server was not restarted from its AOF.
let [count, id] = await visit();
async function expectSameServer() {
  const [nextCount, nextId] = await visit();
  deepStrictEqual([process.env.REDIS_URL, nextCount, nextId > id], [url, ++count, true]);
  id = nextId;
}
vite.moduleGraph.invalidateAll();
await expectSameServer();
appendFileSync('vite.config.js', '// edited\\n');
await vite.restart();
await expectSameServer();

const { visit: late } = await vite.ssrLoadModule('/visit.js');
await vite.close();
await rejects(late(), /closed/);

// Vite reuses a plugin object of the inline configuration when it restarts.
vite = await createServer({ ...settings, configFile: false, plugins: [respd({ dir: '.respd', appendonly: true })] });
await vite.restart();
equal((await visit())[0], count + 1);
await vite.close();
console.log('done');`;

const VISIT = `import { Redis } from 'ioredis';
export async function visit() {
  if (!process.env.REDIS_URL) throw new Error('REDIS_URL is not set');
  const redis = new Redis(process.env.REDIS_URL, { retryStrategy: null }).on('error', () => {});
  const result = [await redis.incr('visits'), await redis.client('ID')];
  redis.disconnect();
  return result;
}`;

describe('a dev server', () => {
  test('Vite keeps the data and port across reloads and restarts, and closes respd', () => {
    write('vite/package.json', '{"type": "module"}');
    write('vite/vite.config.js', example('vite.config.js'));
    write('vite/visit.js', VISIT);
    write('vite/driver.js', VITE_DRIVER);
    expect(run('env', '-u', 'REDIS_URL', 'node', 'vite/driver.js')).toBe('done\n');
  });

  test('the Vite plugin starts no server under vitest', () => {
    write('vite-tests/vite.config.mjs', example('vite.config.js'));
    write(
      'vite-tests/a.test.js',
      "test('a', () => expect(process.env.REDIS_URL).toBe(undefined));",
    );
    run('sh', '-c', 'cd vite-tests && env -u REDIS_URL ../node_modules/.bin/vitest run --globals');
    expect(existsSync(join(folder, 'vite-tests/.respd'))).toBe(false);
  });

  test('Next.js keeps the data and port across edits of a route, .env and its config', async () => {
    const [httpPort, port] = [await freePort(), await freePort()];
    const file = (name: string) => example(name).replace('6380', String(port));
    const route = (version: number) =>
      `import { visit } from '../visit.js';
      export const GET = async () => Response.json([${version}, process.env.EDITED, process.pid, await visit()]);`;
    write('next-dev/package.json', '{"private": true, "type": "module"}');
    // As JavaScript, so that Next.js does not install TypeScript.
    write('next-dev/instrumentation.js', file('instrumentation.ts'));
    write('next-dev/.env.development', file('.env.development'));
    write(
      'next-dev/next.config.js',
      `export default { turbopack: { root: ${JSON.stringify(folder)} } };`,
    );
    write('next-dev/visit.js', VISIT);
    write('next-dev/app/route.js', route(1));
    write(
      'next-dev/offline.cjs',
      "globalThis.fetch = async () => { throw new Error('offline'); };",
    );
    const cwd = join(folder, 'next-dev');
    const next = spawn(
      'node',
      ['../node_modules/.bin/next', 'dev', '-H', '127.0.0.1', '-p', String(httpPort)],
      {
        cwd,
        env: {
          PATH: process.env['PATH'],
          NEXT_TELEMETRY_DISABLED: '1',
          NODE_OPTIONS: '--require=./offline.cjs',
        },
        stdio: ['ignore', 'ignore', 'inherit'],
      },
    );
    const exited = once(next, 'exit');
    onTestFinished(async () => {
      next.kill();
      await exited;
    });

    let lastCount = 0;
    /** Requests the route until it shows an edit. The counter must have grown meanwhile. */
    async function visitUntil(hasEdit: (reply: unknown[]) => boolean): Promise<unknown> {
      let reply: unknown[] = [];
      const visit = async () =>
        (reply = (await (await fetch(`http://127.0.0.1:${httpPort}`)).json()) as unknown[]);
      await expect.poll(visit, { timeout: 200_000, interval: 200 }).toSatisfy(hasEdit);
      const [, , pid, [count]] = reply as [number, string, number, [count: number]];
      expect(count).toBeGreaterThan(lastCount);
      lastCount = count;
      return pid;
    }
    await visitUntil(() => true);
    const pid = await visitUntil(() => true);
    write('next-dev/app/route.js', route(2));
    expect(await visitUntil(([version]) => version === 2)).toBe(pid);
    appendFileSync(join(cwd, '.env.development'), 'EDITED=yes\n');
    expect(await visitUntil(([, edited]) => edited === 'yes')).toBe(pid);
    appendFileSync(join(cwd, 'next.config.js'), '// edited\n');
    await visitUntil(([, , current]) => current !== pid);
  });
});
