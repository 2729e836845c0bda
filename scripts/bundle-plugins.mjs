/**
 * Rolldown plugins for lazy loading (src/platform/on-demand.ts, embedded.ts and chunk-loader.cjs). A plugin
 * that edits code must keep the source map valid: it returns a map from `transform`, and uses
 * `replaceInChunk` in `generateBundle`.
 */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { RolldownMagicString } from 'rolldown';
import { minifySync } from 'rolldown/utils';
import { embeddedFile, embeddedFolder } from '../build/platform/embedded.js';
import { chunksOf, replaceInChunk } from './source-maps.mjs';
import { ID } from './upgrade-plugins.mjs';

const NAMED_IMPORT = /^(import|export) \{([^}]*)\} from ['"](\.[^'"]*)['"];$/gm;
const AWAITED_IMPORT = /await import\(['"](\.[^'"]*)['"]\)/g;
const PACKAGE_IMPORT = /^import (?:\{ (\w+)(?: as (\w+))? \}|(\w+)) from ['"]([^.][^'"]*)['"];$/gm;
const EMBEDDED_CALL = /\b(embeddedFile|embeddedFolder)\("([^"]+)"\)/g;
/** Imports of the modules that tests often stub. */
const STUBBED_IMPORT = /(?<=^let \w+ = )require\(("node:(?:child_process|crypto|fs|net|os)")\)/gm;
/** The prefixes of generated modules' IDs. */
const PACKAGE = '\0package:';
const EMBEDDED = '\0embedded:';
const LOADER = `chunk-loader-${ID}.cjs`;
/** The module of each lazily loaded chunk, by chunk name. */
const sources = new Map();

const asName = (path) => path.replace(/\W+/g, '-').replace(/^-/, '');

/** A package's script is minified. Its license is in LICENSES.txt. */
function literalOf(reader, path) {
  const value = { embeddedFile, embeddedFolder }[reader](path);
  if (!/^node_modules\/.*\.js$/.test(path)) return JSON.stringify(value);
  // Only a module's top-level names are private.
  return JSON.stringify(minifySync(path, value, { module: /^export /m.test(value) }).code);
}

/**
 * Moves the module that exports `name` to its own chunk, and turns `onDemand(name)` into a `require`.
 * For a package, that chunk only imports the package.
 */
export const onDemand = {
  name: 'on-demand',
  resolveId: (id) => (id.startsWith(PACKAGE) ? id : null),
  load(id) {
    if (!id.startsWith(PACKAGE)) return null;
    const [path, name] = id.slice(PACKAGE.length).split('#');
    return `import { ${name} as imported } from '${path}'; export const value = imported;`;
  },
  transform: {
    filter: { code: 'onDemand(' },
    async handler(source, importer) {
      const code = new RolldownMagicString(source);
      for (const [line, , list, path] of source.matchAll(NAMED_IMPORT)) {
        const names = list.match(/\w+/g) ?? [];
        const wanted = names.filter((name) => source.includes(`onDemand(${name})`));
        if (wanted.length === 0) continue;
        if (wanted.length < names.length) this.error(`Only some names are on demand: ${line}`);
        const { id } = await this.resolve(path, importer);
        const name = relative('build', id)
          .replace(/[\\/]/g, '-')
          .replace(/(-index)?\.js$/, '');
        // Rolldown would write both chunks to the same file.
        if ((sources.get(name) ?? id) !== id) this.error(`Two files on demand are called ${name}`);
        sources.set(name, id);
        const file = this.emitFile({ type: 'chunk', id, name });
        code.replace(line, '');
        for (const each of names) {
          code.replaceAll(`onDemand(${each})`, `requireChunk("${file}").${each}`);
        }
      }
      for (const [line, name = 'default', alias, whole, path] of source.matchAll(PACKAGE_IMPORT)) {
        const call = `onDemand(${whole ?? alias ?? name})`;
        if (!source.includes(call)) continue;
        const id = `${PACKAGE}${path}#${name}`;
        const file = this.emitFile({ type: 'chunk', id, name: `package-${asName(path)}` });
        code.replace(line, '').replaceAll(call, `requireChunk("${file}").value`);
      }
      return { code: code.toString(), map: code.generateMap({ hires: true }).toString() };
    },
  },
  generateBundle(_options, bundle) {
    for (const chunk of chunksOf(bundle)) {
      replaceInChunk(bundle, chunk, /requireChunk\("([^"]+)"\)/g, (_, file) => {
        return `require("./${this.getFileName(file)}")`;
      });
    }
  },
};

/** Turns the calls of src/platform/embedded.ts into chunks that hold their results. Needs `onDemand`. */
export const embedded = {
  name: 'embedded',
  resolveId: (id) => (id.startsWith(EMBEDDED) ? id : null),
  load(id) {
    if (!id.startsWith(EMBEDDED)) return null;
    const [path, reader] = id.slice(EMBEDDED.length).split('#');
    return `export const value = ${literalOf(reader, path)};`;
  },
  transform: {
    filter: { code: 'platform/embedded.js' },
    handler(source) {
      const code = new RolldownMagicString(source);
      for (const [call, reader, path] of source.matchAll(EMBEDDED_CALL)) {
        const id = `${EMBEDDED}${path}#${reader}`;
        const file = this.emitFile({ type: 'chunk', id, name: `embedded-${asName(path)}` });
        code.replace(call, `requireChunk("${file}").value`);
      }
      return { code: code.toString(), map: code.generateMap({ hires: true }).toString() };
    },
  },
};

/** Replaces the calls of src/platform/embedded.ts with their results, in a bundle that has no lazy chunks. */
export const inlined = {
  name: 'inlined',
  transform: {
    filter: { code: 'platform/embedded.js' },
    handler(source) {
      const code = new RolldownMagicString(source);
      for (const [call, reader, path] of source.matchAll(EMBEDDED_CALL))
        code.replace(call, literalOf(reader, path));
      return { code: code.toString(), map: code.generateMap({ hires: true }).toString() };
    },
  },
};

/**
 * Makes the chunks load each other through chunk-loader.cjs instead of the host's module registry. Each
 * chunk becomes a function, and each input gets a file NAME.cjs that loads its chunk. List this plugin after
 * those that read or write `require` calls.
 */
export function ownRegistry(inputs) {
  const load = (file) => `("${file}", () => require("./${file}"))`;
  return {
    name: 'own-registry',
    outputOptions: (options) => ({
      ...options,
      entryFileNames: ({ name }) => `[name]${name in inputs ? '-entry' : ''}-${ID}.cjs`,
    }),
    generateBundle(_options, bundle) {
      const emit = (fileName, source) => this.emitFile({ type: 'asset', fileName, source });
      for (const chunk of chunksOf(bundle)) {
        replaceInChunk(bundle, chunk, /\brequire\("\.\/([^"]+)"\)/g, (call, file) => {
          return file in bundle ? `$load${load(file)}` : call;
        });
        replaceInChunk(bundle, chunk, STUBBED_IMPORT, (_call, name) => `$load.builtin(${name})`);
        if (!chunk.code.startsWith('"use strict";\n')) this.error(`Not strict: ${chunk.fileName}`);
        if (!chunk.fileName.startsWith('embedded-') && /\bimport\(["'`]/.test(chunk.code))
          this.error(`Cached code can't import(): ${chunk.fileName}`);
        // The first line has no mappings. The parentheses make V8 compile the function in one pass.
        chunk.code = chunk.code
          .replace('\n', ' module.exports = (function (module, exports, $load) {\n')
          .replace(/(\n\/\/# sourceMappingURL=.*)?$/, '\n});$1');
        if (!chunk.fileName.endsWith(`-entry-${ID}.cjs`)) continue;
        const names = chunk.exports.filter((name) => name !== 'default');
        const lines = [
          '"use strict";',
          // Vite's dev server runs the files of a package in `ssr.noExternal` as ES modules.
          'if (typeof module === "object") {',
          `\tmodule.exports = require("./${LOADER}")${load(chunk.fileName)};`,
          '}',
          // Node.js reads the names for `import { … }` from this statement.
          `0 && (module.exports = { ${names.join(', ')} });\n`,
        ];
        emit(`${chunk.name}.cjs`, lines.join('\n'));
      }
      for (const name of ['chunk-loader', 'code-cache'])
        emit(`${name}-${ID}.cjs`, readFileSync(new URL(`${name}.cjs`, import.meta.url), 'utf8'));
    },
  };
}

/** A code-splitting group: `root` and all its static imports, direct or indirect, form one chunk. */
export function chunkFrom(root, name) {
  let reached;
  return {
    debugName: name,
    name(id, context) {
      if (reached === undefined) {
        reached = new Set([root]);
        for (const each of reached) {
          for (const next of context.getModuleInfo(each)?.importedIds ?? []) reached.add(next);
        }
      }
      return reached.has(id) ? name : null;
    },
  };
}

/**
 * Copies each import from another chunk into a local constant, unless it is declared with `let`. Rolldown
 * would call a getter at each use, and V8 does not inline getters on an object that has hundreds of them.
 */
export const constantImports = {
  name: 'constant-imports',
  generateBundle(_options, bundle) {
    const variables = new Map(
      chunksOf(bundle).map(({ code, fileName }) => [
        fileName,
        new Set(code.match(/(?<=^let )\w+/gm)),
      ]),
    );
    for (const chunk of chunksOf(bundle)) {
      const imports = chunk.code.matchAll(/^const (require_\w+) = require\("\.\/([^"]+)"\);$/gm);
      for (const [index, [line, object, file]] of [...imports].entries()) {
        const changing = variables.get(file);
        const used = new Set();
        replaceInChunk(bundle, chunk, new RegExp(`\\b${object}\\.([\\w$]+)`, 'g'), (use, name) => {
          if (changing.has(name.replace(/\$\d+$/, ''))) return use;
          // A short prefix, because the bundle has thousands of these names.
          const constant = `$${index}$${name}`;
          used.add(`${name}: ${constant}`);
          return constant;
        });
        replaceInChunk(bundle, chunk, line, () => `${line} const { ${[...used]} } = ${object};`);
      }
    }
  },
};

/**
 * Makes an ES module entry point take its imports from the CommonJS bundle. A static import stays one, so
 * that other bundlers follow it. It has no default export in Vite's dev server (see `ownRegistry`).
 * @param fileOf maps an import path to the CommonJS file that exports it, or to undefined to bundle it
 */
export function fromCommonJs(fileOf) {
  const required = (file) => `createRequire(import.meta.url)('./${file}')`;
  return {
    name: 'from-common-js',
    resolveId: (id) => (/^\.\/[\w-]+\.cjs$/.test(id) ? { id, external: true } : null),
    transform(source) {
      const imports = new Set(["import { createRequire } from 'node:module';"]);
      const code = source
        .replace(AWAITED_IMPORT, (call, path) => {
          const file = fileOf(path);
          return file === undefined ? call : required(file);
        })
        .replace(NAMED_IMPORT, (line, verb, list, path) => {
          const file = fileOf(path);
          if (file === undefined) return line;
          const name = file.replace(/\W/g, '_');
          imports.add(`import * as ${name} from './${file}';`);
          const constant = `const {${list}} = ${name}.default ?? ${required(file)};`;
          return verb === 'export' ? `export ${constant}` : constant;
        });
      if (code === source) return null;
      // `map: null` keeps the existing map, which is right because no line has moved.
      return { code: [code, ...imports].join('\n'), map: null };
    },
  };
}
