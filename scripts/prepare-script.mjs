/**
 * Turns the `prepare` script of package.json `off` before packing, and `on` afterwards, by renaming it.
 * An installation from git needs the script. From a tarball it never runs, but npm warns of it.
 *
 * If packing fails in between, run `npm run postpack`.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { isBuilt, stamped } from './build-stamp.mjs';

const key = process.argv[2] === 'on' ? '"prepare":' : '"prepare:off":';
const manifest = readFileSync('package.json', 'utf8').replace(/"prepare(:off)?":/, key);
const wasBuilt = isBuilt();
// Atomically, because every process that starts from this folder reads the file.
writeFileSync('package.json~', manifest);
renameSync('package.json~', 'package.json');
// The file is an input of the build, but this change does not outdate it.
if (wasBuilt) stamped(() => {});
