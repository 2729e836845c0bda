/**
 * Compiles each AssemblyScript file in src/datastructs/simd/assembly to build/kernels/NAME.txt, as base64 for
 * `embeddedFile`. Files that are up to date are skipped, because loading the compiler takes seconds.
 */
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { listFolder } from './project-files.mjs';

const SOURCES = 'src/datastructs/simd/assembly';
const OPTIONS = '-O3 --enable simd --runtime stub --importMemory --noExportMemory --noAssert';

const modifiedMs = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

mkdirSync('build/kernels', { recursive: true });
for (const name of listFolder(SOURCES)) {
  const source = `${SOURCES}/${name}`;
  const target = `build/kernels/${name.replace(/\.ts$/, '.txt')}`;
  if (modifiedMs(target) > Math.max(modifiedMs(source), modifiedMs(new URL(import.meta.url))))
    continue;
  const { main } = await import('assemblyscript/asc');
  const { error } = await main([source, '--outFile', 'out.wasm', ...OPTIONS.split(' ')], {
    stderr: process.stderr,
    writeFile: (_name, bytes) => writeFileSync(target, Buffer.from(bytes).toString('base64')),
  });
  if (error) throw error;
}
