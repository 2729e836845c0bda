/** Projects whose copy of respd changes while they run (change-package.cjs). */
import { cpSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { distFile } from '../support/dist.js';
import changes from './change-package.cjs';

export const CHANGES = Object.keys(changes);

/** Installs the built package without its dependencies. @returns its folder */
export function installInto(project: string): string {
  const root = join(project, 'node_modules/respd');
  cpSync(distFile(''), join(root, 'dist'), { recursive: true });
  cpSync('package.json', join(root, 'package.json'));
  return root;
}

/** A CommonJS expression that loads respd, changes its files, uses every feature, and resolves to the warnings. */
export function featuresAfter(change: string, root: string): string {
  const load = (...path: string[]) => `require(${JSON.stringify(resolve(...path))})`;
  return `(async () => {
    const respd = ${load(root, 'dist/index.cjs')};
    ${load('test/package/change-package.cjs')}['${change}'](${JSON.stringify(root)});
    return (await ${load('test/package/every-feature.cjs')}(respd)).warnings;
  })()`;
}
