/**
 * The implementation of `TestServer`: each method sends one subcommand of RESPD to the control port. No
 * connection outlives a call, so none keeps a test file's sandbox in memory.
 */
import { randomUUID } from 'node:crypto';
import {
  converted,
  type RawReply,
  readCallOptions,
  wordBytes,
} from '../../library/helpers/call-values.js';
import {
  type AnyFaultOptions,
  expectCounts,
  expectDuration,
  expectFaultOptions,
  type FaultKind,
  keepsData,
  runningPeriodOf,
} from '../../library/helpers/helper-arguments.js';
import { moveDate, movesDate, takeDateBack } from '../../library/helpers/moved-date.js';
import { recordedWord } from '../../library/helpers/recorded-word.js';
import type {
  AdvanceOptions,
  CallOptions,
  CallReply,
  ExactReply,
} from '../../library/server-types.js';
import { inspectAs, shownAddresses } from '../../library/summaries.js';
import type { Argument } from '../../server/network/link.js';
import { ControlConnection } from './connection.js';
import type { Descriptor } from './descriptor.js';
import type { DataControls, NodeControls, TestFault, TestServer } from './types.js';

/** Sends a subcommand with its arguments. */
export type Send = (name: string, args?: readonly Argument[]) => Promise<RawReply>;

/** @param describe is called for each use, so that a handle can be imported before the setup has run */
export function senderTo(describe: () => Descriptor): Send {
  // Each request waits for the previous one, so that calls without `await` keep their order.
  let previous: Promise<unknown> = Promise.resolve();
  return async (name, args = []) => {
    const descriptor = describe();
    const reply = previous.then(() => {
      const connection = new ControlConnection(descriptor);
      return connection.request([name, ...args]).finally(() => connection.link.close());
    });
    // A later call may be the one that fulfills the awaited condition.
    if (name !== 'WAITFOR' && name !== 'SETTLE') previous = reply.catch(() => {});
    return reply;
  };
}

/** @param owner identifies the server's jumps of `Date` */
export function serverHandle(describe: () => Descriptor, owner: unknown): TestServer {
  const send = senderTo(describe);
  const handle: TestServer = {
    get url() {
      return describe().url;
    },
    get port() {
      return describe().port;
    },
    get tlsPort() {
      return describe().tlsPort;
    },
    get httpPort() {
      return describe().httpPort;
    },
    get caFile() {
      return describe().caFile;
    },
    ...dataControls(send, describe, owner),
    ...nodeControls(send, []),
  };
  return inspectAs(handle, 'TestServer', () => {
    try {
      return shownAddresses(describe());
    } catch {
      return { state: 'no setup has run' };
    }
  });
}

export function dataControls(send: Send, describe: () => Descriptor, owner: unknown): DataControls {
  return {
    reset() {
      takeDateBack(owner);
      return done(send('RESET'));
    },
    flush: () => done(send('FLUSH')),
    async advance(ms: number, options?: AdvanceOptions) {
      expectDuration(ms, Number.POSITIVE_INFINITY);
      const { clock } = describe();
      const periodMs = clock === 'manual' ? ms : runningPeriodOf(ms);
      // `Date` moves first, because a client that the jump wakes will read it.
      const undo = movesDate(options, clock) ? moveDate(owner, periodMs) : undefined;
      await send('ADVANCE', [ms]).catch((error) => {
        undo?.();
        throw error;
      });
    },
    async snapshot() {
      const id = randomUUID();
      return { takenMs: Number(await send('SNAPSHOT', [id])), id };
    },
    restore: (snapshot) => done(send('RESTORE', [(snapshot as { id?: string })?.id ?? ''])),
  };
}

/** @param node the NODE option, or nothing for a single server */
export function nodeControls(send: Send, node: readonly Argument[]): NodeControls {
  async function call(options: CallOptions, words: readonly unknown[]): Promise<ExactReply> {
    const { bigints, buffers, db } = readCallOptions(options);
    // The request may wait for its turn, so the caller's bytes are copied.
    const args = words.map((word, i) => Buffer.from(wordBytes(word, i)));
    return converted(await send('CALL', [...node, db, ...args]), buffers, bigints);
  }
  async function inject(kind: FaultKind, options: AnyFaultOptions = {}): Promise<TestFault> {
    expectFaultOptions(kind, options);
    const { ms, ...named } = options;
    const id = await send(kind, [...node, ...(ms === undefined ? [] : [ms]), ...keywords(named)]);
    const end = () => done(send('END', [String(id)]));
    return inspectAs({ end, [Symbol.asyncDispose]: end }, 'TestFault', () => ({
      kind,
      ...options,
    }));
  }
  return {
    keys: async (pattern = '*', db = 0) =>
      ((await call({ db }, ['KEYS', pattern])) as string[]).sort(),
    call: (...words) => call({}, words) as Promise<CallReply>,
    callWith: (options, ...words) => call(options, words),
    async record() {
      const id = String(await send('RECORD', node));
      return {
        async commands() {
          const commands = (await send('RECORDED', [id])) as Buffer[][];
          return commands.map((words) => words.map(recordedWord));
        },
      };
    },
    fail: (options) => inject('fail', options),
    hang: (options) => inject('hang', options),
    delay: (options) => inject('delay', options),
    async waitFor(options) {
      expectCounts(options);
      const { timeoutMs: timeout, ...counts } = options;
      await send('WAITFOR', [...node, ...keywords({ ...counts, timeout })]);
    },
    kill: () => done(send('KILL', node)),
    restart: async (options = {}) =>
      done(send('RESTART', keepsData(options) ? node : [...node, 'EMPTY'])),
    pause: () => done(send('PAUSE', node)),
    resume: () => done(send('RESUME', node)),
    dropConnections: () => done(send('DISCONNECT', node)),
  };
}

/** Discards a reply. */
export async function done(reply: Promise<unknown>): Promise<void> {
  await reply;
}

/** The defined options, as pairs of a keyword and a value. */
export function keywords(options: Record<string, Argument | undefined>): Argument[] {
  return Object.entries(options).flatMap(([name, value]) =>
    value === undefined ? [] : [name, value],
  );
}
