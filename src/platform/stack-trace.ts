/**
 * Stack traces that name the TypeScript source instead of the bundle:
 *
 *     at Executor.run (/opt/respd/dist/server-….cjs:43978:12)  ->  at Executor.run (src/server/….ts:120)
 *
 * The build writes a source map beside each file of the bundle (scripts/source-maps.mjs). A map is read
 * only when a stack trace is printed, and only the printed text is rewritten. Error.prepareStackTrace is
 * left alone, because the process may belong to a program that embeds the server.
 */
import { readFileSync } from 'node:fs';
import Module, { type SourceMap } from 'node:module';
import { pathToFileURL } from 'node:url';
import { builtFile } from './built-file.js';

/** A parsed map takes megabytes, so the garbage collector may drop it between errors. */
const maps = new Map<string, WeakRef<SourceMap>>();

/** The stack trace of a thrown value, with source positions; for a value that has none, its text. */
export function stackOf(thrown: unknown): string {
  const stack = (thrown as Error | null | undefined)?.stack;
  return typeof stack === 'string' ? mapStack(stack) : String(thrown);
}

/** Makes Node.js print source positions for an uncaught exception. For programs, not for the library. */
export function mapUncaughtStacks(): void {
  process.on('uncaughtExceptionMonitor', (error) => {
    if (error instanceof Error) Reflect.set(error, 'stack', stackOf(error));
  });
}

function mapStack(stack: string): string {
  let folder: string;
  try {
    folder = builtFile('');
  } catch {
    // Another bundler has made an ES module of this code, which has no `__filename` and none of these maps.
    return stack;
  }
  const prefixes = [pathToFileURL(folder).href, folder].map(RegExp.escape);
  // ES modules have a URL, CommonJS files a path, and code from the code cache a bare file name.
  const position = new RegExp(
    `(?<=at |\\()(?:${prefixes.join('|')})?([\\w-]+\\.c?js):(\\d+):(\\d+)`,
    'g',
  );
  return stack.replace(/^ {4}at .*/gm, (frame) =>
    frame.replace(
      position,
      (text, file, line, column) => sourcePosition(file, Number(line), Number(column)) ?? text,
    ),
  );
}

/** @param line and `column` count from 1 */
function sourcePosition(file: string, line: number, column: number): string | undefined {
  try {
    const entry = mapOf(file).findEntry(line - 1, column - 1);
    // For a line that the bundler generated, findEntry returns an entry of an earlier line.
    if (!('generatedLine' in entry) || entry.generatedLine !== line - 1) return undefined;
    return `${entry.originalSource.replace(/^\.\.\//, '')}:${entry.originalLine + 1}`;
  } catch {
    // The map is missing or damaged, or the runtime has no SourceMap. The frame is printed as it is.
    return undefined;
  }
}

function mapOf(file: string): SourceMap {
  let map = maps.get(file)?.deref();
  if (map === undefined) {
    map = new Module.SourceMap(JSON.parse(readFileSync(builtFile(`${file}.map`), 'utf8')));
    maps.set(file, new WeakRef(map));
  }
  return map;
}
