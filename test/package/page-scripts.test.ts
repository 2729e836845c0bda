/** The build shortens the scripts of the packages that the web UI uses. The tests in a browser get the originals. */
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { execFileSync } from '../support/run-sync.js';

const opened = new Opened();

test('the scripts that the built server sends still work', async () => {
  const { createServer } = createRequire(import.meta.url)(distFile('index.cjs'));
  const { httpPort } = opened.keep(await createServer({ 'http-port': 'any' }));
  const cwd = opened.folder();
  for (const name of ['values/msgpackr', 'values/pickleparser', 'uplot/uplot']) {
    const response = await fetch(`http://127.0.0.1:${httpPort}/${name}.js`);
    writeFileSync(join(cwd, `${basename(name)}.mjs`), await response.text());
  }
  // vitest would give the scripts a `module`, which a browser does not have.
  const script = `const { unpack } = await import('./msgpackr.mjs');
    const { Parser } = await import('./pickleparser.mjs');
    const { default: uPlot } = await import('./uplot.mjs');
    console.log(JSON.stringify([
      unpack(Uint8Array.of(0x81, 0xa1, 0x61, 1)),
      new Parser().parse(Uint8Array.of(0x80, 2, 0x4b, 7, 0x2e)),
      uPlot.fmtDate('{YYYY}-{MM}')(new Date(2020, 1, 3)),
    ]));`;
  writeFileSync(join(cwd, 'main.mjs'), script);
  const output = execFileSync(process.execPath, ['main.mjs'], { cwd });
  expect(JSON.parse(String(output))).toEqual([{ a: 1 }, 7, '2020-02']);
});
