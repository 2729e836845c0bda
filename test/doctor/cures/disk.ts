/** The cures for saves, the AOF, and a server that does not answer. */
import {
  appendFileSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { incrFile, repeat, signal, stop } from '../../scenarios/servers.js';
import { execFileSync } from '../../support/run-sync.js';
import type { Case } from './cure.js';

const DAY_MS = 86_400_000;

const failedSave: Omit<Case, 'finding' | 'about'> = {
  async cause({ master }) {
    mkdirSync(join(master.dir, 'dump.rdb'));
    await master.text('BGSAVE');
  },
  async follow(cure, { master }) {
    cure.says('Check the free space and the permissions');
    rmdirSync(join(master.dir, 'dump.rdb'));
    await master.until('INFO persistence', 'rdb_bgsave_in_progress:0');
    await cure.send('BGSAVE');
  },
};

export const DISK: readonly Case[] = [
  {
    finding: 'critical disk-refuses',
    about: 'a failed save',
    lines: ['save 3600 1'],
    ...failedSave,
  },
  {
    finding: 'warning save-failed',
    about: 'without stop-writes-on-bgsave-error',
    lines: ['save 3600 1', 'stop-writes-on-bgsave-error no'],
    ...failedSave,
  },
  {
    finding: 'warning save-old',
    about: 'the new save point is added to the old one',
    lines: ['appendonly no', 'save 60 1000000'],
    cause(scene) {
      const later = `${(Date.now() + 2 * DAY_MS) * 1000}`;
      scene.disguise = { edit: (info) => info.replace(/(?<=server_time_usec:)\d+/, later) };
    },
    async follow(cure, { master }) {
      expect(cure.findings[0].message).toContain('2 days');
      await cure.send('BGSAVE');
      await cure.send('CONFIG SET save');
      expect(await master.text('CONFIG GET save')).toBe('save 60 1000000 3600 1');
    },
  },
  {
    finding: 'critical loading',
    about: 'a slow start',
    lines: [
      'appendonly no',
      'save 3600 1',
      'key-load-delay 1000',
      'loading-process-events-interval-bytes 1024',
    ],
    async cause({ master }) {
      await repeat(master, 6000, (i) => ['SET', `key:${i}`, 'v']);
      await stop(master);
      return { started: master.run() };
    },
    async follow(cure, _scene, { started }) {
      cure.says('Wait.');
      await started;
    },
  },
  {
    finding: 'warning aof-suspect',
    about: 'a wrong byte',
    only: 'respd',
    async cause({ master }) {
      await master.text('SET k value');
      await stop(master);
      const incr = incrFile(master);
      writeFileSync(incr, readFileSync(incr, 'latin1').replace('value', 'valuf'), 'latin1');
      appendFileSync(incr, '*1\r\n$4\r\nPING\r\n');
      await master.run();
    },
    async follow(cure, { master }) {
      cure.says('you have corrected it');
      await master.text('SET k value');
      await cure.send('BGREWRITEAOF');
    },
  },
  {
    finding: 'warning aof-unhealthy',
    about: 'files that were moved',
    only: 'respd',
    cause: ({ master: { dir } }) => renameSync(join(dir, 'appendonlydir'), join(dir, 'moved')),
    async follow(cure, { master }) {
      expect(cure.findings[0].figures).toEqual({ state: 'replaced' });
      await cure.send('BGREWRITEAOF');
      await master.until('INFO persistence', /aof_health:ok/);
      await stop(master);
      await master.run();
    },
  },
  {
    finding: 'warning aof-unhealthy',
    about: 'an RDB file that was restored under the running server',
    only: 'respd',
    lines: ['save 3600 1'],
    async cause({ master, worker }) {
      worker.isPaused = true;
      expect(await worker.lostJobs()).toEqual([]); // Its last write has been answered.
      for (const request of ['SET version backup', 'SAVE', 'SET version later'])
        await master.text(request);
      renameSync(join(master.dir, 'appendonlydir'), join(master.dir, 'moved'));
    },
    async follow(cure, { master, worker }) {
      await master.text(cure.command('SHUTDOWN')).catch(() => {});
      await master.process.ended;
      await master.run();
      expect(await master.text('GET version')).toContain('backup');
      worker.isPaused = false;
    },
  },
  {
    finding: 'warning aof-unhealthy',
    about: 'a first base file that fails',
    only: 'respd',
    async cause({ master }) {
      const obstacle = join(master.dir, 'appendonlydir', 'temp-appendonly.aof.manifest');
      await master.text('CONFIG SET appendonly no');
      mkdirSync(obstacle);
      await master.text('CONFIG SET appendonly yes');
      return obstacle;
    },
    async follow(cure, { master }, obstacle) {
      expect(cure.findings[0].message).toContain('No write is being logged');
      cure.says('writes the AOF by itself');
      rmdirSync(obstacle);
      await master.until('INFO persistence', 'aof_health:ok');
    },
  },
  {
    finding: 'warning aof-unhealthy',
    about: 'a data directory that was renamed',
    only: 'respd',
    cause: ({ master: { dir } }) => renameSync(dir, `${dir}-moved`),
    async follow(cure, { master }) {
      expect(cure.findings[0].figures).toEqual({ state: 'moved' });
      cure.says('Move the directory back');
      renameSync(`${master.dir}-moved`, master.dir);
      await master.until('INFO persistence', 'aof_health:ok');
    },
  },
  {
    finding: 'notice side-copy',
    about: 'an RDB file that was replaced under the running server',
    only: 'respd',
    async cause({ master }) {
      writeFileSync(join(master.dir, 'dump.rdb'), 'a backup');
      await master.text('SAVE');
    },
    follow(cure, { master }) {
      expect(cure.findings[0].message).toContain(`dump.rdb.foreign (8B) in ${master.dir}`);
      cure.says('Otherwise delete it');
      rmSync(join(master.dir, 'dump.rdb.foreign'));
    },
  },
  {
    finding: 'warning disk-copies',
    about: 'kept files beside a failed save',
    only: 'respd',
    lines: ['save 3600 1', 'keep-previous-files yes'],
    async cause(scene) {
      const { client } = scene.master;
      for (const request of [['SELECT', 1], ['SET', 'a', 1], ['FLUSHDB'], ['SELECT', 0]])
        await client.send(...request);
      await failedSave.cause(scene);
    },
    async follow(cure, scene) {
      const { master } = scene;
      expect(cure.findings[0].message).toContain(master.dir);
      cure.says('is in dump.rdb.kept: delete that directory');
      rmSync(join(master.dir, 'dump.rdb.kept'), { recursive: true });
      const next = await cure.next('critical disk-refuses');
      expect(next.others.map(({ id }) => id)).not.toContain('disk-copies');
      await failedSave.follow(next, scene, undefined);
    },
  },
  {
    finding: 'critical busy',
    about: 'a script that does not end',
    lines: ['busy-reply-threshold 10'],
    async cause({ master, servers }) {
      (await servers.opened.client(master)).send('EVAL', 'while true do end', 0).catch(() => {});
    },
    follow: (cure) => cure.send('SCRIPT KILL'),
  },
  {
    finding: 'critical unreachable',
    about: 'a server that has ended',
    cause: ({ master }) => stop(master),
    async follow(cure, { master }) {
      cure.says('Start the server');
      await master.run();
    },
  },
  {
    finding: 'critical unreachable',
    about: 'a frozen master, seen from its replica',
    cause(scene) {
      [scene.target, scene.args] = [scene.replica, ['-t', '3']];
      signal(scene.master, 'SIGSTOP');
    },
    async follow(cure, scene) {
      expect(cure.findings).toMatchObject([
        {
          node: scene.master.address,
          message: expect.stringContaining('master accepts connections, but is frozen'),
        },
      ]);
      expect(JSON.stringify(await scene.examine())).not.toMatch(/password|masterauth|login/i);
      execFileSync('/bin/sh', ['-c', cure.command('kill', { PID: scene.master.process.pid })]);
    },
  },
];
