/** AOF rewrites: when they start, and what is on disk at each step. */
import { beforeEach, describe, expect, it } from 'vitest';
import { Manifest } from '../../src/formats/aof/manifest.js';
import { ManifestStore } from '../../src/formats/aof/manifest-store.js';
import { AppendOnly } from '../../src/persistence/aof/append-only.js';
import type { BaseOutcome, BaseWriter } from '../../src/persistence/aof/rewriter.js';
import { Args } from '../../src/resp/args.js';
import type { RewriteRequest } from '../../src/server/api/append-only.js';
import { ManualClock } from '../../src/server/clock/clock.js';
import { Config } from '../../src/server/config/config.js';
import type { DirectiveOptions } from '../../src/server/config/directives/index.js';
import { nodeFiles } from '../../src/server/config/node-files.js';
import type { Propagation } from '../../src/server/propagation/propagation.js';
import { FakeDisk, failure } from '../formats/aof/fake-disk.js';
import { setDirective } from '../support/set-directive.js';

const DIR = process.cwd();
const FOLDER = `${DIR}/appendonlydir`;
const TEMP = `${DIR}/temp-rewriteaof-bg-7.aof`;

/** A stub writer of base files that finishes when the test tells it to. */
class StubBase implements BaseWriter {
  isBusy = false;
  canStart = true;
  private onEnd: ((outcome: BaseOutcome) => void) | undefined;

  start(
    _format: string,
    _directory: string,
    _like: string | undefined,
    onEnd: (outcome: BaseOutcome) => void,
  ) {
    if (!this.canStart) return undefined;
    this.isBusy = true;
    this.onEnd = onEnd;
    return { pid: 7, stop: () => this.end() };
  }

  end(outcome?: BaseOutcome): void {
    this.ends(outcome);
    disk.finishSyncs();
  }

  /** Like `end`, but leaves the resulting fsyncs pending. */
  ends(outcome?: BaseOutcome): void {
    const { onEnd } = this;
    this.isBusy = false;
    this.onEnd = undefined;
    if (outcome?.kind === 'written') disk.put(outcome.path, 'the base');
    if (outcome !== undefined) onEnd?.(outcome);
  }
}

let disk: FakeDisk;
let clock: ManualClock;
let config: Config;
let base: StubBase;
let log: string[];
let unit: { isInUnit: boolean; sequence: number; isFed: boolean };
let appendOnly: AppendOnly;

function make(directives: DirectiveOptions = {}): void {
  disk = new FakeDisk();
  clock = new ManualClock(1_700_000_000_000);
  base = new StubBase();
  log = [];
  unit = { isInUnit: false, sequence: 0, isFed: false };
  config = new Config({ workingDirectory: DIR, directories: nodeFiles() });
  for (const [name, value] of Object.entries(directives)) {
    setDirective(config, name, value);
  }
  const line = (message: string) => void log.push(message);
  appendOnly = new AppendOnly({
    address: () => ({ host: '', port: 0 }),
    position: () => undefined,
    groupRecord: () => undefined,
    clock,
    config,
    files: disk,
    log: { debug: line, verbose: line, notice: line, warning: line },
    propagation: {
      get isInUnit() {
        return unit.isInUnit;
      },
      get sequence() {
        return unit.sequence;
      },
      feed: (_sink: unknown, isFed: boolean) => {
        unit.isFed = isFed;
      },
      propagatePending() {},
    } as unknown as Propagation,
    base,
    saveBase: (path) => {
      disk.put(path, 'empty');
      return true;
    },
    needsRdb: () => false,
    timesWrites: () => false,
    onLatency() {},
    sleep() {},
    onFatal() {},
    onHealth() {},
    side: { keepAof() {}, makeRoom: () => false },
    isDoubted: () => false,
    directory: { isDeleted: false, isMoved: false },
    ownFile: { stamp: undefined },
    dirty: () => 0,
    scheduleTurn() {},
  });
}

function begin(): void {
  expect(appendOnly.file.begin(Manifest.EMPTY, { total: 0, base: 0 })).toBeUndefined();
  log.length = 0;
}

async function rewrite(): Promise<RewriteRequest> {
  const answer = appendOnly.rewrite();
  disk.finishSyncs();
  return await answer;
}

function cron(): void {
  appendOnly.cron(false);
  disk.finishSyncs();
}

function append(word: string): void {
  unit.sequence++;
  appendOnly.file.command(0, Args.from(['SET', 'k', word]));
  appendOnly.flush();
}

function manifest(): string[] {
  return (disk.text(`${FOLDER}/appendonly.aof.manifest`) ?? '').trimEnd().split('\n');
}

function files(): string[] {
  return disk.paths().map((path) => path.slice(path.lastIndexOf('/') + 1));
}

const LOCAL = { isLocal: true };
const WRITTEN: BaseOutcome = { kind: 'written', path: TEMP };

it('a start fsyncs an older incr file, which a killed process may have left unsynced', () => {
  make({ appendonly: true });
  const older = `${FOLDER}/appendonly.aof.1.incr.aof`;
  disk.write(disk.open(older, 'fresh'), Buffer.from('data'), 0, 4);
  const found = Manifest.EMPTY.withNextIncr('appendonly.aof').withNextIncr('appendonly.aof');
  appendOnly.file.begin(found, { total: 4, base: 0 });
  expect(String(disk.synced(older))).toBe('data');
});

describe('an AOF rewrite', () => {
  beforeEach(() => {
    make({ appendonly: true });
    begin();
  });

  it('opens a new incr file, and replaces the older files with a new base', async () => {
    append('before');
    expect(await rewrite()).toBe('started');
    expect(manifest()).toEqual([
      'file appendonly.aof.1.base.rdb seq 1 type b',
      'file appendonly.aof.1.incr.aof seq 1 type i',
      'file appendonly.aof.2.incr.aof seq 2 type i',
    ]);
    append('meanwhile');
    base.end(WRITTEN);
    expect(manifest()).toEqual([
      'file appendonly.aof.2.base.rdb seq 2 type b',
      'file appendonly.aof.2.incr.aof seq 2 type i',
    ]);
    expect(files()).toEqual([
      'appendonly.aof.2.base.rdb',
      'appendonly.aof.2.incr.aof',
      'appendonly.aof.2.incr.aof.sums',
      'appendonly.aof.manifest',
      'appendonly.aof.manifest.sums',
    ]);
    expect(disk.text(`${FOLDER}/appendonly.aof.2.incr.aof`)).toContain('meanwhile');
    const { writer } = appendOnly.file;
    expect(writer.totalSize).toBe('the base'.length + writer.incrSize);
    expect(log).toEqual([
      'Creating AOF incr file appendonly.aof.2.incr.aof on background rewrite',
      'Background append only file rewriting started by pid 7',
      'Background AOF rewrite terminated with success',
      'Successfully renamed the temporary AOF base file temp-rewriteaof-bg-7.aof into ' +
        'appendonly.aof.2.base.rdb',
      'Removing the history file appendonly.aof.1.incr.aof in the background',
      'Removing the history file appendonly.aof.1.base.rdb in the background',
      'Background AOF rewrite finished successfully',
    ]);
  });

  it('that fails leaves the AOF complete', async () => {
    append('before');
    await rewrite();
    append('meanwhile');
    base.end({ kind: 'failed' });
    expect(manifest()).toHaveLength(3);
    expect(appendOnly.rewriter).toMatchObject({ hasFailed: true, failures: 1, isRunning: false });
    await rewrite();
    base.end(WRITTEN);
    expect(manifest()).toEqual([
      'file appendonly.aof.2.base.rdb seq 2 type b',
      'file appendonly.aof.3.incr.aof seq 3 type i',
    ]);
    expect(appendOnly.rewriter).toMatchObject({ hasFailed: false, failures: 0 });
  });

  it.each(['rename', 'open', 'sync', 'syncFolder'])(
    'whose %s fails leaves the AOF complete',
    async (operation) => {
      append('before');
      await rewrite();
      append('meanwhile');
      disk.before = (name) => {
        if (name === operation) throw failure('EIO');
      };
      base.end(WRITTEN);
      disk.before = () => {};
      expect(manifest()).toHaveLength(3);
      expect(files().filter((name) => name.includes('.2.base'))).toEqual([]);
      expect(disk.text(`${FOLDER}/appendonly.aof.1.incr.aof`)).toContain('before');
      expect(disk.text(`${FOLDER}/appendonly.aof.2.incr.aof`)).toContain('meanwhile');
      expect(appendOnly.rewriter.hasFailed).toBe(true);
    },
  );

  it('appends to the old incr file until the manifest that names the new one is synced', async () => {
    append('before');
    const answer = appendOnly.rewrite();
    expect(appendOnly.rewrite()).toBe('in progress');
    append('meanwhile');
    disk.finishSyncs();
    expect(await answer).toBe('started');
    append('after');
    expect(disk.text(`${FOLDER}/appendonly.aof.1.incr.aof`)).toContain('meanwhile');
    expect(disk.text(`${FOLDER}/appendonly.aof.2.incr.aof`)).toContain('after');
    base.end(WRITTEN);
    expect(manifest()).toHaveLength(2);
  });

  it('switches to the new base only once the manifest is synced', async () => {
    append('before');
    await rewrite();
    base.ends(WRITTEN);
    expect(appendOnly.rewriter.isRunning).toBe(true);
    expect(manifest()).toHaveLength(3);
    expect(files()).toContain('appendonly.aof.1.base.rdb');
    disk.finishSyncs();
    expect(appendOnly.rewriter.isRunning).toBe(false);
    expect(manifest()).toHaveLength(2);
  });

  it("that is waiting for the manifest's fsync completes at once on appendonly no", async () => {
    append('before');
    await rewrite();
    base.ends(WRITTEN);
    await config.set([['appendonly', 'no']], LOCAL);
    expect(appendOnly.rewriter).toMatchObject({ isRunning: false, hasFailed: false });
    expect(manifest()).toEqual([
      'file appendonly.aof.2.base.rdb seq 2 type b',
      'file appendonly.aof.2.incr.aof seq 2 type i',
    ]);
    // The background fsyncs finish too late to change anything.
    disk.finishSyncs();
    expect(manifest()).toHaveLength(2);
  });

  it('is scheduled if a snapshot starts while the AOF is switching incr files', async () => {
    const answer = appendOnly.rewrite();
    base.isBusy = true;
    disk.finishSyncs();
    expect(await answer).toBe('scheduled');
    expect(appendOnly.rewriter).toMatchObject({ isRunning: false, isScheduled: true });
    append('meanwhile');
    base.isBusy = false;
    cron();
    base.end(WRITTEN);
    expect(manifest()).toEqual([
      'file appendonly.aof.2.base.rdb seq 2 type b',
      'file appendonly.aof.3.incr.aof seq 3 type i',
    ]);
  });

  it('that fails to start after the manifest names the new incr file rolls the manifest back', async () => {
    const answer = appendOnly.rewrite();
    // The second write is that of the manifest's checksum.
    disk.nextWrites.push('ENOSPC', 'ENOSPC', 'ENOSPC');
    append('waits');
    disk.finishSyncs();
    expect(await answer).toBe('failed');
    expect(appendOnly.rewriter).toMatchObject({ isRunning: false, hasFailed: true });
    expect(manifest()).toHaveLength(2);
    append('later');
    expect(disk.text(`${FOLDER}/appendonly.aof.1.incr.aof`)).toContain('waits');
  });

  it('of an unwritable AOF appends only the commands that its base lacks', async () => {
    disk.nextWrites.push('ENOSPC', 'ENOSPC');
    append('waits');
    expect(await rewrite()).toBe('started');
    append('during');
    base.end(WRITTEN);
    append('later');
    const incr = disk.text(`${FOLDER}/appendonly.aof.2.incr.aof`)!;
    expect(incr.match(/waits|during|later/g)).toEqual(['during', 'later']);
    expect(incr).toMatch(/SELECT.*during/s);
    expect(manifest()).toHaveLength(2);
  });

  it('of an unwritable AOF can fail, and the old file still gets all commands', async () => {
    disk.nextWrites.push('ENOSPC', 'ENOSPC');
    append('waits');
    await rewrite();
    append('during');
    base.end({ kind: 'failed' });
    append('later');
    expect(disk.text(`${FOLDER}/appendonly.aof.1.incr.aof`)).toMatch(/waits.*during.*later/s);
  });

  it('does not start twice, and is scheduled while a snapshot is running', async () => {
    await rewrite();
    expect(await rewrite()).toBe('in progress');
    base.end(WRITTEN);
    base.isBusy = true;
    expect(await rewrite()).toBe('scheduled');
    cron();
    expect(appendOnly.rewriter.isRunning).toBe(false);
    base.isBusy = false;
    cron();
    expect(appendOnly.rewriter).toMatchObject({ isRunning: true, isScheduled: false });
  });

  it('waits for the end of a transaction', async () => {
    unit.isInUnit = true;
    expect(await rewrite()).toBe('scheduled');
    cron();
    expect(appendOnly.rewriter.isRunning).toBe(false);
    unit.isInUnit = false;
    cron();
    expect(appendOnly.rewriter.isRunning).toBe(true);
  });

  it('keeps the history files while aof-disable-auto-gc is on', async () => {
    await config.set([['aof-disable-auto-gc', 'yes']], LOCAL);
    await rewrite();
    base.end(WRITTEN);
    expect(manifest()).toContain('file appendonly.aof.1.base.rdb seq 1 type h');
    expect(files()).toContain('appendonly.aof.1.base.rdb');
    await config.set([['aof-disable-auto-gc', 'no']], LOCAL);
    disk.finishSyncs();
    expect(manifest()).toHaveLength(2);
    expect(files()).not.toContain('appendonly.aof.1.base.rdb');
  });
});

describe('an automatic AOF rewrite', async () => {
  it('starts when the AOF has doubled and reached auto-aof-rewrite-min-size', () => {
    make({ appendonly: true, 'auto-aof-rewrite-min-size': 240 });
    begin();
    for (let i = 0; i < 4; i++) append('x'.repeat(20));
    cron();
    expect(appendOnly.rewriter.isRunning).toBe(false);
    append('x'.repeat(20));
    cron();
    expect(appendOnly.rewriter.isRunning).toBe(true);
    expect(log[0]).toMatch(/^Starting automatic rewriting of AOF on \d+% growth$/);
  });

  it('backs off for 1, 2 and 4 minutes after three failures', async () => {
    make({ appendonly: true, 'auto-aof-rewrite-min-size': 1 });
    begin();
    append('x'.repeat(2000));
    const fail = () => {
      cron();
      const hasBegun = appendOnly.rewriter.isRunning;
      if (hasBegun) base.end({ kind: 'failed' });
      return hasBegun;
    };
    expect([fail(), fail(), fail(), fail(), fail()]).toEqual([true, true, true, false, false]);
    clock.advance(60_000);
    expect([fail(), fail()]).toEqual([true, false]);
    clock.advance(60_000);
    expect(fail()).toBe(false);
    clock.advance(60_000);
    expect([fail(), fail()]).toEqual([true, false]);
    expect(log.filter((line) => line.includes('repeatedly'))).toEqual(
      [1, 2, 4].map(
        (minutes) =>
          'Background AOF rewrite has repeatedly failed and triggered the limit, will retry in ' +
          `${minutes} minutes`,
      ),
    );
    expect(await rewrite()).toBe('started');
  });
});

describe('appendonly at run time', () => {
  beforeEach(() => make());

  const set = (value: string) => config.set([['appendonly', value]], LOCAL);

  it('starts with a rewrite, and reports nothing as fsynced until that is done', () => {
    set('yes');
    expect(appendOnly.file.state).toBe('waiting');
    append('meanwhile');
    expect(files()).toEqual(['temp-appendonly.aof.incr']);
    clock.advance(1000);
    appendOnly.flush();
    disk.finishSyncs();
    expect(appendOnly.file.syncedSequence).toBe(0);
    base.end(WRITTEN);
    expect(appendOnly.file.syncedSequence).toBe(1);
    expect(appendOnly.file.state).toBe('on');
    expect(manifest()).toEqual([
      'file appendonly.aof.1.base.rdb seq 1 type b',
      'file appendonly.aof.1.incr.aof seq 1 type i',
    ]);
    append('later');
    const text = disk.text(`${FOLDER}/appendonly.aof.1.incr.aof`)!;
    expect(text).toContain('meanwhile');
    expect(text).toContain('later');
  });

  it('retries a failed initial rewrite, and discards its temporary incr file', () => {
    set('yes');
    append('lost');
    base.end({ kind: 'killed', signal: 9 });
    expect(files()).toEqual([]);
    expect(unit.isFed).toBe(false);
    cron();
    expect(unit.isFed).toBe(true);
    append('kept');
    base.end(WRITTEN);
    const text = disk.text(`${FOLDER}/appendonly.aof.1.incr.aof`)!;
    expect(text).toContain('kept');
    expect(text).not.toContain('lost');
    expect(log).toContain('Background AOF rewrite terminated by signal 9');
    expect(log).toContain(
      'Removing the temp incr aof file temp-appendonly.aof.incr in the background',
    );
  });

  it('discards what it could not write before a retry, whose base has those commands', () => {
    set('yes');
    disk.before = (operation) => {
      if (operation === 'write') throw failure('ENOSPC');
    };
    append('first');
    base.end({ kind: 'failed' });
    cron();
    disk.before = () => {};
    append('second');
    base.end(WRITTEN);
    const text = disk.text(`${FOLDER}/appendonly.aof.1.incr.aof`)!;
    expect(text.match(/first|second/g)).toEqual(['second']);
  });

  it('leaves a directory that a restart accepts, at whatever step the process is killed', () => {
    set('yes');
    append('meanwhile');
    const copies: FakeDisk[] = [];
    disk.before = () => {
      const copy = new FakeDisk();
      copy.makeFolder(FOLDER);
      for (const path of disk.paths()) copy.put(path, disk.get(path)!);
      copies.push(copy);
    };
    base.end(WRITTEN);
    const fileCounts = copies.map((copy) => {
      const store = new ManifestStore(copy, DIR, 'appendonlydir', 'appendonly.aof');
      const found = store.finishSwitch(store.load());
      store.reportOrphans(found, expect.unreachable);
      return found.parts.length;
    });
    expect([...new Set(fileCounts)]).toEqual([0, 2]);
  });

  it('is refused if the rewrite cannot start', async () => {
    base.canStart = false;
    expect(await set('yes')).toMatchObject({
      error: expect.stringContaining('Unable to turn on AOF'),
    });
    expect(appendOnly.file.state).toBe('off');
    expect(unit.isFed).toBe(false);
  });

  it('waits for a running snapshot', () => {
    base.isBusy = true;
    set('yes');
    expect(appendOnly.file.state).toBe('waiting');
    expect(unit.isFed).toBe(false);
    base.isBusy = false;
    cron();
    expect(unit.isFed).toBe(true);
  });

  it('restarts a rewrite that began while the AOF was off', async () => {
    await rewrite();
    set('yes');
    expect(appendOnly.rewriter.isRunning).toBe(false);
    cron();
    expect(appendOnly.rewriter.isRunning).toBe(true);
    base.end(WRITTEN);
    expect(appendOnly.file.state).toBe('on');
  });

  it('fsyncs the AOF when turned off, and uses the next sequence number when turned on again', () => {
    set('yes');
    base.end(WRITTEN);
    append('x');
    set('no');
    expect(disk.synced(`${FOLDER}/appendonly.aof.1.incr.aof`)!.toString()).toContain('x');
    expect(unit.isFed).toBe(false);
    set('yes');
    base.end(WRITTEN);
    expect(manifest()).toEqual([
      'file appendonly.aof.2.base.rdb seq 2 type b',
      'file appendonly.aof.2.incr.aof seq 2 type i',
    ]);
  });

  it('has its last incr file replaced by a rewrite after it is turned off', async () => {
    set('yes');
    base.end(WRITTEN);
    append('x');
    set('no');
    await rewrite();
    base.end(WRITTEN);
    expect(manifest()).toEqual(['file appendonly.aof.2.base.rdb seq 2 type b']);
  });

  it('stays off after BGREWRITEAOF, which writes only a base file', async () => {
    expect(await rewrite()).toBe('started');
    base.end(WRITTEN);
    expect(manifest()).toEqual(['file appendonly.aof.1.base.rdb seq 1 type b']);
    expect(appendOnly.file.state).toBe('off');
  });
});
