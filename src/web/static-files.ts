/**
 * Serves the web UI's files and its libraries, which are embedded in the build.
 * scripts/transpile.mjs compiles page/ to build/page.
 */
import type { ServerResponse } from 'node:http';
import { extname } from 'node:path';
import xxhash from 'xxhashjs';
import { embeddedFile, embeddedFolder } from '../platform/embedded.js';
import { HttpError, send } from './http.js';

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
};

const LIBRARY_FILES = new Map([
  ['values/msgpackr.js', () => embeddedFile('node_modules/msgpackr/unpack.js')],
  // The package has only a UMD build, which sets a global.
  [
    'values/pickleparser.js',
    () =>
      `${embeddedFile('node_modules/pickleparser/dist/index.js')}\nexport const { BufferReader, Parser } = pickleparser;`,
  ],
  ['uplot/uplot.js', () => embeddedFile('node_modules/uplot/dist/uPlot.esm.js')],
  ['uplot/uplot.css', () => embeddedFile('node_modules/uplot/dist/uPlot.min.css')],
]);

/** Sends a file with an ETag, or 304 if the browser's copy is current. @throws HttpError */
export function sendStaticFile(response: ServerResponse, pathname: string): void {
  const name = pathname.slice(1) || 'index.html';
  const page = embeddedFolder('build/page');
  const text = LIBRARY_FILES.get(name)?.() ?? (Object.hasOwn(page, name) ? page[name] : undefined);
  if (text === undefined) throw new HttpError(404, 'There is no such page.');
  const content = Buffer.from(text);
  // For any other input than an ArrayBuffer, xxhashjs calls the deprecated `new Buffer`.
  const tag = `"${xxhash.h32(new Uint8Array(content).buffer, 0).toString(16)}"`;
  const headers = { ETag: tag, 'Cache-Control': 'no-cache' };
  if (response.req.headers['if-none-match'] === tag) response.writeHead(304, headers).end();
  else send(response, 200, CONTENT_TYPES[extname(name)]!, content, headers);
}
