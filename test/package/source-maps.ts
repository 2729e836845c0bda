/**
 * Stack traces of the installed package, which runs in another directory than the one it was built in.
 * A preloaded script makes Math.cosh fail, so that a Lua script provokes an error in a lazily loaded chunk.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { SourceMap, type SourceMapping } from 'node:module';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { folder, ROOT, run, write } from './project.js';

const PACKAGE = join(folder, 'node_modules/respd');
const MAIN = join(PACKAGE, 'dist/main.js');
/** The line of the Lua math library that calls the JavaScript function. */
const CALL_OF_COSH = /\bof\(/;
const opened = new Opened();

/** Sends one command to the server in this process as soon as it listens. */
const SEND = `
function send(command) {
  const socket = require('node:net').connect(process.argv.at(-1));
  socket.on('error', () => setTimeout(send, 20, command)).write(command + '\\r\\n');
}`;

/** Runs a program that must fail. @returns what it printed */
function outputOfFailure(preload: string, ...args: string[]): string {
  write('preload.cjs', preload);
  try {
    run('node', '--require', './preload.cjs', ...args);
  } catch (error) {
    const { stdout, stderr } = error as { stdout: string; stderr: string };
    return stdout + stderr;
  }
  throw new Error('The program did not fail');
}

function crashReport(preload: string, ...nodeOptions: string[]): string {
  const options = ['--port', '0', '--save', '', '--enable-debug-command', 'yes'];
  const socket = ['--unixsocket', join(opened.folder(), 'socket')];
  return outputOfFailure(SEND + preload, ...nodeOptions, MAIN, ...options, ...socket);
}

function sourceLine(file: string, line: number): string {
  return readFileSync(join(ROOT, file), 'utf8').split('\n')[line - 1]!;
}

/** The source lines that a stack trace names, innermost first. Fails if a frame names the bundle. */
function linesOf(output: string): string[] {
  expect(output).not.toContain(ROOT);
  expect(output).not.toMatch(/ {4}at .*(?:server-\w+\.cjs|dist\/)/);
  const frames = [...output.matchAll(/ {4}at .*?\b(src\/[\w/-]+\.ts):(\d+)/g)];
  return frames.map(([, file, line]) => sourceLine(file!, Number(line)));
}

describe('source maps', () => {
  test('no file of the package contains the path of the build', () => {
    const files = readdirSync(PACKAGE, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    expect(files).toContainEqual(expect.stringMatching(/dist\/server-\w+\.cjs\.cache$/));
    expect(files.filter((file) => readFileSync(file).includes(join(ROOT, 'dist')))).toEqual([]);
    for (const file of files.filter((name) => name.endsWith('.map'))) {
      expect(readFileSync(file, 'utf8')).not.toContain(ROOT);
    }
  });

  test('every `new …Error` in the bundle maps to its line in the source', () => {
    let checked = 0;
    for (const name of readdirSync(join(PACKAGE, 'dist')).filter((each) => each.endsWith('.map'))) {
      const file = join(PACKAGE, 'dist', name);
      const map = new SourceMap(JSON.parse(readFileSync(file, 'utf8')));
      const lines = readFileSync(file.replace(/\.map$/, ''), 'utf8').split('\n');
      for (const [line, text] of lines.entries()) {
        // The bundler's helper for `using` has no source.
        if (/"(using declarations can|Object is not disposable)/.test(text)) continue;
        for (const { index, 1: type } of text.matchAll(/\bnew (?:\w+\$)?(\w*Error)\(/g)) {
          const entry = map.findEntry(line, index) as SourceMapping;
          const source = sourceLine(join('dist', entry.originalSource), entry.originalLine + 1);
          expect(source, `${name}:${line + 1}`).toContain(`new ${type}(`);
          checked++;
        }
      }
    }
    expect(checked).toBeGreaterThan(500);
  });

  describe.each([[[]], [['--enable-source-maps']]])('with the Node.js options %j', (options) => {
    test('a crash report names source lines of the cached server chunk', () => {
      const lines = linesOf(crashReport("send('DEBUG PANIC');", ...options));
      expect(lines[0]).toContain("new Error('stack')");
      expect(lines).toContainEqual(expect.stringContaining("'panic'"));
    });

    test('a crash report names source lines of a lazily loaded chunk', () => {
      const preload = `
        Math.cosh = () => {
          const error = new Error('on purpose');
          setImmediate(() => { throw error; });
          return 0;
        };
        send('EVAL "return math.cosh(1)" 0');`;
      const report = crashReport(preload, ...options);
      expect(report).toContain('REDIS BUG REPORT START');
      expect(linesOf(report)[0]).toMatch(CALL_OF_COSH);
    });
  });

  test('an uncaught exception of a tool names source lines', () => {
    const preload = "process.argv.slice = () => { throw new Error('on purpose'); };";
    const output = outputOfFailure(preload, join(PACKAGE, 'dist/check-rdb.js'));
    expect(linesOf(output)[0]).toContain('process.argv.slice(2)');
  });

  test('the library maps an internal error and leaves Error.prepareStackTrace alone', () => {
    write(
      'internal-error.cjs',
      `Math.cosh = () => { throw new Error('on purpose'); };
      const before = Error.prepareStackTrace;
      require('respd').createServer().then(async (server) => {
        const redis = new (require('ioredis'))(server.url);
        console.log(await redis.eval('return math.cosh(1)', 0).catch((error) => error.message));
        console.log('unchanged:', Error.prepareStackTrace === before);
        process.exit();
      });`,
    );
    const output = run('node', 'internal-error.cjs');
    expect(output).toContain('unchanged: true');
    expect(linesOf(output)[0]).toMatch(CALL_OF_COSH);
  });
});
