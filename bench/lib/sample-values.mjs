/**
 * Real files as cache values. By default they are the package.json files of the installed packages, and the HTML
 * manuals of Node.js and npm. SAMPLE_JSON and SAMPLE_HTML name other directories, separated like PATH.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const PREFIX = join(process.execPath, '../..');
const NPM = join(PREFIX, 'lib/node_modules/npm');
const KINDS = {
  json: {
    directories: [fileURLToPath(new URL('../../node_modules', import.meta.url)), NPM],
    minBytes: 600,
    maxBytes: 3000,
  },
  html: {
    directories: [join(PREFIX, 'share/doc/nodejs'), NPM],
    minBytes: 20_000,
    maxBytes: 90_000,
  },
};

/** @param {keyof typeof KINDS} kind @returns {Buffer[]} distinct values */
export function sampleValues(kind) {
  const variable = `SAMPLE_${kind.toUpperCase()}`;
  const { directories, maxBytes, minBytes } = KINDS[kind];
  const texts = (process.env[variable]?.split(delimiter) ?? directories.filter(existsSync))
    .flatMap((root) =>
      readdirSync(root, { recursive: true, encoding: 'utf8' }).map((name) => join(root, name)),
    )
    .filter((path) => {
      const size = path.endsWith(`.${kind}`) ? statSync(path).size : 0;
      return size >= minBytes && size <= maxBytes;
    })
    .sort()
    .map((path) => readFileSync(path, 'latin1'));
  if (texts.length === 0) throw new Error(`Set ${variable} to a directory with .${kind} files.`);
  return [...new Set(texts)].map((text) => Buffer.from(text, 'latin1'));
}
