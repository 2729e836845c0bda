/** Shutdown: when the dataset is saved, and when the server refuses to exit. */
import { beforeEach, describe, expect, test } from 'vitest';
import type { BlockReason, ClientApi } from '../../src/server/api/client.js';
import type { Pause, PausesApi } from '../../src/server/api/pauses.js';
import type { ShutdownOptions } from '../../src/server/api/server.js';
import { ManualClock } from '../../src/server/clock/clock.js';
import { Cron } from '../../src/server/cron.js';
import { type BackgroundWork, ServerLifecycle } from '../../src/server/lifecycle.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { Stats } from '../../src/server/stats.js';

/** Server log lines and actions, in order. */
let story: string[];
let work: BackgroundWork | undefined;
let hasSavePoints: boolean;
let canSave: boolean;
let isLoading: boolean;
let isCronPaused: boolean;
let isBusy: boolean;
let areInSync: boolean;
let isPaused: boolean;
let clock: ManualClock;
let lifecycle: ServerLifecycle;

beforeEach(() => {
  story = [];
  work = undefined;
  hasSavePoints = false;
  canSave = true;
  isLoading = false;
  isCronPaused = false;
  isBusy = false;
  const note = (line: string) => void story.push(line);
  const pauses = {
    set(purpose: string, { waits }: Pause) {
      isPaused = true;
      note(`(${purpose}: ${waits} wait)`);
    },
    end(purpose: string) {
      isPaused = false;
      note(`(${purpose}: all go on)`);
    },
    has: () => isPaused,
  } as unknown as PausesApi;
  clock = new ManualClock(0);
  areInSync = true;
  isPaused = false;
  lifecycle = new ServerLifecycle({
    delayedRequests: () => undefined,
    applyHeldInput() {},
    clock,
    replicas: () => ({
      get areInSync() {
        return areInSync;
      },
      ask: () => note('(asks replicas)'),
      forget: () => {},
      report: () => {},
    }),
    group: () => undefined,
    timeoutMs: () => 10_000,
    data: {
      get work() {
        return work;
      },
      endWork: () => note('(ends work)'),
      get hasSavePoints() {
        return hasSavePoints;
      },
      async save() {
        note('(saves)');
        return canSave;
      },
      abandonSave: () => note('(abandons)'),
    },
    log: { ...silentLog, notice: note, warning: note },
    pauses,
    lacksData: () => isLoading,
    isBusy: () => isBusy,
    isCronPaused: () => isCronPaused,
    stop: async () => note('(stops)'),
  });
});

/** Shuts the server down and returns the recorded events. */
async function end(options: Partial<ShutdownOptions> = {}): Promise<string[]> {
  await lifecycle.end({ now: false, force: false, ...options });
  return story;
}

/** A stub client that records its reply. */
function client(): { client: ClientApi; reply: () => string } {
  let text = '';
  let waits: BlockReason | undefined;
  const stub = {
    block(reason: BlockReason) {
      waits = reason;
    },
    unblock(write: (reply: { ok(): void; error(e: string): void }) => void) {
      expect(waits).toBeDefined();
      write({ ok: () => (text = 'OK'), error: (e) => (text = e) });
    },
  };
  return { client: stub as unknown as ClientApi, reply: () => text };
}

const turn = () => new Promise((next) => setImmediate(next));
const REQUESTED = 'User requested shutdown...';
const SAVING = 'Saving the final RDB snapshot before exiting.';
const ERRORS = 'Errors trying to shut down the server. Check the logs for more information.';

describe('A shutdown', () => {
  test('saves if there are save points, with clients paused', async () => {
    hasSavePoints = true;
    expect(await end()).toEqual([REQUESTED, SAVING, '(shutdown: all wait)', '(saves)', '(stops)']);
  });

  test('does not save without save points', async () => {
    expect(await end()).toEqual([REQUESTED, '(stops)']);
  });

  test('with SAVE saves even without save points', async () => {
    expect(await end({ save: true })).toContain('(saves)');
  });

  test('with NOSAVE does not save', async () => {
    hasSavePoints = true;
    expect(await end({ save: false })).toEqual([REQUESTED, '(stops)']);
  });

  test('never saves while the dataset is loading', async () => {
    hasSavePoints = true;
    isLoading = true;
    expect(await end({ save: true })).toEqual([REQUESTED, '(stops)']);
  });

  test('is cancelled if the save fails', async () => {
    hasSavePoints = true;
    canSave = false;
    expect((await end()).slice(4)).toEqual([
      "Error trying to save the DB, can't exit.",
      ERRORS,
      '(shutdown: all go on)',
    ]);
    story = [];
    canSave = true;
    expect(await end()).toContain('(stops)');
  });

  test('with FORCE exits even if the save fails', async () => {
    hasSavePoints = true;
    canSave = false;
    expect((await end({ force: true })).slice(4)).toEqual([
      'Error trying to save the DB. Exit anyway.',
      '(stops)',
    ]);
  });

  test('kills a running BGSAVE', async () => {
    work = 'snapshot';
    expect((await end()).slice(1, 3)).toEqual([
      'There is a child saving an .rdb. Killing it!',
      '(ends work)',
    ]);
  });

  test('kills a running AOF rewrite', async () => {
    work = 'rewrite';
    expect((await end()).slice(1, 3)).toEqual([
      'There is a child rewriting the AOF. Killing it!',
      '(ends work)',
    ]);
  });

  test('is refused while the initial AOF is being written, unless it is forced', async () => {
    work = 'first base';
    expect(await end()).toEqual([REQUESTED, "Writing initial AOF, can't exit.", ERRORS]);
    story = [];
    expect((await end({ force: true })).slice(1, 4)).toEqual([
      'Writing initial AOF. Exit anyway.',
      'There is a child rewriting the AOF. Killing it!',
      '(ends work)',
    ]);
  });
});

describe('SHUTDOWN', () => {
  test('replies only if the shutdown fails', async () => {
    canSave = false;
    const one = client();
    lifecycle.shutdown({ save: true, now: false, force: false }, one.client);
    await turn();
    expect(one.reply()).toBe('ERR Errors trying to SHUTDOWN. Check logs.');
    const other = client();
    lifecycle.shutdown({ now: false, force: false }, other.client);
    await turn();
    expect(other.reply()).toBe('');
    expect(story).toContain('(stops)');
  });

  test('ABORT cancels a shutdown that a signal requested, if it has not begun', async () => {
    isCronPaused = true;
    lifecycle.shutdownBySignal(['default']);
    expect(lifecycle.isShutdownPending).toBe(true);
    const one = client();
    lifecycle.abortShutdown(one.client);
    await turn();
    expect(one.reply()).toBe('OK');
    expect(story).toEqual(['Shutdown manually aborted.']);
    lifecycle.abortShutdown(one.client);
    await turn();
    expect(one.reply()).toBe('ERR No shutdown in progress.');
    lifecycle.runRequested();
    expect(story).toHaveLength(1);
  });
});

describe('At shutdown, lagging replicas', () => {
  const WAITING = [
    REQUESTED,
    '(asks replicas)',
    '(shutdown: writes wait)',
    'Waiting for replicas before shutting down.',
  ];
  let cron: Cron;

  beforeEach(() => {
    areInSync = false;
    cron = new Cron(clock, () => 10, new Stats());
    lifecycle.schedule(cron);
    cron.start();
  });

  test('are waited for until they catch up', async () => {
    lifecycle.shutdownBySignal(['default']);
    await turn();
    expect(story).toEqual(WAITING);
    expect(lifecycle.waitsUntilMs).toBe(clock.monotonicNow() + 10_000);
    areInSync = true;
    clock.advance(100);
    await turn();
    expect(story.slice(WAITING.length)).toEqual(['(stops)']);
  });

  test.each([
    ['for so long', {}, () => clock.advance(10_000)],
    ['until SHUTDOWN NOW', {}, () => void lifecycle.end({ now: true, force: false })],
    ['not at all, if it is NOW already', { now: true }, () => {}],
  ])('are waited for %s', async (_how, options, then) => {
    const ended = end(options);
    await turn();
    then();
    expect((await ended).at(-1)).toBe('(stops)');
  });

  test('block every client that sent SHUTDOWN, and ABORT gives each an error', async () => {
    const clients = [client(), client()];
    for (const one of clients) lifecycle.shutdown({ now: false, force: false }, one.client);
    await turn();
    const other = client();
    lifecycle.abortShutdown(other.client);
    await turn();
    await turn();
    expect([...clients, other].map(({ reply }) => reply())).toEqual([
      'ERR Errors trying to SHUTDOWN. Check logs.',
      'ERR Errors trying to SHUTDOWN. Check logs.',
      'OK',
    ]);
    expect(story.slice(WAITING.length)).toEqual([
      'Shutdown manually aborted.',
      '(shutdown: all go on)',
    ]);
    expect(lifecycle.isShutdownPending).toBe(false);
  });
});

describe('A shutdown signal', () => {
  test('shuts down with the configured flags', async () => {
    hasSavePoints = true;
    lifecycle.shutdownBySignal(['nosave', 'now']);
    expect(story).toEqual([]);
    await turn();
    expect(story).toEqual([REQUESTED, '(stops)']);
  });

  test('waits until a script is done', async () => {
    isBusy = true;
    lifecycle.shutdownBySignal(['nosave']);
    await turn();
    lifecycle.runRequested();
    expect(story).toEqual([]);
    isBusy = false;
    lifecycle.runRequested();
    await turn();
    expect(story).toContain('(stops)');
  });

  test('waits for the cron if the cron is paused', async () => {
    isCronPaused = true;
    lifecycle.shutdownBySignal(['force']);
    await turn();
    expect(story).toEqual([]);
    lifecycle.runRequested();
    await turn();
    expect(story).toContain('(stops)');
  });
});
