/**
 * Turns the cases into a seeded workload.
 *
 * A case is one line: requests as typed into redis-cli, separated by `; `, with placeholders.
 *
 *     @list  @list2     a key that holds that fixture (fixtures.ts); `@new` does not exist
 *     %n                a random number from 1 to 99
 *     %dump  %port …    one of the samples below
 *
 * A workload has two parts. First each case runs on small and on large keys of its own, and must succeed. So each
 * command is the first to write to its keys, which is when a snapshot has to act. Then random cases meet on shared
 * keys, some inside MULTI or a script, and may fail.
 */
import { createServer, type RespdServer } from '../../src/index.js';
import { splitArgs } from '../../src/text/quote.js';
import { Random } from '../differential/random.js';
import { type Arg, RespClient, showReply } from '../support/resp-client.js';
import { CORE_CASES, DATABASE_CASES, FLUSH_CASES } from './cases/core.js';
import { DEEP_PATH_CASES, MODULE_CASES } from './cases/modules.js';
import {
  BUILT,
  COPIED,
  libraryCode,
  libraryName,
  ONE_SLOT,
  type Request,
  type Size,
} from './fixtures.js';

const linesOf = (text: string) => text.split('\n').filter((line) => line !== '');

export const CASES = {
  core: linesOf(CORE_CASES),
  modules: linesOf(MODULE_CASES),
  deepPaths: linesOf(DEEP_PATH_CASES),
  databases: linesOf(DATABASE_CASES),
  flushes: linesOf(FLUSH_CASES),
};

const SIZES: readonly Size[] = ['small', 'large'];
const KEY = /@([a-z]+)(\d?)(?:\/(\d))?/g;
/** On shared keys these may find nothing and block for ever, except inside MULTI. */
const BLOCKS = /^B[LRZ]/;
/** Cases that cannot run inside MULTI or a script. */
const STANDS_ALONE = /\b(MULTI|EVAL|FCALL|FUNCTION|MIGRATE|HIMPORT|SELECT)\b/;
const BY_SCRIPT = 'return redis.pcall(unpack(ARGV))';

export interface Step {
  readonly line: string;
  readonly requests: readonly Request[];
  mayFail: boolean;
}

/** Arguments that only a running server can give. It also is the target of the case for MIGRATE. */
export class Samples {
  private constructor(
    private readonly server: RespdServer,
    readonly values: Readonly<Record<string, Arg>>,
  ) {}

  static async make(): Promise<Samples> {
    const server = await createServer();
    const client = await RespClient.connect(server.port);
    server.call('RPUSH', 'list', 'a', 'b');
    server.call('BF.ADD', 'bloom', 'a');
    server.call('CF.ADD', 'cuckoo', 'a');
    await client.send('FUNCTION', 'LOAD', libraryCode('restored'));
    const values = {
      port: server.port,
      definition: serializedIndex(),
      dump: (await client.send('DUMP', 'list')).bytes,
      functions: (await client.send('FUNCTION', 'DUMP')).bytes,
      bloomHeader: (await client.send('BF.SCANDUMP', 'bloom', 0)).items[1].bytes,
      cuckooHeader: (await client.send('CF.SCANDUMP', 'cuckoo', 0)).items[1].bytes,
    };
    client.close();
    return new Samples(server, values);
  }

  close(): Promise<void> {
    return this.server.close();
  }
}

/** An index without fields in RediSearch's encoding 25, where 2 tags an integer and 5 a string. */
function serializedIndex(): Buffer {
  const text = (word: string) => [5, word.length + 1, ...Buffer.from(word), 0];
  const zeros = (count: number) => Array.from({ length: count }, () => [2, 0]).flat();
  const score = [4, ...Buffer.from(Float64Array.of(1).buffer)];
  const rule = [...text('HASH'), 2, 1, ...text('restored:'), ...zeros(4), ...score, ...zeros(2)];
  return Buffer.from([...text('restored'), ...zeros(2), ...rule, ...zeros(2)]);
}

export interface WorkloadOptions {
  readonly seed: number;
  readonly cases: readonly string[];
  readonly samples: Samples;
  /** Steps on shared keys. */
  readonly randomSteps: number;
  /** Whether all keys lie in one hash slot; by default each case has its own. */
  readonly oneSlot?: boolean;
}

export class Workload {
  readonly ownSteps: Step[] = [];
  readonly sharedSteps: Step[] = [];
  /** The keys to make before the first step, by name. */
  private readonly fixtures = new Map<string, { type: string; size: Size; db: number }>();
  private readonly random: Random;

  constructor(private readonly options: WorkloadOptions) {
    const { cases, randomSteps, seed } = options;
    const random = new Random(seed);
    this.random = random;
    const own = cases.flatMap((line, i) =>
      SIZES.map((size) => ({ line, size, tag: `${size}${i}` })),
    );
    for (const { line, size, tag } of random.shuffled(own)) {
      this.ownSteps.push({ line, requests: this.requestsOf(line, size, tag), mayFail: false });
    }
    for (let i = 0; i < randomSteps; i++) {
      const line = random.pick(cases);
      const size = random.pick(SIZES);
      const requests = this.requestsOf(line, size, `shared-${size}${random.below(3)}`);
      this.sharedSteps.push({ line, requests: this.wrapped(line, requests), mayFail: true });
    }
  }

  get steps(): Step[] {
    return [...this.ownSteps, ...this.sharedSteps];
  }

  /** Makes the keys that the steps expect. */
  async prepare(client: RespClient): Promise<void> {
    const templates = new Map<string, Buffer>();
    for (const [key, { db, size, type }] of this.fixtures) {
      const template = templates.get(`${type} ${size}`);
      const requests: Request[] = template
        ? [['RESTORE', key, type === 'volatile' ? 9e9 : 0, template]]
        : (COPIED[type] ?? BUILT[type])(key, size);
      await expectSuccess(client, db === 0 ? requests : [['SELECT', db], ...requests]);
      if (template === undefined && type in COPIED) {
        templates.set(`${type} ${size}`, (await client.send('DUMP', key)).bytes);
      }
      if (db !== 0) await client.send('SELECT', 0);
    }
  }

  /** @param tag the hash tag of the case's keys */
  private requestsOf(line: string, size: Size, tag: string): Request[] {
    const named = line
      .replace(KEY, (_, type, number, db = 0) => {
        const key = `${this.options.oneSlot ? ONE_SLOT : ''}{${tag}}${type}${number}`;
        this.fixtures.set(key, { type, size, db: Number(db) });
        return key;
      })
      .replace(/%n(?!ame)/g, () => String(this.random.between(1, 99)));
    return named
      .split('; ')
      .map((request) => splitArgs(Buffer.from(request))!.map((word) => this.argument(word)));
  }

  private argument(bytes: Uint8Array): Arg {
    const word = Buffer.from(bytes).toString();
    const [, name, inner] = /^%(\w+)(?:\((.*)\))?$/.exec(word) ?? [];
    if (name === 'name') return libraryName(inner);
    if (name === 'code') return libraryCode(inner);
    return name === undefined ? word : this.options.samples.values[name];
  }

  private wrapped(line: string, requests: Request[]): Request[] {
    if (STANDS_ALONE.test(line)) return requests;
    const way = BLOCKS.test(line) ? 0 : this.random.below(6);
    if (way === 0) return [['MULTI'], ...requests, ['EXEC']];
    return way === 1 ? requests.map((request) => ['EVAL', BY_SCRIPT, 0, ...request]) : requests;
  }
}

/** Runs a step. An internal error is a failure even where other errors are not. */
export async function runStep(client: RespClient, { mayFail, requests }: Step): Promise<void> {
  await expectSuccess(client, requests, mayFail ? /internal error/ : undefined);
}

/** @param request words without blanks in them */
export function succeed(client: RespClient, request: string): Promise<void> {
  return expectSuccess(client, [request.split(' ')]);
}

async function expectSuccess(
  client: RespClient,
  requests: readonly Request[],
  failure = /^-/,
): Promise<void> {
  for (const [i, { reply }] of (await client.pipeline(requests)).entries()) {
    const error = [reply, ...(reply.items ?? [])].find(
      (part) => part.kind === 'error' && failure.test(showReply(part)),
    );
    if (error) throw new Error(`${requests[i].join(' ').slice(0, 200)}: ${error.text}`);
  }
}
