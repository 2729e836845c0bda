/** Lists a folder of the project without the files that file browsers and editors leave in it. */
import { readdirSync } from 'node:fs';
import { sep } from 'node:path';

/** Hidden files, such as .DS_Store, ._a.ts and .#a.ts; Windows Explorer's files; backups. */
const STRAY = /^[.#]|^(Thumbs\.db|desktop\.ini)$|(~|\.(bak|orig|rej))$/i;

/** @param {string} name */
export const isStray = (name) => STRAY.test(name);

/** @param {string} folder @returns the relative paths of its files and folders */
export function listFolder(folder, { recursive = false } = {}) {
  return readdirSync(folder, { encoding: 'utf8', recursive }).filter(
    (path) => !path.split(sep).some(isStray),
  );
}
