/**
 * Propagated commands are readable by Redis 6.2, and so by every later version. Random write
 * commands run, and what they propagate is checked against the syntax of 6.2.
 */
import { describe, expect, it } from 'vitest';
import { argumentsOf } from '../../../src/commands/declare/syntax.js';
import { coreCommands } from '../../../src/commands/index.js';
import type { ArgSpec } from '../../../src/server/api/declaration.js';
import { formsOf } from '../../differential/forms.js';
import { Opened } from '../../support/opened.js';
import { RandomWrites } from '../../support/random-writes.js';
import { Recorder } from '../../support/recorder.js';
import { WaitingRig } from '../../support/waiting-rig.js';
import { KNOWN_TO_62 } from './redis-6.2.js';

/** What cannot be expressed in the syntax of 6.2, and why. */
const EXCEPTIONS = new Map([
  ['hpexpireat', 'Redis has had deadlines of fields since 7.4'],
  ['hpersist', 'likewise'],
  ['saddex', 'set members have had TTLs since 8.12'],
  ['spexpireat', 'likewise'],
  ['spersist', 'likewise'],
  ['bless', 'keys have had protection from eviction since 8.12'],
  ['xgroup|setid ENTRIESREAD', 'a fact that 6.2 has not; it is told last, and apart from the rest'],
  ['xsetid ENTRIESADDED', 'likewise, and told only if a client has said so'],
  ['xsetid MAXDELETEDID', 'likewise'],
  ['xnack', 'before 8.8, every pending entry has a consumer'],
  ['xtrim ACKED', 'only where it leaves a gap'],
  ...['xadd IDMP', 'xcfgset', 'xidmprecord'].map(
    (word) => [word, 'since 8.6, streams know messages again'] as const,
  ),
]);

/** Commands that propagate each exception at least once, regardless of the seed. */
const EXCEPTIONAL = [
  'HSET h f 1',
  'HPEXPIRE h 9999 FIELDS 1 f',
  'HPERSIST h FIELDS 1 f',
  'SADDEX t MEMBERS 1 m',
  'SEXPIRE t 9 MEMBERS 1 m',
  'SPERSIST t MEMBERS 1 m',
  'BLESS SET t NO-EVICT',
  'XADD s 1-1 f v',
  'XGROUP CREATE s g 0 ENTRIESREAD 0',
  'XSETID s 2-1 ENTRIESADDED 2 MAXDELETEDID 2-1',
  'XADD s 3-1 f v',
  'XGROUP SETID s g $',
  'XNACK s g FAIL IDS 1 1-1 FORCE',
  'XTRIM s MAXLEN 0 ACKED',
  'XADD s IDMPAUTO p * f v',
  'XADD s IDMPAUTO p * f w',
  'XCFGSET s IDMP-MAXSIZE 5',
  'XIDMPRECORD s p m 1-1',
].map((line) => line.split(' ').map((word) => Buffer.from(word)));

const CURE =
  'Give call.propagateAs a request that Redis 6.2 knows. If there is none, add the command to EXCEPTIONS and EXCEPTIONAL';
const SEEDS = [1, 2];
const BATCHES = 50;
const BATCH = 30;
const AROUND = new Set(['multi', 'exec', 'select']);

const forms = new Map(formsOf(coreCommands).map((form) => [form.name, form.spec]));
const opened = new Opened();

/** Returns the parts of a command that Redis 6.2 does not know. */
function newWords(command: readonly Buffer[]): string[] {
  const words = command.map((word) => word.toString('latin1'));
  const first = words[0]!.toLowerCase();
  const name = first === 'xgroup' ? `xgroup|${words[1]!.toLowerCase()}` : first;
  if (AROUND.has(name)) return [];
  // The whole type is new.
  if (forms.get(name)?.group === 'array') return [];
  const known = KNOWN_TO_62[name];
  if (known === undefined) return [name];
  const [arity, oldWords = ''] = known;
  if (name === 'xsetid' && words.length > 3) return options(name, words.slice(3), oldWords);
  if (arity > 0 ? words.length !== arity : words.length < -arity)
    return [`${name} of other length`];
  return options(name, words.slice(1), oldWords);
}

function options(name: string, args: readonly string[], oldWords: string): string[] {
  const old = oldWords.split(' ');
  const later = wordsOf(argumentsOf(forms.get(name)!)).filter((word) => !old.includes(word));
  return args
    .map((word) => word.toUpperCase())
    .filter((word) => later.includes(word))
    .map((word) => `${name} ${word}`);
}

function wordsOf(args: readonly ArgSpec[]): string[] {
  return args.flatMap(({ token, args: inner = [] }) => [
    ...(token === undefined ? [] : [token]),
    ...wordsOf(inner),
  ]);
}

describe('Propagated commands', () => {
  it('use only the syntax of Redis 6.2, except for features that it lacks', async () => {
    const rig = opened.keep(new WaitingRig({ save: [], 'proto-max-bulk-len': 2 ** 20 }));
    const client = rig.connect();
    const log = new Recorder();
    rig.server.propagation.feed(log, true);
    const found = new Map<string, string>();
    const look = () => {
      for (const command of log.takenCommands()) {
        for (const word of newWords(command)) found.set(word, command.join(' ').slice(0, 200));
      }
    };
    await client.askBytes(EXCEPTIONAL);
    const sent = new Set<string>();
    for (const seed of SEEDS) {
      const writes = new RandomWrites({ seed });
      for (const { words } of writes.forms) sent.add(words[0]!.toLowerCase());
      for (let i = 0; i < BATCHES; i++) {
        const requests = Array.from({ length: BATCH }, () => writes.next()).flat();
        await client.askBytes(requests);
        look();
      }
    }
    const unexpected = [...found].filter(([word]) => !EXCEPTIONS.has(word));
    expect(unexpected, CURE).toEqual([]);
    expect([...found.keys()].sort()).toEqual([...EXCEPTIONS.keys()].sort());
    const writers = coreCommands.filter(
      ({ flags, group }) => flags.includes('write') && group !== 'scripting',
    );
    const neverSent = writers.map(({ name }) => name).filter((name) => !sent.has(name));
    expect(neverSent.sort()).toEqual(['migrate', 'pfdebug']);
  });
});
