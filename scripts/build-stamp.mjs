/** Records when the last successful build started, and tells from that whether the build is current. */
import { existsSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';

const INPUT_FOLDERS = ['src', 'scripts'];
const INPUT_FILES = [
  'package.json',
  'package-lock.json',
  'rolldown.config.js',
  'tsconfig.json',
  'tsconfig.build.json',
];
/** Its mtime is the time at which the build started. */
const STAMP = 'build/.built';

/** Whether build and dist are newer than all of their inputs. Paths are relative to the working directory. */
export function isBuilt() {
  if (!existsSync(STAMP) || !existsSync('dist/main.js')) return false;
  const builtMs = statSync(STAMP).mtimeMs;
  // Directories are included because their mtime changes when a file is added or removed.
  const contents = INPUT_FOLDERS.flatMap((folder) =>
    readdirSync(folder, { recursive: true }).map((name) => `${folder}/${name}`),
  );
  return [...INPUT_FOLDERS, ...contents, ...INPUT_FILES].every(
    (path) => (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) < builtMs,
  );
}

/** Runs `build`, and stamps its result if it returns. */
export function stamped(build) {
  const began = new Date();
  rmSync(STAMP, { force: true });
  build();
  writeFileSync(STAMP, '');
  utimesSync(STAMP, began, began);
}
