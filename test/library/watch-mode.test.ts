/** Under `node --watch`, Node.js makes each child with a channel report the files that it loads. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

test.each([
  ['joinServer', 'index.js', "{ dir: 'data' }"],
  ['spawnServer', 'test.cjs', '{}'],
])('%s starts without a warning', async (name, file, options) => {
  const cwd = opened.folder();
  writeFileSync(
    join(cwd, 'app.mjs'),
    `import { ${name} } from '${pathToFileURL(distFile(file))}';
    process.on('warning', ({ message }) => console.log(message));
    const server = await ${name}(${options});
    console.log(await server.call('PING'));
    await server.close();`,
  );
  const watcher = spawn(process.execPath, ['--watch', 'app.mjs'], { cwd });
  onTestFinished(async () => {
    watcher.kill();
    await once(watcher, 'exit');
  });
  let output = '';
  watcher.stdout.on('data', (bytes) => {
    output += bytes;
  });
  await expect.poll(() => output).toMatch(/running/);
  expect(output).toMatch(/^PONG\n.*Completed running/);
});
