/**
 * Each change to the package, or to Node.js, under each kind of running server. bundlers.ts and runtimes.ts
 * do the same for Jest, Bun and Deno.
 */
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { childrenOf } from '../support/children.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { say, text } from '../support/resp-client.js';
import { execFileSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';
import changes from './change-package.cjs';
import features from './every-feature.cjs';
import { CHANGES, featuresAfter, installInto } from './upgraded.js';

const opened = new Opened();
const SAVED = /Background saving terminated with success/;

async function start(root: string, args: string[] = [], node = [process.execPath]) {
  const port = await freePort();
  const command = [...node, join(root, 'dist/main.js'), ...args];
  const address = ['--port', `${port}`, '--bind', '127.0.0.1'];
  const server = ServerProcess.other(command, opened.folder(), ...address);
  opened.keep({ close: () => server.kill() });
  await server.logs(/ready to accept|Sentinel ID/i);
  return { client: await opened.client({ port }), port, server };
}

describe.each(CHANGES)('with its package %s,', (change) => {
  test('the library has every feature', () => {
    const code = `${featuresAfter(change, installInto(opened.folder()))}.then(console.log)`;
    expect(execFileSync(process.execPath, ['-e', code], { encoding: 'utf8' })).toBe('[]\n');
  });

  test('the program saves, and replicates types that it has not used', async () => {
    const root = installInto(opened.folder());
    const master = await start(root, ['--repl-diskless-sync-delay', '0']);
    const [streamed, synced] = [await start(root), await start(root)];
    changes[change](root);
    const follow = async ({ client }: typeof master) => {
      await say(client, `REPLICAOF 127.0.0.1 ${master.port}`);
      await expect.poll(() => text(client, 'INFO')).toContain('master_link_status:up');
    };
    await follow(streamed);
    await features.write(master);
    await follow(synced);
    await say(master.client, 'SET last 1');
    expect(await say(master.client, 'WAIT 2 0')).toBe(':2');
    expect(await say(master.client, 'SAVE')).toBe('+OK');
    await say(streamed.client, 'CONFIG SET save "1 1"');
    await streamed.server.logs(SAVED);
    await say(synced.client, 'CONFIG SET appendonly yes');
    await synced.server.logs(/AOF rewrite finished successfully/);
    for (const each of [streamed, synced, master]) {
      await features.read(each);
      expect(await each.server.kill('SIGTERM')).toEqual({ code: 0, signal: null });
      await features.read(
        await opened.server({ dir: each.server.dir, appendonly: each === synced }),
      );
    }
  });

  test.each(['spawnServer', 'joinServer'])('the host of %s() saves every type', async (name) => {
    const root = installInto(opened.folder());
    const respd = createRequire(import.meta.url)(join(root, 'dist/index.cjs'));
    const server = opened.keep(await respd[name]({ dir: opened.folder(), appendonly: true }));
    changes[change](root);
    await features.write(server);
    const client = await opened.client(server);
    expect(await say(client, 'BGSAVE')).toContain('started');
    await expect.poll(() => text(client, 'INFO')).toContain('rdb_changes_since_last_save:0');
    await features.read(server);
  });

  test('a Sentinel monitors a master, and saves that', async () => {
    const root = installInto(opened.folder());
    const file = join(opened.folder(), 'sentinel.conf');
    writeFileSync(file, '');
    const { client, server } = await start(root, [file, '--sentinel']);
    changes[change](root);
    const { port } = await opened.server();
    await opened.server({ replicaof: `127.0.0.1 ${port}` });
    expect(await say(client, `SENTINEL MONITOR main 127.0.0.1 ${port} 1`)).toBe('+OK');
    await expect.poll(() => readFileSync(file, 'utf8')).toContain('known-replica main');
    expect(await server.kill('SIGTERM')).toEqual({ code: 0, signal: null });
  });
});

describe.runIf(process.platform === 'linux').each(['removed', 'replaced'])(
  'with Node.js %s,',
  (change) => {
    const AS_MACOS =
      "data:text/javascript,Object.defineProperty(process,'platform',{value:'darwin'})";

    test.each([
      ['a small server saves in a worker', [], 0],
      ['a large server saves through its launcher shell', [], 300_000_000],
      ['a server without /proc saves by itself', ['--import', AS_MACOS], 0],
    ])('%s', async (_, options, bytes) => {
      const node = join(opened.folder(), 'the node');
      copyFileSync(process.execPath, node);
      const { client, server } = await start(installInto(opened.folder()), [], [node, ...options]);
      await say(client, `SETRANGE key ${bytes} x`);
      if (bytes > 0) await expect.poll(() => childrenOf(server.pid)).toHaveLength(1);
      rmSync(node);
      if (change === 'replaced') writeFileSync(node, '#!/bin/sh\nkill -SEGV $$', { mode: 0o755 });
      await say(client, 'BGSAVE');
      await server.logs(SAVED);
      if (options.length > 0) expect(server.output).toContain('restart the server');
      else expect(server.output).not.toContain('snapshot worker');
    });
  },
);
