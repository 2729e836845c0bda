import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import { AofReader } from '../../../src/formats/aof/reader.js';
import { AofWriter, type FsyncPolicy } from '../../../src/formats/aof/writer.js';
import { Args } from '../../../src/resp/args.js';
import { FakeDisk, failure } from './fake-disk.js';

const PATH = '/a.1.incr.aof';
const SELECT = '*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n';
const SET = '*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n';

let disk: FakeDisk;
let seconds: number;
let saving: boolean;
let offset: number;
let logged: string[];
let ended: string[];
let writer: AofWriter;

beforeEach(() => open('everysec'));

function open(policy: FsyncPolicy): void {
  disk = new FakeDisk();
  seconds = 1000;
  saving = false;
  offset = 0;
  logged = [];
  ended = [];
  writer = new AofWriter({
    files: disk,
    clock: { unixSeconds: () => 0, seconds: () => seconds, micros: () => seconds * 1e6 },
    log: (_level, message) => logged.push(message),
    fatal: (message) => ended.push(message),
    isSaving: () => saving,
    sequence: () => offset,
  });
  writer.policy = policy;
  expect(writer.open(disk.open(PATH, 'fresh'), 0)).toBe(true);
  disk.syncFolder('/');
  disk.log.length = 0;
}

function set(): void {
  writer.append(0, Args.from(['SET', 'k', 'v']));
  offset += SET.length;
}

/** One fsync of a second, during which the kernel blocks a write. */
function blockOneWrite(): void {
  set();
  seconds++;
  writer.flush();
  disk.before = () => void seconds++;
  set();
  writer.flush();
  disk.before = () => {};
  disk.finishSyncs();
}

function onDisk(path = PATH): string {
  return disk.synced(path)!.toString('latin1');
}

describe('appendfsync always', () => {
  beforeEach(() => open('always'));

  test('makes appended commands durable in flush, with one write and one fsync', () => {
    set();
    set();
    expect(disk.log).toEqual([]);
    expect(writer.flush()).toBe(true);
    expect(disk.log).toEqual([`write ${PATH}`, `sync ${PATH}`]);
    expect(onDisk()).toBe(SELECT + SET + SET);
    expect(writer.syncedSequence).toBe(offset);
    writer.flush();
    expect(disk.log.length).toBe(2);
  });

  test('exits the server when a write fails', () => {
    disk.nextWrites.push('ENOSPC');
    set();
    expect(writer.flush()).toBe(false);
    expect(ended).toEqual([
      "Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...",
    ]);
    expect(logged).toEqual(['Error writing to the AOF file: No space left on device']);
  });

  test('exits the server when an fsync fails', () => {
    disk.before = (name) => {
      if (name === 'sync') throw failure('EIO');
    };
    set();
    expect(writer.flush()).toBe(false);
    expect(ended).toEqual([
      "Can't persist AOF for fsync error when the AOF fsync policy is 'always': Input/output error. Exiting...",
    ]);
  });

  test('set at run time waits for the result of a background fsync', () => {
    open('everysec');
    set();
    seconds++;
    writer.flush();
    expect(writer.pendingSyncs).toBe(1);
    writer.policy = 'always';
    expect(writer.flush()).toBe(false);
    disk.finishSyncs();
    expect(writer.flush()).toBe(true);
    expect(onDisk()).toBe(SELECT + SET);
  });
});

describe('appendfsync everysec', () => {
  test('writes on each flush, and fsyncs once a second in the background', () => {
    set();
    writer.flush();
    expect(disk.log).toEqual([`write ${PATH}`]);
    seconds++;
    set();
    writer.flush();
    expect(disk.log).toEqual([`write ${PATH}`, `write ${PATH}`, `syncLater ${PATH}`]);
    const reached = offset;
    expect(writer.syncedSequence).toBe(0);
    disk.laterSyncs[0]!();
    expect(writer.syncedSequence).toBe(reached);
    expect(onDisk()).toBe(SELECT + SET + SET);
  });

  test('fsyncs the last writes, even if none follow', () => {
    set();
    writer.flush();
    seconds++;
    writer.flush();
    disk.laterSyncs[0]!();
    expect(onDisk()).toBe(SELECT + SET);
    seconds++;
    writer.flush();
    expect(disk.laterSyncs.length).toBe(1);
  });

  test('writes during a slow fsync, and counts a delayed fsync every 2 s', () => {
    for (let i = 0; i < 5; i++) {
      set();
      seconds++;
      expect(writer.flush()).toBe(true);
    }
    disk.finishSyncs();
    expect(writer.syncedSequence).toBe(SET.length);
    expect(writer.slowSyncs).toMatchObject({ delayed: 2, waits: 0 });
    expect(logged[0]).toMatch(/^Asynchronous AOF fsync is taking too long/);
  });

  test.each([
    ['it finishes', () => disk.laterSyncs.shift()!()],
    ['the flush is forced', () => writer.flush(true)],
    [
      '2 s have passed',
      () => {
        seconds += 2;
        writer.flush();
      },
    ],
  ])('after a blocked write, postpones writes during the next fsync until %s', (_, end) => {
    blockOneWrite();
    expect(logged[0]).toMatch(/blocked for 1000 ms/);
    seconds++;
    writer.flush();
    set();
    expect([writer.flush(), writer.isPostponed]).toEqual([false, true]);
    end();
    expect([disk.text(PATH), writer.isPostponed]).toEqual([SELECT + SET.repeat(3), false]);
    disk.finishSyncs();
    expect(writer.slowSyncs.waits).toBe(2);
    seconds++;
    writer.flush();
    set();
    expect([writer.pendingSyncs, writer.flush()]).toEqual([1, true]);
  });

  test('never retries a failed fsync', () => {
    set();
    seconds++;
    writer.flush();
    disk.laterSyncs.shift()!(failure('EIO'));
    seconds++;
    writer.flush();
    writer.close();
    expect(writer.health).toMatchObject({ state: 'distrusted', reason: 'Input/output error' });
    expect(logged).toEqual(['Fail to fsync the AOF file: Input/output error']);
    expect([disk.laterSyncs, writer.syncedSequence]).toEqual([[], 0]);
  });

  test('does not fsync during a background save with no-appendfsync-on-rewrite', () => {
    writer.skipsFsyncOnRewrite = true;
    saving = true;
    set();
    seconds++;
    writer.flush();
    expect(disk.laterSyncs.length).toBe(0);
    saving = false;
    writer.flush();
    expect(disk.laterSyncs.length).toBe(1);
  });
});

describe('a failed AOF write', () => {
  beforeEach(() => open('no'));

  test('is retried, and reported as failing until it succeeds', () => {
    disk.nextWrites.push('ENOSPC', 'ENOSPC');
    set();
    expect(writer.flush()).toBe(false);
    expect(writer.health.state).toBe('unwritable');
    seconds += 5;
    writer.flush();
    expect(logged).toEqual(['Error writing to the AOF file: No space left on device']);
    expect(writer.flush()).toBe(true);
    expect(writer.health.state).toBe('ok');
    expect(logged[1]).toBe('AOF write error looks solved, Redis can write again.');
    expect(disk.text(PATH)).toBe(SELECT + SET);
  });

  test('that is partial is truncated, so that the file ends with a complete command', () => {
    set();
    writer.flush();
    set();
    disk.nextWrites.push(7, 3, 'ENOSPC');
    expect(writer.flush()).toBe(false);
    expect(disk.text(PATH)).toBe(SELECT + SET);
    expect(logged).toEqual([
      `Short write while writing to the AOF file: (nwritten=10, expected=${SET.length})`,
    ]);
    expect(writer.flush()).toBe(true);
    expect(disk.text(PATH)).toBe(SELECT + SET + SET);
    expect(writer.incrSize).toBe((SELECT + SET + SET).length);
  });

  test("is truncated to the incr file's size, whatever the size of the other files", () => {
    writer.totalSize = 5;
    disk.nextWrites.push(7, 'ENOSPC');
    set();
    writer.flush();
    expect(disk.text(PATH)).toBe('');
  });

  test('that cannot be truncated is resumed where it stopped, in the same file', () => {
    disk.before = (name) => {
      if (name === 'truncate') throw failure('EIO');
    };
    disk.nextWrites.push(7, 'ENOSPC', 'ENOSPC');
    set();
    writer.flush();
    const fd = disk.open('/a.2.incr.aof', 'fresh');
    expect(writer.open(fd, 0)).toBe(false);
    expect(writer.flush()).toBe(true);
    expect(disk.text(PATH)).toBe(SELECT + SET);
    expect(writer.open(fd, 0)).toBe(true);
  });
});

describe('the AOF writer', () => {
  test('starts a new incr file with SELECT, and fsyncs and closes the old one in the background', () => {
    set();
    writer.flush();
    const fd = disk.open('/a.2.incr.aof', 'fresh');
    writer.open(fd, 0);
    set();
    writer.flush();
    expect(disk.log).not.toContain(`close ${PATH}`);
    disk.laterSyncs[0]!();
    expect(disk.text('/a.2.incr.aof')).toBe(SELECT + SET);
    expect(disk.log).toContain(`close ${PATH}`);
    expect(onDisk()).toBe(SELECT + SET);
  });

  test('fsyncs the old incr file itself if a write to the new one cannot wait', () => {
    set();
    writer.open(disk.open('/a.2.incr.aof', 'fresh'), 0);
    set();
    expect(writer.flush(true)).toBe(true);
    expect(disk.log.slice(-2)).toEqual([`sync ${PATH}`, 'write /a.2.incr.aof']);
  });

  test("writes to a new incr file only after the old one's fsync, so that no gap can arise", () => {
    set();
    seconds++;
    writer.flush();
    set();
    writer.open(disk.open('/a.2.incr.aof', 'fresh'), 0);
    expect(disk.text(PATH)).toBe(SELECT + SET + SET);
    set();
    seconds++;
    expect([writer.flush(), writer.flush(), writer.slowSyncs.waits]).toEqual([false, false, 1]);
    expect(disk.text('/a.2.incr.aof')).toBe('');
    for (let i = 0; i < disk.laterSyncs.length; i++) disk.laterSyncs[i]!();
    expect(disk.laterSyncs.length).toBe(3);
    expect(onDisk()).toBe(SELECT + SET + SET);
    expect(writer.syncedSequence).toBe(offset);
  });

  test.each(['everysec', 'always', 'no'] as const)(
    'confirms nothing after a failed fsync, also if appendfsync is then set to %s',
    (policy) => {
      set();
      seconds++;
      writer.flush();
      disk.laterSyncs.shift()!(failure('EIO'));
      writer.policy = policy;
      seconds++;
      writer.flush();
      disk.finishSyncs();
      writer.sync();
      expect([writer.health.state, writer.syncedSequence]).toEqual(['distrusted', 0]);
    },
  );

  test('writes and fsyncs its buffer on close', () => {
    set();
    writer.close();
    expect(onDisk()).toBe(SELECT + SET);
    expect(writer.isOpen).toBe(false);
    expect(writer.flush()).toBe(true);
  });

  test('wraps the commands of a transaction in MULTI and EXEC', () => {
    writer.multi();
    set();
    writer.exec();
    writer.flush();
    expect(disk.text(PATH)).toBe(`*1\r\n$5\r\nMULTI\r\n${SELECT}${SET}*1\r\n$4\r\nEXEC\r\n`);
  });
});

describe('under random disk behaviour', () => {
  const step = fc.oneof(
    fc.constantFrom('set', 'set', 'flush', 'second', 'sync', 'badsync', 'switch', 'force'),
    fc.constantFrom<number | string>(0, 1, 9, 30, 'ENOSPC', 'EIO'),
  );

  test('the AOF files hold each command once and in order, and no partial command', async () => {
    const policy = fc.constantFrom<FsyncPolicy>('everysec', 'no');
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), policy, (steps, how) => {
        open(how);
        let appended = 0;
        let files = 1;
        /** The commands that the base file of the last rebuild has. */
        let inBase = 0;
        let paths = [PATH];
        const endSync = (error?: unknown) => disk.laterSyncs.shift()?.(error);
        for (const one of steps) {
          if (typeof one === 'number' || one === 'ENOSPC' || one === 'EIO')
            disk.nextWrites.push(one);
          if (one === 'set') writer.append(0, Args.from(['INCRBY', 'k', String(appended++)]));
          if (one === 'flush' || one === 'force') writer.flush(one === 'force');
          if (one === 'second') seconds++;
          if (one === 'sync') endSync();
          if (one === 'badsync') endSync(failure('EIO'));
          if (!writer.health.isTrusted) {
            writer.beginRebuild();
            inBase = appended;
            writer.append(0, Args.from(['INCRBY', 'k', String(appended++)]));
            paths = [`/a.${++files}.incr.aof`];
            writer.finishRebuild(disk.open(paths[0], 'fresh'));
          }
          if (one === 'switch') {
            const path = `/a.${++files}.incr.aof`;
            expect(writer.open(disk.open(path, 'fresh'), 0)).toBe(true);
            paths.push(path);
          }
          for (const path of paths) expect(verdict(path)).toBe('whole');
        }
        disk.nextWrites.length = 0;
        writer.flush(true);
        expect(paths.flatMap(numbers)).toEqual(
          Array.from({ length: appended }, (_, i) => i).slice(inBase),
        );
        expect(writer.incrSize).toBe(disk.get(paths.at(-1)!)!.length);
      }),
      { numRuns: 200, seed: 4 },
    );
  });

  test('with appendfsync always, everything flushed survives a power failure', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.constantFrom('set', 'flush', 'switch'), { maxLength: 40 }),
        (steps) => {
          open('always');
          let appended = 0;
          let promised = 0;
          const paths = [PATH];
          for (const one of steps) {
            if (one === 'set') writer.append(0, Args.from(['INCRBY', 'k', String(appended++)]));
            if (one === 'flush' && writer.flush()) promised = appended;
            if (one === 'switch') {
              paths.push(`/a.${paths.length + 1}.incr.aof`);
              const fd = disk.open(paths.at(-1)!, 'fresh');
              disk.syncFolder('/');
              writer.open(fd, 0);
            }
          }
          disk.crash();
          expect(paths.flatMap(numbers).length).toBeGreaterThanOrEqual(promised);
        },
      ),
      { numRuns: 100, seed: 5 },
    );
  });

  test('`syncedSequence` counts only commands that are on disk, and in the end all of them', async () => {
    const policy = fc.constantFrom<FsyncPolicy>('everysec', 'everysec', 'always', 'no');
    const event = fc.constantFrom('set', 'flush', 'second', 'sync', 'switch');
    const events = fc.array(fc.oneof(event, event, policy), { maxLength: 40, size: 'max' });
    await fc.assert(
      fc.property(events, (steps) => {
        open('everysec');
        const durable = () =>
          disk.paths().reduce((sum, path) => sum + onDisk(path).replace(SELECT, '').length, 0);
        for (const [i, one] of steps.entries()) {
          if (one === 'set') set();
          else if (one === 'flush') writer.flush();
          else if (one === 'second') seconds++;
          else if (one === 'sync') disk.laterSyncs.shift()?.();
          else if (one === 'switch') writer.open(disk.open(`/a.${i + 2}.incr.aof`, 'fresh'), 0);
          else writer.policy = one;
          expect(writer.syncedSequence).toBeLessThanOrEqual(durable());
        }
        writer.sync();
        expect(durable()).toBe(offset);
        // A running fsync may be the one to which the kernel reports an error.
        disk.finishSyncs();
        writer.close();
        expect(writer.syncedSequence).toBe(offset);
      }),
      { numRuns: 300, seed: 6 },
    );
  });

  function readerOf(path: string): AofReader {
    const content = disk.get(path)!;
    return new AofReader(
      (buf, off, len, at) => content.copy(buf, off, at, at + len),
      0,
      content.length,
    );
  }

  function verdict(path: string): string {
    const reader = readerOf(path);
    while (reader.next());
    return reader.verdict!.kind;
  }

  function numbers(path: string): number[] {
    const reader = readerOf(path);
    const found: number[] = [];
    while (reader.next()) {
      if (reader.offset === 0) expect(reader.args.text(0)).toBe('SELECT');
      if (reader.args.is(0, 'INCRBY')) found.push(reader.args.int(2));
    }
    return found;
  }
});
