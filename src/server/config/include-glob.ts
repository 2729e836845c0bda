/**
 * Expands the glob pattern of an `include` to a sorted list of files.
 *
 * The syntax is that of glob(3): `*`, `?` and `[...]` match within one path component, and never match a
 * leading dot.
 */
import { join, parse } from 'node:path';
import { globMatchText } from '../../text/glob.js';
import { ConfigError } from './config-error.js';
import { type ConfigFiles, FileFailure } from './host.js';

const PATTERN_CHARACTERS = /[*?[]/;

/** Whether a path is a glob pattern. A pattern that matches nothing is not an error. */
export function isPathPattern(path: string): boolean {
  return PATTERN_CHARACTERS.test(path);
}

/**
 * Returns the existing paths that match an absolute pattern, sorted by name.
 * @throws ConfigError if a directory cannot be read, because files could then be missed
 */
export function matchingPaths(pattern: string, files: ConfigFiles): string[] {
  const { root } = parse(pattern);
  const components = pattern
    .slice(root.length)
    .split(/[\\/]/)
    .filter((part) => part !== '');
  let paths = [root];
  for (const [i, component] of components.entries()) {
    const followsWildcard = components.slice(0, i).some(isPathPattern);
    paths = paths.flatMap((directory) => {
      const found = entriesMatching(directory, component, files);
      if (!(found instanceof FileFailure)) return found;
      // A wildcard that is meant for directories also matches regular files, which are skipped.
      if (found.code === 'ENOENT' || (found.code === 'ENOTDIR' && followsWildcard)) return [];
      throw new ConfigError(
        'UNREADABLE_FILE',
        `Fatal error, can't look for config files in '${join(directory, component)}': ${found.reason}`,
      );
    });
  }
  return paths;
}

function entriesMatching(
  directory: string,
  component: string,
  files: ConfigFiles,
): string[] | FileFailure {
  if (!isPathPattern(component)) {
    const path = join(directory, component);
    return files.tryFind(path) ?? [path];
  }
  const names = files.list(directory);
  if (names instanceof FileFailure) return names;
  // glob(3) negates a character class with `!`, and Redis's patterns do so with `^`.
  const pattern = component.replaceAll('[!', '[^');
  return names
    .filter((name) => !name.startsWith('.') || component.startsWith('.'))
    .filter((name) => globMatchText(pattern, name))
    .sort()
    .map((name) => join(directory, name));
}
