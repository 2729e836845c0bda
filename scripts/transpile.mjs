/**
 * Build step: strips the types from each file of src, and writes it to build with a source map. Oxc does
 * that file by file, without a type check (`npm run typecheck`), with the options of tsconfig.json.
 *
 * The web UI goes to build/page instead, with its HTML and CSS and without source maps. The server embeds
 * that folder, and the browser loads each file as an ES module.
 */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { TsconfigCache, transformSync } from 'rolldown/utils';
import { isStray, listFolder } from './project-files.mjs';

/** AssemblyScript: see compile-kernels.mjs. */
const KERNELS = join('datastructs', 'simd', 'assembly');
const OPTIONS = { target: 'node26', sourcemap: true, tsconfig: true };
const PAGE = join('web', 'page');
const PAGE_OUTPUT = join('build', 'page');
/** Only the types are removed. Class fields stay, as tsconfig.page.json assumes. */
const PAGE_OPTIONS = { tsconfig: false };

// A file that was deleted from src must not be served.
rmSync(PAGE_OUTPUT, { recursive: true, force: true });
cpSync(join('src', PAGE), PAGE_OUTPUT, {
  recursive: true,
  filter: (path) => !path.endsWith('.ts') && !isStray(basename(path)),
});

const tsconfigs = new TsconfigCache();
for (const name of listFolder('src', { recursive: true })) {
  if (!name.endsWith('.ts') || name.endsWith('.d.ts') || name.startsWith(KERNELS)) continue;
  const source = resolve('src', name);
  const text = readFileSync(source, 'utf8');
  const isPage = name.startsWith(PAGE + sep);
  const { code, map, errors } = transformSync(
    source,
    text,
    isPage ? PAGE_OPTIONS : OPTIONS,
    tsconfigs,
  );
  if (errors.length > 0) {
    for (const error of errors) console.error(error.message);
    process.exitCode = 1;
    continue;
  }
  const path = isPage ? join(PAGE_OUTPUT, relative(PAGE, name)) : join('build', name);
  const target = path.replace(/\.ts$/, '.js');
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, code);
  if (!isPage)
    writeFileSync(`${target}.map`, JSON.stringify({ ...map, sourcesContent: undefined }));
}
