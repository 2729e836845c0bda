/** An empty folder, into which the package is installed as it is packed for the registry. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { execFileSync } from '../support/run-sync.js';
import { PUBLISHED_BEFORE, pack, tarballIn } from './packed.js';

export { PORT_GUARD, ROOT } from './packed.js';
export const folder = mkdtempSync(join(tmpdir(), 'respd-package-'));
export const TARBALL = tarballIn(folder);

export function run(program: string, ...args: string[]): string {
  return execFileSync(program, args, {
    cwd: folder,
    encoding: 'utf8',
    timeout: 300_000,
    env: {
      ...process.env,
      npm_config_before: PUBLISHED_BEFORE,
      DENO_NO_UPDATE_CHECK: '1',
      DO_NOT_TRACK: '1',
      REDISMS_DISABLE_POSTINSTALL: '1',
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
}

export function write(name: string, text: string): void {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), text);
}

beforeAll(() => {
  pack(folder);
  write('package.json', '{"private": true}');
  run(
    'npm',
    'install',
    TARBALL,
    'ioredis@5.11.1',
    'ioredis-mock@8.13.1',
    '@upstash/redis@1.41.1',
    'redis@6.4.0',
    'bullmq@6.9.0',
    'vite@8.4.6',
    '@upstash/ratelimit@2.2.3',
    '@upstash/lock@0.2.1',
    '@upstash/realtime@1.1.0',
    'next@16.5.3',
    'react@19.3.1',
    'react-dom@19.3.1',
    'jest@30.5.2',
    'jest-environment-jsdom@30.5.2',
    'happy-dom@21.0.3',
    'vitest@5.1.2',
    'dotenv@18.0.10',
    'mocha@12.0.3',
    'redis-memory-server@0.17.1',
    'typescript@5.9.3',
  );
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));
