/**
 * Generates random requests for every write command in `coreCommands`, so new commands are covered
 * automatically. Most requests are valid, and many use the same keys.
 * Blocking commands are sent in a transaction, where they never block. Other commands sometimes are
 * too.
 */
import { coreCommands } from '../../src/commands/index.js';
import { PayloadWriter } from '../../src/formats/rdb/payload.js';
import { Keyspace } from '../../src/keyspace/keyspace.js';
import { type Form, formsOf } from '../differential/forms.js';
import { latin1 } from '../differential/pools.js';
import { Random } from '../differential/random.js';
import { type Request, RequestGenerator } from '../differential/requests.js';
import { hasKeysOfItsOwn, Values } from '../differential/values.js';

/**
 * Write commands that are not sent: MIGRATE needs another server, and PFDEBUG exposes internals.
 */
const LEFT_OUT = new Set(['migrate', 'pfdebug']);
/**
 * Relative frequencies: lower for commands that discard data, higher for those that others depend
 * on.
 */
const WEIGHTS: Readonly<Record<string, number>> = {
  flushall: 0.02,
  flushdb: 0.05,
  swapdb: 0.2,
  select: 0.2,
  xadd: 3,
  hset: 3,
  xreadgroup: 3,
};
/** Read commands that are also sent, because they delete expired keys. */
const READERS = new Set(['select', 'exists', 'get', 'hgetall', 'randomkey', 'scan']);
const IN_TRANSACTION = 0.05;
const LONGEST_TRANSACTION = 5;
const NEWEST = '99.0.0';

export interface RandomWritesOptions {
  readonly seed: number;
  /** Filters the commands. */
  readonly sends?: (form: Form) => boolean;
  /** The source of arguments. The default mixes valid and invalid values of every kind. */
  readonly values?: (random: Random) => Values;
  readonly keysPerGroup?: number;
  /** Also sends every command that only reads keys. */
  readonly withAllReads?: boolean;
}

export class RandomWrites {
  readonly forms: readonly Form[];
  readonly random: Random;
  private readonly generator: RequestGenerator;
  private readonly cumulative: readonly number[];
  private readonly payload = makePayload();

  constructor(options: RandomWritesOptions) {
    const { seed, sends = () => true, values, keysPerGroup = 5, withAllReads } = options;
    const random = new Random(seed);
    this.random = random;
    const all = formsOf(coreCommands);
    const groups = [...new Set(all.filter(hasKeys).map(({ spec }) => spec.group))];
    const own = groups.filter(hasKeysOfItsOwn);
    const source = values?.(random) ?? new Values(random, own, keysPerGroup, 20);
    this.generator = new RequestGenerator(random, source, NEWEST);
    this.forms = all.filter(
      (form) => (isSent(form) || (withAllReads && isRead(form))) && sends(form),
    );
    let sum = 0;
    this.cumulative = this.forms.map(({ name }) => (sum += WEIGHTS[name] ?? 1));
  }

  /** The next requests: one, or a transaction. */
  next(): Request[] {
    const first = this.pick();
    const waits = first.spec.flags.includes('blocking');
    const { random } = this;
    if (!waits && !random.chance(IN_TRANSACTION)) return [this.request(first)];
    const more = random.below(LONGEST_TRANSACTION);
    const forms = [first, ...Array.from({ length: more }, () => this.pick())];
    return [[latin1('MULTI')], ...forms.map((form) => this.request(form)), [latin1('EXEC')]];
  }

  private pick(): Form {
    const at = this.random.fraction() * this.cumulative.at(-1)!;
    return this.forms[this.cumulative.findIndex((sum) => at < sum)]!;
  }

  private request(form: Form): Request {
    const request = this.generator.request(form, () => []);
    if (!form.name.startsWith('restore') || request.length < 4) return request;
    return [...request.slice(0, 3), this.payload, ...request.slice(4)];
  }
}

function isSent({ name, spec }: Form): boolean {
  if (READERS.has(name)) return true;
  return spec.flags.includes('write') && spec.group !== 'scripting' && !LEFT_OUT.has(name);
}

function isRead({ spec }: Form): boolean {
  return spec.flags.includes('readonly') && spec.group !== 'scripting';
}

function hasKeys({ spec }: Form): boolean {
  return (spec.keys?.length ?? 0) > 0;
}

/** The DUMP payload of a string. */
function makePayload(): Buffer {
  const db = new Keyspace({ databases: 1, random: () => 0.5 }).databases[0]!;
  const word = latin1('restored');
  const e = db.addString(word, 0, word.length, 0, word, 0, word.length);
  return new PayloadWriter().write(db, e, false);
}
