/**
 * Rolldown plugins for lazy loading (src/platform/on-demand.ts). A plugin that edits code must keep the
 * source map valid: it returns a map from `transform`, and uses `replaceInChunk` in `generateBundle`.
 */
import { relative } from 'node:path';
import { RolldownMagicString } from 'rolldown';
import { chunksOf, replaceInChunk } from './source-maps.mjs';

const NAMED_IMPORT = /^(import|export) \{([^}]*)\} from ['"](\.[^'"]*)['"];$/gm;
const AWAITED_IMPORT = /await import\(['"](\.[^'"]*)['"]\)/g;
/** The module of each lazily loaded chunk, by chunk name. */
const sources = new Map();

/** Moves the module that exports `name` to its own chunk, and turns `onDemand(name)` into a `require`. */
export const onDemand = {
  name: 'on-demand',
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
    for (const chunk of chunksOf(bundle)) {
      const imports = chunk.code.matchAll(/^const (require_\w+) = require\("\.\/([^"]+)"\);$/gm);
      for (const [line, object, file] of imports) {
        const changing = new Set(bundle[file].code.match(/(?<=^let )\w+/gm));
        const used = new Set();
        replaceInChunk(bundle, chunk, new RegExp(`\\b${object}\\.([\\w$]+)`, 'g'), (use, name) => {
          if (changing.has(name.replace(/\$\d+$/, ''))) return use;
          used.add(`${name}: ${object}$${name}`);
          return `${object}$${name}`;
        });
        replaceInChunk(bundle, chunk, line, () => `${line} const { ${[...used]} } = ${object};`);
      }
    }
  },
};

/**
 * Makes an ES module entry point `require` its imports from the CommonJS bundle.
 * @param fileOf maps an import path to the CommonJS file that exports it, or to undefined to bundle it
 */
export function fromCommonJs(fileOf) {
  return {
    name: 'from-common-js',
    transform(source) {
      const required = source.replace(AWAITED_IMPORT, (call, path) => {
        const file = fileOf(path);
        return file === undefined ? call : `createRequire(import.meta.url)('./${file}')`;
      });
      const code = required.replace(NAMED_IMPORT, (line, verb, list, path) => {
        const file = fileOf(path);
        if (file === undefined) return line;
        const constant = `const {${list}} = createRequire(import.meta.url)('./${file}');`;
        return verb === 'export' ? `export ${constant}` : constant;
      });
      if (code === source) return null;
      // `map: null` keeps the existing map, which is right because no line has moved.
      return { code: `${code}\nimport { createRequire } from 'node:module';`, map: null };
    },
  };
}
