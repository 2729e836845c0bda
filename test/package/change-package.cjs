/**
 * What an upgrade or a removal does to an installed package. Each function takes the package's folder. The
 * files of the "other build" end any process that runs them.
 */
const fs = require('node:fs');
const { dirname, join } = require('node:path');

const filesOf = (root) =>
  fs.readdirSync(join(root, 'dist')).map((name) => join(root, 'dist', name));

function writeOtherBuild(files) {
  for (const file of files)
    fs.writeFileSync(file.replace(/-[\da-f]{8}(?=\.[a-z.]+$)/, '-00000000'), 'process.exit(99);');
}

module.exports = {
  deleted: (root) => fs.rmSync(dirname(root), { recursive: true }),
  replaced(root) {
    const files = filesOf(root);
    fs.renameSync(root, `${root}-old`);
    fs.mkdirSync(join(root, 'dist'), { recursive: true });
    writeOtherBuild(files);
  },
  overwritten: (root) => writeOtherBuild(filesOf(root)),
  /** Leaves a third of the files empty, a third cut short, and a third whole. */
  'half copied'(root) {
    for (const [i, file] of [join(root, 'package.json'), ...filesOf(root)].entries())
      fs.truncateSync(file, Math.floor((fs.statSync(file).size * (i % 3)) / 2));
  },
};
