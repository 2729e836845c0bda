/**
 * Older versions of redis-server can load an AOF that respd wrote as commands. The AOF's parts are
 * concatenated, because Redis 6.2 and older only support a single file.
 *
 *     commands appended since the last rewrite    Redis 6.2 and later
 *     a rewritten AOF                             any Redis that has the types
 *
 * REDIS_SERVER selects the server.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isSince } from '../differential/forms.js';
import { Opened } from '../support/opened.js';
import { redisRequirement, redisVersion, startRealRedis } from '../support/real-redis.js';
import { lacks } from '../support/requirements.js';
import { ask, type RespClient } from '../support/resp-client.js';

const LATER_MS = 4_000_000_000_123;
/** Newer commands and options on old data types. */
const WRITES = `
  SET a 1 NX GET PXAT ${LATER_MS}|SET b 1|SET b 2 XX GET|SET c 1 EXAT 4000000000|SET c 3 KEEPTTL
  INCRBYFLOAT a 1.5|EXPIRE b 100000 NX|PEXPIREAT b ${LATER_MS} GT|SET d 1|GETDEL d|GETEX b PERSIST|COPY a e
  RPUSH l 1 2 3 4 5 6 7 8|LMPOP 1 l LEFT COUNT 2|LMOVE l m LEFT LEFT|LPOP l 2|BLMPOP 1 1 l RIGHT
  SADD s 1 2 3 x y z|SPOP s 2|SMOVE s t x|SINTERSTORE u s s
  ZADD z 1 a 2 b 3 c 4 d|ZADD z GT CH 5 a|ZMPOP 1 z MIN COUNT 2|ZRANGESTORE y z 0 -1|ZPOPMAX z
  HSET h a 1 b 2 c 3|HSETEX h FNX FIELDS 2 d 4 e 5|HSETEX h KEEPTTL FIELDS 1 a 6|HGETDEL h FIELDS 1 b
  HINCRBYFLOAT h c 1.5|GEOADD g NX 13 38 palermo|GEOADD g XX CH 14 38 palermo`;
const STREAMS = `
  XADD x 1-1 a 1|XADD x 2-* a 2|XADD x NOMKSTREAM 3-1 a 3|XADD x MINID = 2 * a 4|XADD x MAXLEN ~ 3 LIMIT 0 * a 5
  XTRIM x MAXLEN = 3|XGROUP CREATE x g 2-0 ENTRIESREAD 1|XREADGROUP GROUP g c NOACK COUNT 1 STREAMS x >
  XREADGROUP GROUP g d COUNT 1 STREAMS x >|XAUTOCLAIM x g e 0 0|XGROUP CREATE n g 0 MKSTREAM ENTRIESREAD 0
  XGROUP CREATE x h 0|XGROUP SETID x h 3-1 ENTRIESREAD 3`;
/** A consumer group's progress, without the fields that only newer versions report. */
const GROUP_FACTS = /pending \d+ last-delivered-id \S+/g;

describe.skipIf(lacks(redisRequirement(['3', '4', '5', '6', '7'])))(
  'an AOF that respd wrote without an RDB preamble',
  () => {
    const opened = new Opened();
    const version = redisVersion() ?? '7.0';
    const hasStreams = isSince(version, '5.0');

    async function fill(): Promise<[RespClient, string]> {
      const dir = opened.folder();
      const log = { appendonly: true, 'aof-use-rdb-preamble': false } as const;
      const client = await opened.client(
        await opened.server({ dir, 'enable-debug-command': 'yes', ...log }),
      );
      for (const request of (hasStreams ? `${WRITES}|${STREAMS}` : WRITES).split(/[|\n]/)) {
        if (request.trim() !== '') {
          expect(await ask(client, request.trim()), request).not.toMatch(/^-/);
        }
      }
      return [client, dir];
    }

    /** Starts redis-server with this AOF. */
    async function load(text: Buffer): Promise<RespClient> {
      const dir = opened.folder();
      writeFileSync(join(dir, 'appendonly.aof'), text);
      const debug = isSince(version, '7.0') ? ['--enable-debug-command', 'yes'] : [];
      const redis = await startRealRedis(['--dir', dir, '--appendonly', 'yes', ...debug]);
      opened.keep({ close: () => redis.stop() });
      const client = await opened.client(redis);
      await infoSays(client, 'loading:0');
      return client;
    }

    async function expectSame(there: RespClient, here: RespClient): Promise<void> {
      expect(await ask(there, 'DEBUG DIGEST')).toBe(await ask(here, 'DEBUG DIGEST'));
      for (const key of ['a', 'c']) {
        const [ours, theirs] = [await ask(here, `PTTL ${key}`), await ask(there, `PTTL ${key}`)];
        expect(Math.abs(Number(ours.slice(1)) - Number(theirs.slice(1)))).toBeLessThan(60_000);
      }
      if (!hasStreams) return;
      const facts = (text: string) => text.replace(/[^\w-]+/g, ' ').match(GROUP_FACTS);
      const groups = facts(await ask(here, 'XINFO GROUPS x'));
      expect(groups).toHaveLength(2);
      expect(facts(await ask(there, 'XINFO GROUPS x'))).toEqual(groups);
    }

    it.runIf(isSince(version, '6.2'))(
      'loads in Redis with the same data before a rewrite',
      async () => {
        const [client, dir] = await fill();
        await expectSame(await load(logOf(dir)), client);
      },
    );

    it('loads in Redis with the same data after BGREWRITEAOF', async () => {
      const [client, dir] = await fill();
      await ask(client, 'BGREWRITEAOF');
      await infoSays(client, 'aof_rewrite_in_progress:0');
      await expectSame(await load(logOf(dir)), client);
    });
  },
);

async function infoSays(client: RespClient, line: string): Promise<void> {
  await expect.poll(() => ask(client, 'INFO persistence'), { interval: 1 }).toContain(line);
}

/** Concatenates the AOF files in manifest order. */
function logOf(dir: string): Buffer {
  const folder = join(dir, 'appendonlydir');
  const manifest = readFileSync(join(folder, 'appendonly.aof.manifest'), 'utf8');
  const names = [...manifest.matchAll(/^file (\S+) seq \d+ type [bi]$/gm)].map(([, name]) => name!);
  return Buffer.concat(names.map((name) => readFileSync(join(folder, name))));
}
