/**
 * Runs the examples of the README and docs, each page in its own folder. The text after `=>` must
 * be the result. A comment before an example makes it a file, says that test/docs runs it, or
 * explains why it cannot run. A warning of Node.js is a failure.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { listFolder } from '../../scripts/project-files.mjs';
import { freePort } from '../support/ports.js';
import { folder, PORT_GUARD, ROOT, run, write } from './project.js';
import { catchWarnings, expectNoWarnings } from './warnings.js';

const DOCS = listFolder(join(ROOT, 'docs')).filter((name) => name.endsWith('.md'));
const PAGES = ['README.md', ...DOCS.map((name) => `docs/${name}`)];
const EXAMPLE = /(?:<!-- (.*) -->\n)?```(\w*)\n([\s\S]*?)```/g;
/** Ports in the examples, each replaced by a free one. */
const PORTS = [7001, 7002, 7003, 7004, 7005, 7006, 8080, 6380, 6381, 26379];
/** A page names these imports in its first example only. */
const IMPORTS = ["import { Redis } from 'ioredis';", "import { createServer } from 'respd';"];
const INTENDED_WARNINGS: Record<string, string> = {
  'docs/emulate.md': '[RESPD_EMULATE]',
  'docs/hosted-services.md': '[RESPD_EMULATE]',
};
const SHELL = `
trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT
redis-cli() { command redis-cli -e "$@"; }
serve() {
  log=$(mktemp -p .)
  "$@" >$log &
  until grep -q 'To type commands' $log; do kill -0 $!; sleep 0.1; done
  # Nobody types the next line as fast as a script.
  if [ "$1" = respd-sentinel ]; then until grep -q +slave $log; do sleep 0.1; done; fi
}`;

test.each(PAGES)('the examples of %s run and give the documented results', async (page) => {
  const first = await freePort(PORTS.length);
  const text = readFileSync(join(ROOT, page), 'utf8').replace(
    new RegExp(`\\b(${PORTS.join('|')})\\b`, 'g'),
    (port) => String(first + PORTS.indexOf(Number(port))),
  );
  expect(text.replace(EXAMPLE, ''), 'an example without a fence').not.toMatch(/\n\n {4}\S/);
  const home = `manual/${page}`;
  write(`${home}/package.json`, '{"type": "module"}');
  const script = [SHELL, `PATH='${folder}/node_modules/.bin':$PATH; cd ${home}`];
  // Debian's pytest finds Debian's redis-py, whatever Python comes first in PATH.
  if (text.includes('-- pytest'))
    script.push(
      'mkdir bin; ln -s "$(command -v pytest-3 || command -v pytest)" bin/pytest; PATH=$PWD/bin:$PATH',
    );
  if (/respd\/(redirect|vitest|jest|isolate)/.test(text)) script.push(`export '${PORT_GUARD}'`);
  for (const { 1: mark, 2: language, 3: code, index } of text.matchAll(EXAMPLE)) {
    if (mark?.startsWith('file: ')) write(`${home}/${mark.slice('file: '.length)}`, code);
    else if (mark !== undefined) expect(mark).toMatch(/^(recipe: |commands: |not run: )/);
    else if (language === 'sh')
      script.push(
        code.replace(/^(.*) &( .*)?$/gm, 'serve $1').replace(/# => (.*)/g, "| grep -Fx '$1'"),
      );
    else if (language === 'yaml') script.push(...code.match(/(?<=run: )(?!npm ci).*/g)!);
    else {
      expect(language).toBe('js');
      write(`${home}/${index}.js`, program(code));
      script.push(`node ${index}.js`);
    }
  }
  run('env', catchWarnings(join(folder, home)), 'bash', '-exc', script.join('\n'));
  expectNoWarnings(join(folder, home), INTENDED_WARNINGS[page]);
});

test('the web UI of the tutorial opens without a warning', async () => {
  const [command] = /^npx respd run --ui.*/m.exec(
    readFileSync(join(ROOT, 'docs/tutorial.md'), 'utf8'),
  )!;
  const child = spawn('env', [catchWarnings(folder), 'sh', '-c', command], { cwd: folder });
  onTestFinished(() => void child.stdin.end());
  const closed = once(child, 'close');
  let output = '';
  child.stdout.resume();
  child.stderr.on('data', (data) => (output += data));
  const url = () => /web UI is at (\S+)\n/.exec(output)?.[1];
  await expect.poll(url).toBeDefined();
  expect(await (await fetch(url()!)).text()).toContain('<title>');
  child.stdin.end('quit\n');
  expect(await closed).toEqual([0, null]);
  expectNoWarnings(folder);
});

function program(code: string): string {
  return [
    "import { deepStrictEqual } from 'node:assert';",
    ...IMPORTS.filter((line) => !code.includes(line.split('from')[0])),
    code.replace(/^(.*); \/\/ => (.*)/gm, 'deepStrictEqual($1, $2);'),
    'process.exit();',
  ].join('\n');
}
