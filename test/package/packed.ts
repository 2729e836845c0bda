/** Packs respd as for the registry, and holds the settings of the projects that install it. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { RESPD_VERSION } from '../../src/platform/version.js';
import { execFileSync } from '../support/run-sync.js';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** An argument for `env` that keeps a command's processes away from port 6379. */
export const PORT_GUARD = `NODE_OPTIONS=--require=${JSON.stringify(join(ROOT, 'test/package/port-guard.cjs'))}`;
/** Pins the dependencies of the installed packages. Move it forward when you upgrade one, or one of respd's. */
export const PUBLISHED_BEFORE = '2027-01-07';

export const tarballIn = (folder: string) => join(folder, `respd-${RESPD_VERSION}.tgz`);

export function pack(folder: string): void {
  execFileSync('npm', ['pack', '--silent', '--pack-destination', folder], { cwd: ROOT });
}
