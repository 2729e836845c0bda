/**
 * Writing RDB version 80, and propagating RESTORE for both Redis and Valkey. The real servers read
 * this output in test/interchange/handover.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { isPayload, payloadVersion, withVersion } from '../../../src/formats/rdb/payload.js';
import { readCommands } from '../../support/aof-file.js';
import { Opened } from '../../support/opened.js';
import { ask, type RespClient, run } from '../../support/resp-client.js';

const AT = 4_000_000_000_000;
const opened = new Opened();

const start = opened.starter(() => ({ dir: opened.folder() }));
const file = (dir: string, name: string) => readFileSync(join(dir, name));

/** A hash whose field `f0` has a TTL. */
async function addHash(client: RespClient, fields: number): Promise<void> {
  await client.send('HSET', 'h', ...Array.from({ length: fields }, (_, i) => [`f${i}`, i]).flat());
  await run(client, `HPEXPIREAT h ${AT} FIELDS 1 f0`);
}

async function dump(client: RespClient, key: string): Promise<Buffer> {
  return (await client.send('DUMP', key)).bytes;
}

const versionOf = (payload: Buffer) => payloadVersion(payload, payload.length);

describe('rdb-version 80', () => {
  test.each([2, 1000])('saves and dumps the field TTLs of a hash of %i fields', async (fields) => {
    const { client, dir } = await start({ 'rdb-version': '80' });
    await addHash(client, fields);
    await run(client, 'SET s v', 'SAVE');
    expect(file(dir, 'dump.rdb').toString('latin1', 0, 9)).toBe('VALKEY080');
    const payload = await dump(client, 'h');
    expect([versionOf(payload), versionOf(await dump(client, 's'))]).toEqual([80, 9]);
    const { client: reader } = await start({ dir });
    await reader.send('RESTORE', 'copy', 0, payload);
    for (const key of ['h', 'copy']) {
      expect(await ask(reader, `HLEN ${key}`)).toBe(`:${fields}`);
      expect(await ask(reader, `HPEXPIRETIME ${key} FIELDS 2 f0 f1`)).toMatch(
        new RegExp(`:${AT}\\D+:-1`),
      );
    }
  });

  test("falls back to Redis's format for an array, which 80 cannot hold", async () => {
    const { client, dir } = await start({ 'rdb-version': '80' });
    await addHash(client, 2);
    await run(client, 'ARSET a 0 x', 'SAVE');
    expect(file(dir, 'dump.rdb').toString('latin1', 0, 9)).toBe('REDIS0014');
    expect(await ask((await start({ dir })).client, 'DBSIZE')).toBe(':2');
  });
});

describe('the propagation of RESTORE', () => {
  async function propagated(...request: (string | number | Buffer)[]): Promise<Buffer[][]> {
    const { client, dir } = await start({ appendonly: true, appendfsync: 'always' });
    expect(await client.send('RESTORE', ...request)).toMatchObject({ text: 'OK' });
    return readCommands(file(dir, 'appendonlydir/appendonly.aof.1.incr.aof')).commands.filter(
      ([name]) => !/^(SELECT|MULTI|EXEC)$/.test(String(name)),
    );
  }

  test.each([14, 80])('replaces version %i with one that every server reads', async (version) => {
    const { client } = await start();
    await run(client, 'SET s value');
    const own = await dump(client, 's');
    const foreign = withVersion(own, version);
    expect(isPayload(foreign, 0, foreign.length, true)).toBe(true);
    expect((await propagated('s', 0, foreign))[0][3]).toEqual(own);
  });

  test('converts a hash with field TTLs to commands', async () => {
    const { client } = await start();
    await addHash(client, 2);
    const commands = await propagated('k', AT, await dump(client, 'h'), 'ABSTTL');
    expect(commands.map((words) => words.join(' '))).toEqual([
      'DEL k',
      'HSET k f0 0 f1 1',
      `HPEXPIREAT k ${AT} FIELDS 1 f0`,
      `PEXPIREAT k ${AT}`,
    ]);
  });
});
