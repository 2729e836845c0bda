/**
 * Source maps from the bundle back to the TypeScript files.
 *
 *     src/x.ts ── Oxc ──> build/x.js + map ── rolldown ──> dist/chunk.cjs + map ── replaceInChunk
 *
 * The maps resolve files and lines, not columns, and neither embed the sources nor cover bundled
 * packages. That keeps the package small. src/platform/stack-trace.ts reads them when
 * a stack trace is printed.
 */
import { existsSync, readFileSync } from 'node:fs';
import { decode, encode } from '@jridgewell/sourcemap-codec';

/** The output options that go with the plugin below. */
export const SOURCE_MAP_OPTIONS = { sourcemap: true, sourcemapExcludeSources: true };

/** Passes Oxc's maps to rolldown, and reduces the final maps to lines. List it before other plugins. */
export const sourceMaps = {
  name: 'source-maps',
  load(id) {
    if (!existsSync(`${id}.map`)) return null;
    return { code: readFileSync(id, 'utf8'), map: readFileSync(`${id}.map`, 'utf8') };
  },
  generateBundle(_options, bundle) {
    for (const chunk of chunksOf(bundle)) {
      editMap(bundle, chunk, (lines, sources) => {
        const isOwn = ([, source]) => !sources[source]?.includes('node_modules');
        return lines.map((segments) => dropColumns(segments.filter(isOwn)));
      });
    }
  },
};

export function chunksOf(bundle) {
  return Object.values(bundle).filter(({ type }) => type === 'chunk');
}

/**
 * Replaces text in a generated chunk and shifts the columns in its map to match. Columns of the
 * generated code matter, because rolldown joins an expression of several source lines into one line.
 * @param pattern a string, or a global RegExp; it is applied to each line separately
 * @param replacer takes the match and its groups, and returns text without a line break
 */
export function replaceInChunk(bundle, chunk, pattern, replacer) {
  const edits = [];
  const lines = chunk.code.split('\n').map((text, line) =>
    text.replaceAll(pattern, (match, ...groups) => {
      const replacement = replacer(match, ...groups);
      if (replacement.includes('\n')) throw new Error(`A replacement adds a line: ${replacement}`);
      const column = groups.find((each) => typeof each === 'number');
      edits.push({ line, column, shift: replacement.length - match.length });
      return replacement;
    }),
  );
  if (edits.length === 0) return;
  chunk.code = lines.join('\n');
  editMap(bundle, chunk, (mappings) => {
    // Right to left, so that the columns of the remaining edits stay valid.
    for (const { line, column, shift } of edits.reverse()) {
      for (const segment of mappings[line] ?? []) if (segment[0] > column) segment[0] += shift;
    }
    return mappings;
  });
}

/** Keeps one segment for each run of code that comes from the same source line. */
function dropColumns(segments) {
  const kept = [];
  for (const [column, source, line] of segments) {
    const last = kept.at(-1);
    if (source === undefined || (last?.[1] === source && last[2] === line)) continue;
    kept.push([last === undefined ? 0 : column, source, line, 0]);
  }
  return kept;
}

function editMap(bundle, chunk, edit) {
  const asset = bundle[`${chunk.fileName}.map`];
  // A chunk that is minified or only re-exports has no map.
  if (asset === undefined) return;
  const map = JSON.parse(asset.source);
  const mappings = encode(edit(decode(map.mappings), map.sources));
  asset.source = JSON.stringify({ ...map, names: [], mappings });
}
