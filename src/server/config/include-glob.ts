/**
 * The files that an `include` names: one path, or all that match a shell pattern, sorted.
 *
 * Patterns are those of glob(3): `*`, `?` and `[...]` match within one path component, and none of
 * them matches a leading dot.
 */
import { join, parse } from 'node:path';
import { globMatchText } from '../../text/glob.js';
import { ConfigError } from './config-error.js';
import { type ConfigFiles, FileFailure } from './host.js';

const PATTERN_CHARACTERS = /[*?[]/;

/** Whether a path is a pattern, which may match nothing without that being an error. */
export function isPathPattern(path: string): boolean {
  return PATTERN_CHARACTERS.test(path);
}

/**
 * The existing paths that an absolute pattern matches, in the order of their names.
 * @throws ConfigError: a directory can't be read, so that files may be missed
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
      // A wildcard that is meant for directories also matches the files beside them.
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
  // glob(3) negates a class with `!`, Redis's own patterns with `^`.
  const pattern = component.replaceAll('[!', '[^');
  return names
    .filter((name) => !name.startsWith('.') || component.startsWith('.'))
    .filter((name) => globMatchText(pattern, name))
    .sort()
    .map((name) => join(directory, name));
}
