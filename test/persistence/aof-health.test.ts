/** After each fault of the disk, the AOF is rebuilt from memory, and nothing is confirmed before that. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Server } from '../../src/app/server.js';
import { ManualClock } from '../../src/server/clock/clock.js';
import { Config } from '../../src/server/config/config.js';
import { nodeFiles } from '../../src/server/config/node-files.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { FakeDisk, failure } from '../formats/aof/fake-disk.js';
import { pair } from '../support/connection.js';
import { InProcessLauncher } from '../support/in-process-worker.js';
import { setDirective } from '../support/set-directive.js';
import { turns } from '../support/wait.js';
import { RigClient } from '../support/waiting-rig.js';

const INCR = '/appendonlydir/appendonly.aof.1.incr.aof';
const MANIFEST = '/appendonlydir/appendonly.aof.manifest';

describe('on a disk with faults', () => {
  let disk: FakeDisk;
  let clock: ManualClock;
  let server: Server;
  let client: RigClient;
  let exitCode: number | undefined;

  /** Also stands for a kill: the server before it is left as it is, and its clock never moves again. */
  async function start(directives = {}, options = {}): Promise<void> {
    clock = new ManualClock(1_700_000_000_000);
    exitCode = undefined;
    disk.before = () => {};
    const config = new Config({ workingDirectory: '/', directories: nodeFiles() });
    for (const [name, value] of Object.entries({ save: [], appendonly: true, ...directives }))
      setDirective(config, name, value);
    const workers = new InProcessLauncher({ disk, defer: (run) => void setImmediate(run) });
    const onStopped = (code: number) => (exitCode = code);
    server = new Server({ clock, config, disk, log: silentLog, onStopped, workers, ...options });
    await server.load();
    server.begin();
    const [mine, its] = pair();
    server.attach(its);
    client = new RigClient(mine);
  }

  async function ask(...requests: string[]): Promise<string> {
    client.send(...requests);
    await turns(6);
    return client.taken();
  }

  const health = () => server.appendOnly.file.writer.health;

  async function pass(seconds: number, isOver = () => false): Promise<void> {
    for (let i = 0; i < 10 * seconds && !isOver(); i++) {
      clock.advance(100);
      await turns(6);
      disk.finishSyncs();
    }
  }

  /** @param pattern is matched against `operation path` */
  function fail(pattern: RegExp, code = 'EIO', times = Number.POSITIVE_INFINITY): void {
    let left = times;
    disk.before = (operation, path) => {
      if (pattern.test(`${operation} ${path}`) && left-- > 0) throw failure(code);
    };
  }

  async function afterPowerCut(request: string): Promise<string> {
    disk.laterSyncs.length = 0;
    disk.crash();
    await start();
    return ask(request);
  }

  /** Within 6 seconds, the counter can be incremented to `value`, and that is durable. */
  async function expectRecovery(value: number): Promise<void> {
    await pass(6);
    client.taken();
    expect(await ask('INCR n')).toBe(`:${value}`);
    await pass(2);
    expect(await ask('WAITAOF 1 0 0')).toBe('*2 :1 :0');
    expect(server.appendOnly.rewriter.isRunning).toBe(false);
    expect(await afterPowerCut('GET n')).toBe(`$1 ${value}`);
    expect(health().state).toBe('ok');
  }

  beforeEach(() => {
    disk = new FakeDisk();
  });
  afterEach(() => server.stop());

  test('a failed fsync refuses writes and WAITAOF until a rebuild, however long that fails', async () => {
    await start();
    await ask('INCR n');
    fail(/^sync/);
    await pass(60);
    expect(await ask('INCR n', 'GET n', 'WAITAOF 1 0 0')).toBe(
      '-MISCONF Errors writing to the AOF file: Input/output error $1 1',
    );
    disk.before = () => {};
    await pass(6);
    expect(client.taken()).toBe('*2 :1 :0');
    expect(server.info.render(['persistence'])).toMatch(
      /aof_health:ok\s+aof_faults:1\s+aof_rebuilds:1/,
    );
    await expectRecovery(2);
  });

  test('a server that is killed after a failed fsync rebuilds at its next start', async () => {
    await start();
    await ask('INCR n');
    fail(/^sync/);
    await pass(3, () => !health().isOk);
    await start();
    await expectRecovery(2);
  });

  test.each([
    [/^sync /, 2],
    [/^(sync|truncate) /, 3],
  ])(
    'with always and errors in %s, a restart does not append behind a hole',
    async (pattern, value) => {
      await start({ appendfsync: 'always' });
      await ask('INCR n');
      fail(pattern);
      expect([await ask('INCR n'), exitCode]).toEqual(['', 1]);
      await start({ appendfsync: 'always' });
      await expectRecovery(value);
    },
  );

  test.each([INCR, MANIFEST, '/appendonlydir/appendonly.aof.1.base.rdb'])(
    '%s is deleted',
    async (path) => {
      await start({ appendfsync: 'always' });
      await ask('INCR n');
      disk.delete(path);
      disk.syncFolder('/appendonlydir');
      await expectRecovery(2);
    },
  );

  test('a deleted incr file on a full disk is closed, which makes room for the rebuild', async () => {
    await start();
    const { fd } = server.appendOnly.file.writer;
    disk.before = (operation) => {
      if (operation === 'write' && disk.isOpen(fd)) throw failure('ENOSPC');
    };
    await ask('INCR n');
    disk.delete(INCR);
    await expectRecovery(2);
  });

  test('BGREWRITEAOF during a rebuild is scheduled', async () => {
    await start();
    disk.delete(INCR);
    for (let i = 0; i < 50 && !health().isRebuilding; i++) clock.advance(100);
    expect(await ask('BGREWRITEAOF')).toContain('scheduled');
    await expectRecovery(1);
  });

  test.each([
    ['has no room', /^write \/rescue.*temp-/, 'ENOSPC'],
    ['cannot be created', /^\w+ \/rescue/, 'EROFS'],
  ])(
    'in a library, a rescue that %s refuses neither writes nor the shutdown',
    async (_, operations, code) => {
      await start();
      await ask('INCR n');
      fail(operations, code);
      for (const path of disk.paths()) disk.delete(path);
      for (let n = 2; n < 12; n++) {
        await pass(1);
        expect(await ask('INCR n')).toBe(`:${n}`);
      }
      expect(server.appendOnly.rewriter.hasFailed).toBe(true);
      expect(server.appendOnly.supervisor.state).toBe('missing');
      expect(await ask('WAITAOF 1 0 1')).toBe('');
      const isSecured = server.appendOnly.supervisor.secure(() => true);
      disk.finishSyncs();
      expect(await isSecured).toBe(true);
    },
  );

  describe('in the program, where no file gets the writes', () => {
    const CAUSES = {
      'a first base file that fails': () =>
        ask('CONFIG SET appendonly no', 'CONFIG SET appendonly yes'),
      'a rescue that fails': () => disk.paths().map((path) => disk.delete(path)),
    };

    async function lose(cause: keyof typeof CAUSES): Promise<void> {
      await start({}, { refusesUnloggedWrites: true });
      await ask('INCR n');
      fail(/^write .*temp-rewrite/, 'ENOSPC');
      await CAUSES[cause]();
      await pass(6);
      expect(server.appendOnly.supervisor.state).toBe('missing');
    }

    describe.each(Object.keys(CAUSES))('after %s', (cause) => {
      test('a master refuses writes until it has an AOF again', async () => {
        await lose(cause);
        for (let i = 0; i < 10; i++) {
          expect(await ask('INCR n', 'GET n')).toMatch(/^-MISCONF Errors writing to the AOF.* 1$/);
          await pass(1);
        }
        disk.before = () => {};
        await pass(8);
        expect(await ask('INCR n')).toBe(':2');
      });

      test('it accepts them with the AOF turned off', async () => {
        await lose(cause);
        expect(await ask('CONFIG SET appendonly no', 'INCR n')).toBe('+OK :2');
      });

      test('it exits with status 1', async () => {
        await lose(cause);
        await ask('SHUTDOWN NOSAVE FORCE');
        await expect.poll(() => exitCode).toBe(1);
      });
    });
  });

  test.each(['EIO', 'EFBIG', 'EPERM'])(
    'an incr file that fails with %s is replaced',
    async (code) => {
      await start();
      fail(/^write .*1.incr/, code);
      await ask('INCR n');
      await expectRecovery(2);
    },
  );

  test('one error at any step of a rewrite leaves a working server', async () => {
    for (let step = 0, seen = 1; seen > step; step++) {
      disk = new FakeDisk();
      await start();
      await ask('INCR n');
      seen = 0;
      disk.before = (operation) => {
        if (operation !== 'remove' && seen++ === step) throw failure('EIO');
      };
      await ask('BGREWRITEAOF');
      await pass(3);
      disk.before = () => {};
      await expectRecovery(2);
    }
  });

  test('an AOF that could not be enabled is retried every few seconds', async () => {
    await start({ appendonly: false });
    fail(/^write/, 'ENOSPC');
    await ask('INCR n', 'CONFIG SET appendonly yes');
    await pass(30);
    disk.before = () => {};
    await expectRecovery(2);
  });

  const shownHealth = async () => /aof_health:(\w+)/.exec(await ask('INFO persistence'))?.[1];

  test('a normal first rewrite is healthy all along', async () => {
    await start({ appendonly: false });
    expect(await ask('CONFIG SET appendonly yes', 'INFO persistence')).toMatch(
      /aof_rewrite_in_progress:1.*aof_health:ok/s,
    );
    await pass(2);
    expect(await ask('INFO persistence')).toMatch(/aof_health:ok\s+aof_faults:0/);
  });

  test.each([/^write .*temp-rewriteaof/, /^rename .*base/, /^(write|open) .*manifest/])(
    'an AOF is missing from the failure of its first base file until one succeeds: %s',
    async (pattern) => {
      await start({ appendonly: false });
      fail(pattern, 'ENOSPC');
      await ask('CONFIG SET appendonly yes');
      await pass(1);
      for (let n = 1; n <= 8; n++) {
        expect([await shownHealth(), await ask('INCR n')]).toEqual(['missing', `:${n}`]);
        await pass(1.3);
      }
      expect(health().faults).toBe(1);
      disk.before = () => {};
      await pass(6);
      expect(await shownHealth()).toBe('ok');
      await expectRecovery(9);
    },
  );

  test.each([/^open .*temp-appendonly/, /^open .*manifest/])(
    'an AOF that cannot be resumed after a full sync is missing: %s',
    async (pattern) => {
      await start();
      server.appendOnly.file.suspend();
      expect(await shownHealth()).toBe('ok');
      fail(pattern);
      server.appendOnly.file.resume();
      await pass(10);
      expect([await shownHealth(), await ask('INCR n')]).toEqual(['missing', ':1']);
      disk.before = () => {};
      await expectRecovery(2);
    },
  );

  test('turning a missing AOF off and on begins afresh', async () => {
    await start({ appendonly: false });
    fail(/^write .*temp-rewriteaof/, 'ENOSPC');
    await ask('CONFIG SET appendonly yes');
    await pass(1);
    disk.before = () => {};
    expect(
      await ask('CONFIG SET appendonly no', 'CONFIG SET appendonly yes', 'INFO persistence'),
    ).toContain('aof_health:ok');
  });

  test('the commands in a leftover incr file do not come back in a power failure', async () => {
    await start({ appendonly: false });
    disk.put('/appendonlydir/temp-appendonly.aof.incr', '*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n');
    await ask('INCR n', 'CONFIG SET appendonly yes');
    await pass(3);
    expect(await afterPowerCut('GET n')).toBe('$1 1');
  });

  describe('a shutdown with a write that is not in the AOF', () => {
    const shutdown = (options = {}) =>
      server.lifecycle.end({ now: false, force: false, ...options });

    beforeEach(async () => {
      await start();
      fail(/^write/, 'ENOSPC');
      expect(await ask('INCR n', 'WAITAOF 1 0 0')).toBe(':1');
    });

    test.each([/^nothing/, /^write .*1.incr/])(
      'is refused until only %s fails',
      async (pattern) => {
        expect([await shutdown(), exitCode]).toEqual([false, undefined]);
        fail(pattern, 'ENOSPC');
        expect([await shutdown(), exitCode]).toEqual([true, 0]);
        expect(await afterPowerCut('GET n')).toBe('$1 1');
      },
    );

    test('with NOSAVE writes no new files', async () => {
      const before = disk.paths();
      fail(/^write .*1.incr/, 'ENOSPC');
      await shutdown({ save: false });
      expect([disk.paths(), exitCode]).toEqual([before, 1]);
    });

    test.each([{ force: true }, { save: false }])(
      'with %j exits with 1, and confirms nothing',
      async (options) => {
        await shutdown(options);
        await turns(6);
        expect([client.taken(), exitCode]).toEqual(['', 1]);
      },
    );
  });
});
