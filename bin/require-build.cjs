/**
 * Ends the process with instructions if dist is missing.
 *
 * dist is not in git. A package manager that does not run the `prepare` script (Bun, or any with
 * `--ignore-scripts`) still reports success, so the programs in this folder are what tells the user.
 */
const { existsSync } = require('node:fs');

if (!existsSync(`${__dirname}/../dist/main.js`)) {
  const reason = 'respd was installed from git, but the package manager did not run its build.';
  console.error(require('./install-help.cjs').installHelp(reason));
  process.exit(1);
}
