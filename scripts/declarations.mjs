/**
 * Build step: bundles the types of the public API into dist/index.d.ts and dist/index.d.cts. tsc's own
 * declarations are hundreds of files, and would expose internal types.
 */
import { writeFileSync } from 'node:fs';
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
