/** On a volume that does not answer, a server that only serves reads never waits for it. */
import { createHook } from 'node:async_hooks';
import { realpathSync } from 'node:fs';
import { expect, test } from 'vitest';
import { type Disk, nodeDisk } from '../../src/formats/disk.js';
import type { DirectiveOptions } from '../../src/server/config/directives/index.js';
import { InProcessLauncher } from '../support/in-process-worker.js';
import { Opened } from '../support/opened.js';
import { WaitingRig } from '../support/waiting-rig.js';
import { manualStopwatch } from '../support/work-time.js';

const opened = new Opened();

/** @returns the disk operations of ten seconds of reads. Those in the background never finish. */
async function operationsWith(directives: DirectiveOptions) {
  let operations: string[] | undefined;
  const methods = Object.entries(nodeDisk).map(([name, method]) => [
    name,
    (...args: unknown[]) => {
      operations?.push(name);
      return operations && name.endsWith('Later') ? undefined : method.apply(nodeDisk, args);
    },
  ]);
  const disk: Disk = Object.fromEntries(methods);
  const workers = new InProcessLauncher({ disk: nodeDisk, defer: (run) => void setImmediate(run) });
  const dir = realpathSync(opened.folder());
  const rig = opened.keep(new WaitingRig({ dir, save: [], ...directives }, { disk, workers }));
  const { server } = rig;
  server.directory.open();
  await server.appendOnly.locks.acquire();
  await server.load();
  server.begin();
  const client = rig.connect();
  await rig.ask(client, 'SET k v');
  const pass = manualStopwatch();
  const seen: string[] = [];
  operations = seen;
  for (let second = 0; second < 10; second++) {
    pass(1000);
    await rig.advance(1000);
    expect(await rig.ask(client, 'GET k')).toBe('$1 v');
    await rig.ask(client, 'INFO everything');
  }
  operations = undefined;
  // The lock is read in real time.
  return {
    saves: server.persistence.rdbSaves.saves,
    seen: seen.filter((name) => name !== 'readLater').sort(),
  };
}

const SAVE = { save: '1 1' };
const AOF = { appendonly: true, appendfsync: 'always' } as const;

test.runIf(process.platform === 'linux').each([
  ['no persistence', {}, 0, []],
  ['a save point', SAVE, 1, []],
  ['an idle AOF', AOF, 0, ['statLater', 'statLater']],
  ['both', { ...AOF, ...SAVE }, 1, ['statLater', 'statLater', 'touchLater']],
])('with %s, no check blocks or piles up', async (_, directives, saves, seen) => {
  expect(await operationsWith(directives)).toEqual({ saves, seen });
});

test('all lookups share one thread of the pool, and a bad path does not stop them', async () => {
  const dir = opened.folder();
  let requests = 0;
  const hook = createHook({
    init: (_, type) => void (requests += Number(type === 'FSREQCALLBACK')),
  });
  hook.enable();
  const found = [dir, '\0', `${dir}/missing`, dir].map(
    (path) => new Promise((done) => nodeDisk.statLater(path, (stat) => done(stat !== undefined))),
  );
  hook.disable();
  expect(requests).toBeLessThanOrEqual(1);
  expect(await Promise.all(found)).toEqual([true, false, false, true]);
});
