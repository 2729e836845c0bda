/** Buffers that carry a DataView. */
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { viewOf, withView } from '../../../src/datastructs/memory/views.js';
import { execFileSync } from '../../support/run-sync.js';

test('a slice is a plain copy', () => {
  const viewed = withView(Uint8Array.of(1, 2, 3));
  const copy = viewed.slice(1);
  viewed.fill(0);
  expect(copy).toStrictEqual(Uint8Array.of(2, 3));
  expect(viewOf(copy)).toBe(undefined);
});

// The request parser creates a view for each chunk of a stream, and is five times slower unoptimized.
test('V8 optimizes a function that creates a view', () => {
  const url = pathToFileURL('build/datastructs/memory/views.js');
  const program = `
    const { withView } = await import(${JSON.stringify(url)});
    const bytes = new Uint8Array(8);
    for (let i = 0; i < 100000; i++) withView(bytes);`;
  const flags = ['--trace-opt', '--no-concurrent-recompilation', '--input-type=module'];
  const trace = execFileSync(process.execPath, [...flags, '-e', program], { encoding: 'utf8' });
  expect(trace).toMatch(/completed compiling .*withView/);
  expect(trace).not.toMatch(/aborted optimizing/);
});
