import { readdirSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { Server } from '../../src/app/server.js';
import { AMPLE_COMMANDS, OLD_MS, USED_COMMANDS, warmUp } from '../../src/cli/warm-up.js';
import { nodeDisk } from '../../src/formats/disk.js';
import { RealClock } from '../../src/server/clock/clock.js';
import { Config } from '../../src/server/config/config.js';
import { nodeFiles } from '../../src/server/config/node-files.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

function start(busyShare: number, ageMs = OLD_MS + 1) {
  const folder = opened.folder();
  const config = new Config({ workingDirectory: folder, directories: nodeFiles() });
  const server = new Server({ config, clock: new RealClock(), log: silentLog });
  // The warm-up's own server gets a connection.
  const attach = vi.spyOn(Server.prototype, 'attach');
  opened.keep({ close: () => server.stop().then(() => attach.mockRestore()) });
  vi.spyOn(server.stats, 'turnMicros', 'get').mockImplementation(
    () => busyShare * server.clock.micros(),
  );
  vi.spyOn(server.clock, 'monotonicNow').mockReturnValue(server.startedMs + ageMs);
  config.force('hz', 100);
  server.begin();
  return { attach, folder, server, warmed: warmUp(server) };
}

test('a busy server skips the JIT warm-up', async () => {
  const { attach, server, warmed } = start(1);
  server.stats.commandsProcessed = USED_COMMANDS;
  await warmed;
  expect(attach).not.toHaveBeenCalled();
});

test('a young server is in real use only after so much traffic that it needs no warm-up', async () => {
  const { attach, server, warmed } = start(0, 0);
  server.stats.commandsProcessed = AMPLE_COMMANDS - 1;
  await expect.poll(() => server.cron.runs).toBeGreaterThan(10);
  expect(attach).not.toHaveBeenCalled();
  server.stats.commandsProcessed++;
  await warmed;
  expect(attach).not.toHaveBeenCalled();
});

test('the JIT warm-up starts only after real traffic, and writes nothing to the data directory', async () => {
  const { attach, folder, server, warmed } = start(0);
  server.stats.commandsProcessed = USED_COMMANDS - 1;
  await expect.poll(() => server.cron.runs).toBeGreaterThan(10);
  expect(attach).not.toHaveBeenCalled();

  const remove = vi.spyOn(nodeDisk, 'remove');
  opened.keep({ close: () => remove.mockRestore() });
  server.stats.commandsProcessed++;
  await warmed;
  expect(remove).not.toHaveBeenCalled();
  expect(attach).toHaveBeenCalledOnce();
  expect(readdirSync(folder)).toEqual([]);
});
