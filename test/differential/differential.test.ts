// @slow
/**
 * The differential test: respd and redis-server get the same seeded stream of commands, and their
 * replies, encodings, TTLs and final datasets must be equal.
 *
 *     values.ts, requests.ts   valid and invalid requests, generated from the command specs
 *     rules.ts                 what is not sent, and what is compared loosely
 *     collection-rules.ts      the same for lists, hashes, sets, sorted sets and streams
 *     versions.ts              differences between Redis versions
 *     known-bugs.ts            the peers' bugs, which respd does not copy
 *     duel.ts, stream.ts       send batches to both servers; exchange.ts compares
 *     transaction.ts           matches EXEC's replies to the queued commands
 *     reply-schema.ts          validates replies against the spec
 *     dataset.ts, scan.ts      compare whole datasets and full SCAN iterations
 *     event-tap.ts             compares keyspace notifications
 *     sides.ts                 compares all bytes sent to several clients (pubsub.long.ts,
 *                              tracking.test.ts)
 *     report.ts                shrinks and reports a difference
 *
 * A command is sent as soon as it is in `coreCommands`, and needs nothing here if its spec declares
 * its arguments well. The exceptions:
 *
 *     a reply that depends on order, the clock or randomness    RULES in rules.ts
 *     a command that must be sent rarely or never               RULES in rules.ts
 *     a reply that differs between 7.0 and 7.2                  VERSION_DIFFERENCES in versions.ts
 *     a request that the peer gets wrong                        KNOWN_BUGS in known-bugs.ts
 *     a string argument that needs special values               RULES' values, or values.ts
 *     a new type, which needs a command to read it whole        READERS in dataset.ts
 *
 * A test below fails if a command never succeeds, which means its generated arguments are useless.
 * A command group whose specs declare keys automatically gets its own keys (`hash:3`). Propagation
 * is compared in propagation.long.ts.
 * DIFF_SEED, DIFF_COUNT and DIFF_LOW=1 (low encoding thresholds) select another stream, and
 * DIFF_TALLIES=1 prints what was sent. REDIS_SERVER names another redis-server; against 7.2 the
 * differences of 7.0 are not excused.
 */
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { coreCommands } from '../../src/commands/index.js';
import { createServer, type RespdServer } from '../../src/index.js';
import { compressionFor } from '../support/compression.js';
import {
  describeWithRedis,
  type RealRedis,
  redisVersion,
  startRealRedis,
} from '../support/real-redis.js';
import { THREADS } from '../support/threads.js';
import { LOW_THRESHOLDS } from './collection-rules.js';
import { formsOf } from './forms.js';
import { RULES, ruleOf, weightOf } from './rules.js';
import { runStream, type Tally } from './stream.js';
import { existsIn, VERSION_DIFFERENCES } from './versions.js';

const SEEDS = process.env.DIFF_SEED
  ? [Number(process.env.DIFF_SEED)]
  : [1, 2, 3, 4711, 20_090_510, 6379, 99, 1_000_003];
/** Commands over all seeds; the long suite sends ten times as many. */
const COUNT = Number(process.env.DIFF_COUNT || 50_000);
/** From this count on, every command must have succeeded at least once. */
const COUNT_FOR_ALL = 400_000;
/** How many seeds, and what share of the commands, are rerun to compare keyspace notifications. */
const EVENTS_SEEDS = 4;
const EVENTS_SHARE = 0.05;
const TIMEOUT_MS = 600_000;
/**
 * Restores the standalone defaults that an embedded server changes for fast, diskless replication.
 */
const AS_A_PROCESS = { 'repl-diskless-load': 'disabled', 'repl-diskless-sync-delay': 5 } as const;
/** Keeps strings, and LCS's tables, small. */
const LIMITS = { 'proto-max-bulk-len': '2mb', 'enable-debug-command': 'yes' } as const;

describeWithRedis('respd compared with redis-server', () => {
  const forms = formsOf(coreCommands);
  const version = redisVersion() ?? '';
  const tallies = new Map<string, Tally>();

  describe('on a fresh pair of servers', () => {
    let respd: RespdServer;
    let redis: RealRedis;
    let warnings: string[];

    beforeEach(async ({ task }) => {
      warnings = [];
      const warning = (message: string) => void warnings.push(message);
      const log = { debug() {}, verbose() {}, notice() {}, warning };
      respd = await createServer({
        ...THREADS,
        ...compressionFor(task.name.length),
        port: 0,
        ...LIMITS,
        ...AS_A_PROCESS,
        // As the peer. redis-8-commands.long.ts compares what differs, such as coordinates.
        'redis-version': '7.2.6',
        debugArena: true,
        log,
      });
      redis = await startRealRedis(
        Object.entries({ ...LIMITS, ...THREADS }).flatMap(([k, v]) => [`--${k}`, `${v}`]),
      );
    });

    afterEach(async () => {
      await respd?.close();
      await redis?.stop();
      if (warnings.length > 0) console.log(`respd logged:\n${warnings.join('\n')}`);
    });

    it.each(
      SEEDS.map((seed, i) => ({
        seed,
        thresholds: i % 2 === 1 || process.env.DIFF_LOW ? 'low' : 'usual',
      })),
    )(
      'replies to random commands as Redis does (seed $seed, $thresholds encoding thresholds)',
      async ({ seed, thresholds }) => {
        const count = Math.ceil(COUNT / SEEDS.length);
        const ports = { oursPort: respd.port, theirsPort: redis.port };
        const allAreSlow = thresholds === 'low';
        const config = allAreSlow ? LOW_THRESHOLDS : [];
        const found = await runStream({
          seed,
          count,
          ...ports,
          version,
          forms,
          config,
          allAreSlow,
        });
        for (const [name, tally] of found) add(tallies, name, tally);
        expect(warnings).toEqual([]);
      },
      TIMEOUT_MS,
    );

    it(
      'sends the same keyspace notifications as Redis, in the same order',
      async () => {
        const ports = { oursPort: respd.port, theirsPort: redis.port };
        for (const seed of SEEDS.slice(0, EVENTS_SEEDS)) {
          const count = Math.ceil((COUNT * EVENTS_SHARE) / EVENTS_SEEDS);
          const config = seed % 2 === 0 ? LOW_THRESHOLDS : [];
          await runStream({ seed, count, ...ports, version, forms, config, events: true });
        }
        expect(warnings).toEqual([]);
      },
      TIMEOUT_MS,
    );
  });

  it.runIf(COUNT >= COUNT_FOR_ALL)('has sent every command, and seen it succeed', () => {
    const due = forms.filter((form) => weightOf(form) > 0 && existsIn(version, form.spec));
    const missed = due.filter((form) => {
      const tally = tallies.get(form.name);
      const mayFail = ruleOf(form).alwaysFails !== undefined || form.spec.subcommands !== undefined;
      return tally === undefined || (tally.succeeded === 0 && !mayFail);
    });
    expect(missed.map((form) => form.name)).toEqual([]);
  });

  afterAll(() => {
    if (process.env.DIFF_TALLIES) console.table(Object.fromEntries([...tallies].sort()));
  });
});

describe('the tables of the differential test', () => {
  it('name only commands that exist', () => {
    const known = new Set(formsOf(coreCommands).map((form) => form.name));
    const named = [...Object.keys(RULES), ...VERSION_DIFFERENCES.map((one) => one.command)];
    expect(named.filter((name) => name !== '*' && !known.has(name))).toEqual([]);
  });

  it('give a reason wherever replies are not compared byte for byte', () => {
    const silent = Object.entries(RULES).filter(([, rule]) => rule.agree && !rule.because);
    expect(silent.map(([name]) => name)).toEqual([]);
  });
});

function add(tallies: Map<string, Tally>, name: string, more: Tally): void {
  const sum = tallies.get(name) ?? { sent: 0, succeeded: 0, byVersion: 0 };
  sum.sent += more.sent;
  sum.succeeded += more.succeeded;
  sum.byVersion += more.byVersion;
  tallies.set(name, sum);
}
