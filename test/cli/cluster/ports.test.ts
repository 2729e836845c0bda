/** The ports that `respd cluster` chooses. A free port stands in for the default. */
import { expect, test } from 'vitest';
import { prepareFolder } from '../../../src/cli/cluster/cluster-folder.js';
import { firstFreePort } from '../../../src/cli/cluster/free-ports.js';
import { createServer } from '../../../src/index.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';

const HOST = '127.0.0.1';
const opened = new Opened();

async function prepare(dir: string, defaultPort: number, port?: number) {
  const messages: string[] = [];
  const { ports } = await prepareFolder(dir, { masters: 2, replicas: 0, port }, HOST, (count) =>
    firstFreePort(defaultPort, count, [HOST], (message) => messages.push(message)),
  );
  return { ports, messages };
}

test.each([
  ['the default port', 0, 1],
  ["another node's port", 1, 2],
  ['a bus port', 10_000, 1],
])('a new cluster moves on if %s is in use', async (_, used, moved) => {
  const port = await freePort(4);
  opened.keep(await createServer({ port: port + used }));
  const message = `Port ${port + used} is in use, so the cluster starts at port ${port + moved}.`;
  expect(await prepare(opened.folder(), port)).toEqual({
    ports: [port + moved, port + moved + 1],
    messages: [expect.stringContaining(message)],
  });
});

test('a free default, an existing cluster and --port keep their ports', async () => {
  const port = await freePort(2);
  const dir = opened.folder();
  const unmoved = { ports: [port, port + 1], messages: [] };
  expect(await prepare(dir, port)).toEqual(unmoved);
  opened.keep(await createServer({ port }));
  expect(await prepare(dir, port)).toEqual(unmoved);
  expect(await prepare(opened.folder(), port, port)).toEqual(unmoved);
});
