/**
 * Compares entries-read and lag with Redis after every command of short seeded histories. Redis 8.8
 * (REDIS_8_SERVER) gets all commands. Redis 7 gets no trims, deletions or ENTRIESREAD, which it
 * miscounts.
 */
import { describe, expect, it, vi } from 'vitest';
import { Opened } from '../support/opened.js';
import { describeWithRedis, startRealRedis } from '../support/real-redis.js';
import { lacksSuccessors, successorProgram } from '../support/redis-8-valkey.js';
import { type RespClient, showReply } from '../support/resp-client.js';
import { seeded } from '../support/seeded.js';

const HISTORIES = 600;
const COMMANDS = 14;
const opened = new Opened();

/** @param kinds how many of the forms are drawn from */
function history(below: (n: number) => number, kinds: number): string[] {
  let last = 0;
  const next = () => {
    last += 2;
    return last;
  };
  const add = () => `XADD s ${next()} f v`;
  const read = () => `XREADGROUP GROUP g c COUNT ${1 + below(2)} STREAMS s >`;
  const forms = [
    ...[add, add, add, read, read],
    () => `XGROUP SETID s g ${below(last + 3)}`,
    () => `XTRIM s MAXLEN ${below(4)}`,
    () => `XDEL s ${2 * below(last / 2 + 1)}`,
    () => `XGROUP SETID s g ${below(last + 3)} ENTRIESREAD ${below(9)}`,
    () => `XSETID s ${next()} ENTRIESADDED ${3 * last}`,
  ];
  const rest = Array.from({ length: COMMANDS }, () => forms[below(kinds)]!());
  return ['DEL s', 'XGROUP CREATE s g 0 MKSTREAM', 'XGROUP CREATECONSUMER s g c', ...rest];
}

async function progress(client: RespClient, lines: string[]): Promise<string[]> {
  const requests = lines.flatMap((line) => [line.split(' '), ['XINFO', 'GROUPS', 's']]);
  const replies = await client.pipeline(requests);
  return lines.map((line, i) => `${line} ${showReply(replies[2 * i + 1]!.reply)}`);
}

async function compare(kinds: number): Promise<void> {
  const redis = await startRealRedis();
  opened.keep({ close: () => redis.stop() });
  const ours = await opened.client(await opened.server());
  const theirs = await opened.client(redis);
  const below = seeded(1);
  for (let i = 0; i < HISTORIES; i++) {
    const lines = history(below, kinds);
    const [our, their] = await Promise.all([progress(ours, lines), progress(theirs, lines)]);
    expect(our.join()).not.toContain(':-');
    // After an ENTRIESREAD that is too high, Redis keeps counting and reports a negative lag.
    const isComparable = (_: string, at: number) =>
      !their
        .slice(0, at + 1)
        .join()
        .includes(':-');
    expect(our.filter(isComparable)).toEqual(their.filter(isComparable));
  }
}

describeWithRedis('consumer group lag compared with Redis 7', () => {
  it('is the same while no entry is removed', () => compare(6));
});

describe.skipIf(lacksSuccessors(['REDIS_8_SERVER']))(
  'consumer group lag compared with Redis 8.8',
  () => {
    it.each([8, 10])('is the same with %i kinds of commands', async (kinds) => {
      vi.stubEnv('REDIS_SERVER', successorProgram('REDIS_8_SERVER'));
      opened.keep({ close: () => vi.unstubAllEnvs() });
      await compare(kinds);
    });
  },
);
