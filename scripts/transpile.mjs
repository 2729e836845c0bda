/**
 * Build step: strips the types from each file of src, and writes it to build with a source map. Oxc does
 * that file by file, without a type check (`npm run typecheck`), with the options of tsconfig.json.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { TsconfigCache, transformSync } from 'rolldown/utils';

/** AssemblyScript: see compile-kernels.mjs. */
const KERNELS = join('datastructs', 'simd', 'assembly');
/** The target is the oldest Node.js on which the bundle runs. */
const OPTIONS = { target: 'node20.0', sourcemap: true, tsconfig: true };

const tsconfigs = new TsconfigCache();
for (const name of readdirSync('src', { recursive: true })) {
  if (!name.endsWith('.ts') || name.endsWith('.d.ts') || name.startsWith(KERNELS)) continue;
  const source = resolve('src', name);
  const text = readFileSync(source, 'utf8');
  const { code, map, errors } = transformSync(source, text, OPTIONS, tsconfigs);
  if (errors.length > 0) {
    for (const error of errors) console.error(error.message);
    process.exitCode = 1;
    continue;
  }
  const target = join('build', name.replace(/\.ts$/, '.js'));
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, code);
  writeFileSync(`${target}.map`, JSON.stringify({ ...map, sourcesContent: undefined }));
}
