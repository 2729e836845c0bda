/**
 * Build step: bundles the types of the public API into dist/index.d.ts and dist/index.d.cts. tsc's own
 * declarations are hundreds of files, and would expose internal types. The other entry points get tsc's
 * declarations, which may import only types that index.ts exports.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { generateDtsBundle } from 'dts-bundle-generator';

const path = (/** @type {string} */ name) => fileURLToPath(new URL(`../${name}`, import.meta.url));

const [types] = generateDtsBundle(
  [
    {
      filePath: path('build/types/index.d.ts'),
      output: { noBanner: true, exportReferencedTypes: false },
    },
  ],
  { preferredConfigPath: path('tsconfig.build.json') },
);
// `await using` needs this lib, which the user's tsconfig may not include.
const text = `/// <reference lib="esnext.disposable" />\n${types}`;
for (const name of ['index.d.ts', 'index.d.cts']) writeFileSync(path(`dist/${name}`), text);

/** Makes vitest check the options in `provide: { respd }`. src cannot declare this without importing vitest. */
const PROVIDED = `import type {} from 'vitest';
declare module 'vitest' {
    interface ProvidedContext {
        respd: CreateServerOptions;
    }
}
`;

// TypeScript finds the declarations of NAME.js in NAME.d.ts, and those of NAME.cjs in NAME.d.cts.
for (const file of Object.values(JSON.parse(readFileSync(path('package.json'), 'utf8')).exports)) {
  const [, name, c] = /^\.\/dist\/(.*)\.(c?)js$/.exec(typeof file === 'string' ? file : '') ?? [];
  if (name === undefined) continue;
  const own = readFileSync(path(`build/types/runners/${name}.d.ts`), 'utf8')
    .replace(/from '\.\.\/[^']*'/g, `from './index.${c}js'`)
    // A default export becomes `module.exports`.
    .replace(/^export default (function (\w+).*)^export \{\};/ms, 'declare $1export = $2;');
  writeFileSync(path(`dist/${name}.d.${c}ts`), name === 'vitest' ? own + PROVIDED : own);
}
