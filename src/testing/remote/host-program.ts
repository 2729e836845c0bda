/** What it takes to start dist/respd-host.js (controls/worker-main.ts) as a thread or a process. */
import { existsSync } from 'node:fs';
import { type CreateServerOptions, expect, expectOptions } from '../../library/own-options.js';
import { builtFile } from '../../platform/built-file.js';
import { childEnvironment } from '../../platform/processes.js';

/** @throws Error if another bundler has moved respd's code, or the package is gone */
export function hostProgram(): string {
  const file = builtFile('respd-host.js');
  if (existsSync(file)) return file;
  throw new Error(
    `${file} is missing. If respd is bundled, mark it as an external package. If it was removed, reinstall it.`,
  );
}

/** The caller's preloads, such as a test setup, must not run in the host. Yarn PnP cannot do without its own. */
export function hostEnvironment(): NodeJS.ProcessEnv {
  const preloads = 'pnp' in process.versions ? {} : { NODE_OPTIONS: '' };
  return { ...childEnvironment(), ...preloads };
}

/** Whether these options make the server call the caller's code synchronously. */
export function needsCallersThread({ clock, random }: CreateServerOptions): boolean {
  return clock === 'date' || random !== undefined;
}

/** @throws ConfigError for options that cannot work in another thread */
export function expectPortable(options: CreateServerOptions): void {
  expectOptions(options);
  const why = 'because the server runs in another thread';
  expect('clock', options.clock !== 'date', `'real' or 'manual', ${why}`);
  expect('random', options.random === undefined, `no function, ${why}`);
}
