/** Small projects for vitest, Jest and node:test, in the folder `runners` of the installed package's project. */
import { folder, PORT_GUARD, run, write } from './project.js';

const IMPORTS = {
  '{ deepStrictEqual, ok, rejects }': 'node:assert',
  '{ execFileSync }': 'node:child_process',
  '{ appendFileSync }': 'node:fs',
  '{ Socket }': 'node:net',
  '{ Queue, QueueEvents, Worker }': 'bullmq',
  '{ Redis }': 'ioredis',
  '{ createClient }': 'redis',
  '{ createServer }': 'respd',
  '{ server }': 'respd/test',
};

/** Writes a test file with the imports that its code uses. */
export function writeTest(path: string, code: string): void {
  const imports = Object.entries(IMPORTS)
    .filter(([names]) => names.match(/\w+/g)!.some((name) => code.includes(name)))
    .map(([names, from]) =>
      path.endsWith('.cjs')
        ? `const ${names} = require('${from}');`
        : `import ${names} from '${from}';`,
    );
  write(`runners/${path}`, `${imports.join('\n')}${code}`);
}

/** Runs a command in a folder of `runners`, without the variables of the vitest that runs this file. */
export function runIn(name: string, command: string): string {
  const path = `${folder}/node_modules/.bin:${process.env['PATH']}`;
  const script = `cd runners/${name} && ${command}`;
  return run('env', '-i', `PATH=${path}`, PORT_GUARD, 'NO_COLOR=1', 'sh', '-c', script);
}

export function runTests(
  runner: 'jest' | 'vitest',
  name: string,
  settings: string,
  code: string,
): string {
  const root = `${runner}-${name}`;
  const config =
    runner === 'jest' ? `transform: {}, ${settings}` : `test: { globals: true, ${settings} }`;
  write(`runners/${root}/package.json`, '{}');
  write(`runners/${root}/${runner}.config.mjs`, `export default { ${config} };`);
  writeTest(`${root}/a.test.${runner === 'jest' ? 'cjs' : 'mjs'}`, code);
  return runIn(root, runner === 'jest' ? 'jest 2>&1' : 'vitest run 2>&1');
}
