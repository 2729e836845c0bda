/** The instructions that end each message about an installation that cannot build respd. */
const { version } = require('../package.json');

/** @param {string} reason @param {string} [build] the commands that make the tarball */
exports.installHelp = (reason, build = 'npm ci && npm pack') => `${reason}
Build a tarball and install that instead. This works with every package manager:

  git clone <URL of the repository> respd
  cd respd && ${build}

Then run \`npm install <path to>/respd-${version}.tgz\` in your project (or pnpm add, yarn add, bun add).
Add --global for the programs alone.`;
