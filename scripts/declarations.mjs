/**
 * Build step: bundles the types of the public API into dist/index.d.cts, as one file for a
 * reader. tsc's own declarations are hundreds of files, and would expose internal types. The other entry points
 * get tsc's declarations, which may import only types that index.ts exports.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { generateDtsBundle } from 'dts-bundle-generator';
import ts from 'typescript';
import { arranged } from './declaration-order.mjs';
import { directiveOptionsText } from './directive-types.mjs';

const path = (/** @type {string} */ name) => fileURLToPath(new URL(`../${name}`, import.meta.url));

/** The other entry points: the name of each, and 'c' if it is CommonJS. */
const RUNNERS = Object.values(JSON.parse(readFileSync(path('package.json'), 'utf8')).exports)
  .map((file) => typeof file === 'string' && /^\.\/dist\/(.*)\.(c?)js$/.exec(file)?.slice(1))
  .filter(Boolean);

const COMPUTED_DIRECTIVES = /(?<=^export type DirectiveOptions = )\{.*?^\}/ms;

/** Writes the declarations of these files to build/types, and of all that those import, without a type check. */
function emitDeclarations(/** @type {string[]} */ roots) {
  const overrides = {
    noEmit: false,
    noCheck: true,
    incremental: false,
    declaration: true,
    emitDeclarationOnly: true,
    outDir: path('build/types'),
  };
  const config = ts.getParsedCommandLineOfConfigFile(
    path('tsconfig.build.json'),
    overrides,
    ts.sys,
  );
  const ambient = config.fileNames.filter((name) => name.endsWith('.d.ts'));
  const host = ts.createCompilerHost(config.options);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseForTypeInfo;
  const program = ts.createProgram([...roots, ...ambient], config.options, host);
  const needed = new Set(roots);
  for (const source of needed) {
    const file = program.getSourceFile(source);
    const directives = () => directiveOptionsText(program.getTypeChecker(), file);
    const { diagnostics } = program.emit(file, (target, text) => {
      ts.sys.writeFile(target, text.replace(COMPUTED_DIRECTIVES, directives));
      for (const { fileName } of ts.preProcessFile(text).importedFiles) {
        if (fileName.startsWith('.'))
          needed.add(resolve(dirname(source), fileName.replace(/js$/, 'ts')));
      }
    });
    if (diagnostics.length > 0) throw new Error(ts.formatDiagnostics(diagnostics, host));
  }
}

emitDeclarations([
  path('src/index.ts'),
  ...RUNNERS.map(([name]) => path(`src/testing/runners/${name}.ts`)),
]);
const [types] = generateDtsBundle(
  [
    {
      filePath: path('build/types/index.d.ts'),
      output: { noBanner: true, exportReferencedTypes: true },
    },
  ],
  { preferredConfigPath: path('scripts/tsconfig.declarations.json') },
);
const index = readFileSync(path('src/index.ts'), 'utf8');
// `await using` needs this lib, which the user's tsconfig may not include.
const text = `/// <reference lib="esnext.disposable" />\n${arranged(types, index)}`;
writeFileSync(path('dist/index.d.cts'), text);
// An ES module can import the types of a CommonJS module. Under `module: node16`, the reverse is an error.
writeFileSync(path('dist/index.d.ts'), "export * from './index.cjs';\n");

/** Makes vitest check the options in `provide: { respd }`. src cannot declare this without importing vitest. */
const PROVIDED = `import type {} from 'vitest';
declare module 'vitest' {
    interface ProvidedContext {
        respd: CreateServerOptions;
    }
}
`;

// TypeScript finds the declarations of NAME.js in NAME.d.ts, and those of NAME.cjs in NAME.d.cts.
for (const [name, c] of RUNNERS) {
  const own = readFileSync(path(`build/types/testing/runners/${name}.d.ts`), 'utf8')
    .replace(/from '\.\.\/[^']*'/g, `from './index.${c}js'`)
    // A default export becomes `module.exports`.
    .replace(
      /^export default (function (\w+).*?)(export \{\};\n)?(?!.)/ms,
      'declare $1export = $2;\n',
    );
  writeFileSync(path(`dist/${name}.d.${c}ts`), name === 'vitest' ? own + PROVIDED : own);
}
