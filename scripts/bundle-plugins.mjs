/** What rolldown.config.js needs to have parts of the server read on demand (src/platform/on-demand.ts). */
import { relative } from 'node:path';

const NAMED_IMPORT = /^(import|export) \{([^}]*)\} from ['"](\.[^'"]*)['"];$/gm;
/** By the names of their chunks. */
const sources = new Map();

/** `onDemand(name)` becomes a `require` of a file that has what `name` is imported from. */
export const onDemand = {
  name: 'on-demand',
  transform: {
    filter: { code: 'onDemand(' },
    async handler(source, importer) {
      let code = source;
      for (const [line, , list, path] of source.matchAll(NAMED_IMPORT)) {
        const names = list.match(/\w+/g) ?? [];
        const wanted = names.filter((name) => source.includes(`onDemand(${name})`));
        if (wanted.length === 0) continue;
        if (wanted.length < names.length) this.error(`Only some names are on demand: ${line}`);
        const { id } = await this.resolve(path, importer);
        const name = relative('build', id)
          .replace(/[\\/]/g, '-')
          .replace(/(-index)?\.js$/, '');
        // Rolldown would give both the same file.
        if ((sources.get(name) ?? id) !== id) this.error(`Two files on demand are called ${name}`);
        sources.set(name, id);
        const file = this.emitFile({ type: 'chunk', id, name });
        code = code.replace(line, '');
        for (const each of names) {
          code = code.replaceAll(`onDemand(${each})`, () => `requireChunk("${file}").${each}`);
        }
      }
      return code;
    },
  },
  generateBundle(_options, bundle) {
    for (const chunk of chunksOf(bundle)) {
      chunk.code = chunk.code.replace(/requireChunk\("([^"]+)"\)/g, (_, file) => {
        return `require("./${this.getFileName(file)}")`;
      });
    }
  },
};

/** Puts all that `root` imports at once into one chunk. */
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
 * What one chunk takes of another becomes a constant of its own. Rolldown asks a getter at each use, which
 * V8 can't see through in an object with hundreds of them.
 */
export const constantImports = {
  name: 'constant-imports',
  generateBundle(_options, bundle) {
    for (const chunk of chunksOf(bundle)) {
      const imports = chunk.code.matchAll(/^const (require_\w+) = require\("\.\/([^"]+)"\);$/gm);
      for (const [line, object, file] of imports) {
        const changing = new Set(bundle[file].code.match(/(?<=^let )\w+/gm));
        const used = new Set();
        const code = chunk.code.replace(
          new RegExp(`\\b${object}\\.([\\w$]+)`, 'g'),
          (use, name) => {
            if (changing.has(name.replace(/\$\d+$/, ''))) return use;
            used.add(`${name}: ${object}$${name}`);
            return `${object}$${name}`;
          },
        );
        chunk.code = code.replace(line, () => `${line}\nconst { ${[...used]} } = ${object};`);
      }
    }
  },
};

/**
 * An ES module takes what it imports from the CommonJS files.
 * @param fileOf which of them has what is at a path; undefined: none, it is bundled
 */
export function fromCommonJs(fileOf) {
  return {
    name: 'from-common-js',
    transform(source) {
      const code = source.replace(NAMED_IMPORT, (line, verb, list, path) => {
        const file = fileOf(path);
        if (file === undefined) return line;
        const constant = `const {${list}} = createRequire(import.meta.url)('./${file}');`;
        return verb === 'export' ? `export ${constant}` : constant;
      });
      return code === source ? null : `${code}\nimport { createRequire } from 'node:module';`;
    },
  };
}

function chunksOf(bundle) {
  return Object.values(bundle).filter(({ type }) => type === 'chunk');
}
