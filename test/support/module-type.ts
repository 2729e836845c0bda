/** Tests shared by all module data types: tables of expected replies, and generic key behavior. */
import { describe, expect, test } from 'vitest';
import { MutationGuard } from './mutation-guard.js';
import { Opened } from './opened.js';
import { type RespClient, say, wordsOf } from './resp-client.js';
import { seeded } from './seeded.js';

type Wanted = string | RegExp;
/** A bare line only has to succeed. The second reply is for RESP3, where it differs. */
export type Row = string | [line: string, reply: Wanted, inResp3?: Wanted];

/**
 * Runs the rows on an empty server, in both protocols, under the mutation guard. @param commands
 * the commands that the rows must cover
 */
export function describeReplies(
  title: string,
  rows: readonly Row[],
  commands: readonly { name: string }[] = [],
) {
  describe(title, () => {
    const opened = new Opened();
    test.each([2, 3])('in RESP%i', async (resp) => {
      const server = await opened.server(OPTIONS);
      const client = await opened.client(server);
      const guard = new MutationGuard(server.core);
      await client.send('HELLO', resp);
      const unseen = new Set(commands.map(({ name }) => name));
      for (const row of rows) {
        const [line, two, three = two] = typeof row === 'string' ? [row, /^[^-]/] : row;
        const wanted = resp === 2 ? two : three;
        unseen.delete(line.split(' ')[0].toLowerCase());
        const answer = expect.soft(await say(client, line), line);
        if (typeof wanted !== 'string') answer.toMatch(wanted);
        else answer.toBe(resp === 2 ? wanted : wanted.replace(/null-(bulk|array)/g, 'null'));
      }
      expect([...unseen]).toEqual([]);
      expect(guard.violations).toEqual([]);
    });
  });
}

export interface ModuleType {
  /** The reply of TYPE. */
  readonly type: string;
  /** The ACL category. */
  readonly category: string;
  /** Commands that create the key `k`. */
  readonly build: readonly string[];
  /** One use of each write command on `k`. */
  readonly changes: readonly string[];
  /** One use of each read command that has a deterministic reply. */
  readonly reads: readonly string[];
}

const OPTIONS = { 'enable-debug-command': 'yes', 'repl-diskless-sync-delay': 0 } as const;
const ODD_WORDS = [
  '',
  '0',
  '-1',
  '2',
  '1.5',
  'nan',
  'inf',
  '1e308',
  '18446744073709551616',
  '\0',
  '*',
  '(',
  'k',
];

export function describeModuleType({ type, category, build, changes, reads }: ModuleType) {
  describe(`a value of type ${type}`, () => {
    const opened = new Opened();
    const run = async (client: RespClient, lines: readonly string[]) => {
      const answers = [];
      for (const line of lines) {
        answers.push(await say(client, line));
        expect(answers.at(-1), line).not.toMatch(/^-/);
      }
      return answers;
    };
    const look = (client: RespClient) => run(client, [...reads, 'DEBUG DIGEST-VALUE k']);
    const start = opened.starter(OPTIONS, build);
    const dump = async (client: RespClient) =>
      ((await client.send('DUMP', 'k')) as { bytes: Buffer }).bytes;

    test('works with TYPE, SCAN, DUMP, RESTORE, COPY, MOVE and RENAME', async () => {
      const client = await start();
      const before = await look(client);
      expect(await say(client, 'TYPE k')).toBe(`+${type}`);
      expect(await say(client, `SCAN 0 TYPE ${type} COUNT 1000`)).toContain('"k"');
      expect(await say(client, 'GET k')).toContain('WRONGTYPE');
      await client.send('RESTORE', 'restored', 0, await dump(client));
      await run(client, [
        'COPY k copied DB 1',
        ...changes,
        'SELECT 1',
        'MOVE copied 0',
        'SELECT 0',
      ]);
      expect((await look(client)).at(-1)).not.toBe(before.at(-1));
      for (const key of ['copied', 'restored']) {
        await run(client, [`RENAME ${key} k`]);
        expect(await look(client)).toEqual(before);
      }
      await run(client, ['SET k v']);
      expect(await say(client, reads[0])).toMatch(/^-/);
    });

    test('is counted by MEMORY USAGE and evicted under maxmemory', async () => {
      const client = await start({ 'maxmemory-policy': 'allkeys-random' }, [...build, ...changes]);
      const payload = await dump(client);
      const bytes = Number((await say(client, 'MEMORY USAGE k')).slice(1));
      expect(bytes).toBeGreaterThan(payload.length / 4);
      await run(client, ['CONFIG SET maxmemory 1']);
      await expect.poll(() => say(client, 'DBSIZE')).toBe(':0');
      expect(await say(client, build[0])).toContain('OOM');
    });

    test('survives a restart from the AOF, and DEBUG RELOAD', async () => {
      const options = { dir: opened.folder(), appendonly: true };
      const first = await start(options, [...build, ...changes]);
      const before = await look(first);
      await first.server.close();
      const second = await start(options, []);
      expect(await look(second)).toEqual(before);
      await run(second, ['DEBUG RELOAD']);
      expect(await look(second)).toEqual(before);
    });

    test('is replicated by full sync and by command propagation', async () => {
      const master = await start();
      const replica = await start({}, [`REPLICAOF 127.0.0.1 ${master.server.port}`]);
      await expect.poll(() => say(replica, 'ROLE'), { interval: 5 }).toContain('connected');
      await run(master, [...changes, 'WAIT 1 0']);
      expect(await look(replica)).toEqual(await look(master));
    });

    test('can be modified in MULTI and in a script, which triggers WATCH', async () => {
      const one = await start({}, [...build, 'MULTI', ...changes, 'EXEC']);
      const other = await start({}, [...build, 'WATCH k']);
      for (const line of changes)
        await other.send('EVAL', 'return redis.call(unpack(ARGV))', 0, ...wordsOf(line));
      expect(await run(other, ['MULTI', 'EXEC'])).toEqual(['+OK', 'null-array']);
      expect(await run(other, reads)).toEqual(await run(one, reads));
    });

    test('is subject to ACL categories and key patterns', async () => {
      const client = await start({}, [
        ...build,
        `ACL SETUSER u ~* +@${category} -@write`,
        'ACL SETUSER v ~x +@all',
      ]);
      for (const line of reads) expect(await say(client, `ACL DRYRUN u ${line}`)).toBe('+OK');
      for (const line of changes) {
        expect(await say(client, `ACL DRYRUN u ${line}`)).toContain('no permissions to run');
        expect(await say(client, `ACL DRYRUN v ${line}`)).toContain('no permissions to access');
      }
    });

    test('causes no internal error with invalid arguments or corrupt RESTORE payloads', async () => {
      const client = await start({ 'proto-max-bulk-len': '1mb' }, [
        ...build,
        'DEBUG SET-SKIP-CHECKSUM-VALIDATION 1',
      ]);
      const below = seeded(1);
      const lines = [...build, ...changes, ...reads].map(wordsOf);
      const payload = await dump(client);
      for (let round = 0; round < Number(process.env.FUZZ_ROUNDS ?? 40); round++) {
        const damaged = Buffer.from(payload);
        damaged[10 + below(Math.min(payload.length - 20, round % 2 ? 80 : 1e9))] = below(256);
        const wrong = lines.map((words) =>
          words.toSpliced(
            1 + below(words.length),
            below(3),
            ...(below(4) ? [Buffer.from(ODD_WORDS[below(ODD_WORDS.length)])] : []),
          ),
        );
        const requests = [
          ['RESTORE', 'k', 0, damaged, 'REPLACE'],
          ...lines,
          ['FLUSHALL'],
          ...(round % 3 ? lines.slice(0, build.length) : []),
          ...wrong,
          ['DEBUG', 'DIGEST'],
        ];
        const answers = await client.pipeline(requests);
        const failed = requests.filter((_, i) => answers[i].raw.includes('internal error'));
        expect(
          failed.map((words) => words.join(' ')),
          `round ${round}`,
        ).toEqual([]);
      }
    });
  });
}
