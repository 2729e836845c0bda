/**
 * Text files that are part of the bundle, so that nothing is read from beside the code: another
 * bundler may have moved it, or it may be in a zip archive (Yarn PnP).
 *
 * The build (scripts/bundle-plugins.mjs) replaces each call, whose argument must be a string
 * literal, with a lazily loaded chunk. These functions run only when the sources run directly (tests).
 * Paths are relative to the root of the repository.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { URL } from 'node:url';

const ROOT = '../../';

export function embeddedFile(path: string): string {
  return readFileSync(new URL(ROOT + path, import.meta.url), 'utf8');
}

/** The files in a folder and its subfolders, by relative path. */
export function embeddedFolder(path: string): Readonly<Record<string, string>> {
  const files: Record<string, string> = {};
  for (const entry of readdirSync(new URL(ROOT + path, import.meta.url), { withFileTypes: true })) {
    const inner = `${path}/${entry.name}`;
    if (!entry.isDirectory()) files[entry.name] = embeddedFile(inner);
    else {
      for (const [name, text] of Object.entries(embeddedFolder(inner)))
        files[`${entry.name}/${name}`] = text;
    }
  }
  return files;
}
