/** Startup messages about ports and TLS certificates (the program is built by `npm test`). */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Certificates, makeCertificates } from '../support/certificates.js';
import { freePort } from '../support/ports.js';
import { spawnSync } from '../support/run-sync.js';

const MAIN = fileURLToPath(new URL('../../dist/main.js', import.meta.url));
const dir = mkdtempSync(join(tmpdir(), 'respd-net-'));
let files: Certificates;

beforeAll(async () => {
  files = await makeCertificates();
});
afterAll(() => {
  files.remove();
  rmSync(dir, { recursive: true, force: true });
});

/** Starts the server, expects exit code 1, and returns its output. */
function fails(...args: string[]): string {
  const { status, stdout } = spawnSync(process.execPath, [MAIN, '--save', '', ...args], {
    cwd: dir,
    timeout: 30_000,
  });
  expect(status).toBe(1);
  return String(stdout);
}

/** Starts the server, waits until its listeners are ready, kills it and returns its output. */
async function starts(...args: string[]): Promise<string> {
  const child = spawn(process.execPath, [MAIN, '--save', '', ...args], { cwd: dir });
  let out = '';
  await new Promise<void>((resolve) => {
    const timer = setTimeout(resolve, 20_000);
    child.stdout.on('data', (chunk) => {
      out += chunk;
      if (!/Ready to accept connections \w+[\s\S]*Ready to accept connections tls/.test(out))
        return;
      clearTimeout(timer);
      resolve();
    });
    child.once('exit', () => resolve());
  });
  child.kill('SIGKILL');
  return out;
}

const certificates = () => [
  '--tls-cert-file',
  files.path('server.crt'),
  '--tls-key-file',
  files.path('server.key'),
  '--tls-ca-cert-file',
  files.path('ca.crt'),
];

test('the TCP and TLS listeners each log that they are ready, with no warning about ignored directives', async () => {
  const ports = ['--port', String(await freePort()), '--tls-port', String(await freePort())];
  const out = await starts(...ports, ...certificates());
  expect(out).toContain('Ready to accept connections tcp');
  expect(out).toContain('Ready to accept connections tls');
  expect(out).not.toMatch(/protected-mode|'tls-port' is set/);
});

test('a missing certificate or mismatched key aborts startup', async () => {
  const port = String(await freePort());
  const out = fails('--port', '0', '--tls-port', port);
  expect(out).toContain('No tls-cert-file configured!');
  expect(out).toContain('Failed to configure TLS. Check logs for more info.');
  const mixed = fails(
    '--tls-port',
    port,
    ...certificates(),
    '--tls-key-file',
    files.path('ca.key'),
  );
  expect(mixed).toContain(`Failed to load private key: ${files.path('ca.key')}: error:05800074:`);
});

test('startup fails if port equals tls-port, if there is no listener, or if the Unix socket cannot be bound', async () => {
  const port = String(await freePort());
  const out = fails('--port', port, '--tls-port', port, ...certificates());
  expect(out).toContain(`Failed listening on port ${port} (tls), aborting.`);
  expect(fails('--port', '0')).toContain('Configured to not listen anywhere, exiting.');
  expect(fails('--port', '0', '--unixsocket', '/no/such/dir/s')).toMatch(
    /Failed opening Unix socket: bind: (Permission denied|No such file or directory)/,
  );
});
