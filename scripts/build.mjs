/**
 * Builds dist, one process for each step. With `--if-changed` it does nothing if dist is complete and no
 * input has changed. `--no-types` leaves out the type declarations, which take most of the time, and which
 * only the users of the package need.
 *
 * npm runs that form before `npm start`, the tests and the benchmarks, and as `prepare`: after
 * `npm install` in a clone, and when another project installs respd from git. So this file imports no
 * package, and says what to do when a build is not possible.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { installHelp } from '../bin/install-help.cjs';
import { isBuilt, stamped } from './build-stamp.mjs';
import { BUNDLE_STEPS, DECLARATIONS_STEP, ROLLDOWN } from './build-steps.mjs';

const { env } = process;
const isPrepare = env['npm_lifecycle_event'] === 'prepare';
const isForced = !process.argv.includes('--if-changed');
const typeSteps = process.argv.includes('--no-types') ? [] : [DECLARATIONS_STEP];

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
if (!existsSync(ROLLDOWN)) {
  if (isForced || !existsSync('dist/main.js')) reportMissingTools();
} else if (isForced || !isBuilt()) {
  checkNodeVersion();
  stamped(() => build([...BUNDLE_STEPS, ...typeSteps]));
} else if (typeSteps.length > 0 && !existsSync('dist/index.d.ts')) {
  stamped(() => build(typeSteps));
}

function fail(message) {
  console.error(message);
  process.exit(1);
}

function reportMissingTools() {
  const reason = 'respd cannot be built, because its devDependencies were not installed.';
  const hint = `${reason} Run \`npm install --include=dev\`.`;
  if (!isPrepare) fail(hint);
  // npm before version 12 passes --global on to the installation in its temporary clone.
  const isGlobal = env['npm_config_global'] === 'true' || env['npm_config_location'] === 'global';
  const isDependency = /[\\/]node_modules[\\/]/.test(process.cwd());
  if (isGlobal || isDependency) fail(installHelp(reason));
  // `npm install --omit=dev` in a clone must not fail: dist may be copied in afterwards.
  console.error(hint);
}

/** On an older Node.js, the build tools may fail with a message that does not name the cause. */
function checkNodeVersion() {
  const { node } = process.versions;
  if (Number.parseInt(node, 10) >= 26) return;
  const reason = `Building respd needs Node.js 26 or later, and this is ${node}.`;
  fail(installHelp(reason, 'npx --yes --package node@26 --call "npm ci && npm pack"'));
}

/** @param {{ title: string, args: string[] }[]} steps */
function build(steps) {
  for (const [i, { title, args }] of steps.entries()) {
    showProgress(`Building respd (${i + 1}/${steps.length}): ${title}`);
    const result = spawnSync(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit'] });
    if (result.status !== 0) fail(`The build of respd failed while ${title}.`);
  }
}

/** Package managers hide the output of a dependency's scripts, so this goes to the terminal if there is one. */
function showProgress(line) {
  if (isPrepare && !process.stderr.isTTY) {
    try {
      return writeFileSync('/dev/tty', `\r${line}\n`, { flag: 'r+' });
    } catch {
      // There is no controlling terminal.
    }
  }
  console.error(line);
}
