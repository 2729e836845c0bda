/**
 * Rolldown plugins that let a running server outlive its files. The name of each chunk contains the ID of its
 * build, so a server cannot load a chunk of another. It keeps a compressed copy of its own (chunk-loader.cjs).
 */
import { createHash } from 'node:crypto';
import { brotliCompressSync, constants } from 'node:zlib';
import { chunksOf } from './source-maps.mjs';

/** Stands for the ID in file names and in code. The ID has the same length, which keeps source maps valid. */
export const ID = 'BUILD_ID';
/** The next level takes seven times as long, and saves 8%. */
const BROTLI_QUALITY = 9;
let buildId;

const withId = (text) => text.replaceAll(`-${ID}.`, `-${buildId}.`);
const textOf = (file) => String(file.code ?? file.source);

/** Derives the ID from the server's bundle, fills it in, and writes the archive. List it after all edits. */
export const sealed = {
  name: 'sealed',
  generateBundle(_options, bundle) {
    // Rolldown numbers the second chunk of a name, and that file would never get the ID.
    const twin = Object.keys(bundle).find((name) => new RegExp(`-${ID}\\d`).test(name));
    if (twin !== undefined)
      this.error(`Two modules would become ${twin}. Rename one of their files.`);
    const emit = (name, source) => this.emitFile({ type: 'asset', fileName: withId(name), source });
    const names = Object.keys(bundle).sort();
    const hash = createHash('sha256');
    for (const name of names) hash.update(name).update(textOf(bundle[name]));
    buildId = hash.digest('hex').slice(0, ID.length);
    const lazy = chunksOf(bundle).filter(({ name }) => name !== 'server');
    emit(`chunks-${ID}.br`, archiveOf(lazy));
    for (const name of names) {
      const text = withId(textOf(bundle[name]));
      if (withId(name) === name) bundle[name].source = text;
      else {
        delete bundle[name];
        emit(name, text);
      }
    }
  },
};

/** A line of JSON with the start and end of each chunk, and then their code, which is ASCII. */
function archiveOf(chunks) {
  const ranges = {};
  let all = '';
  for (const { code, fileName } of chunks) {
    ranges[fileName] = [all.length, all.length + code.length];
    all += code;
  }
  const params = { [constants.BROTLI_PARAM_QUALITY]: BROTLI_QUALITY };
  return brotliCompressSync(withId(`${JSON.stringify(ranges)}\n${all}`), { params });
}
