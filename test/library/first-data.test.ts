/** `dataFile`: no command is dropped or hangs, and errors name their line. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createCluster, createServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

/** @param lines separated by semicolons */
function optionsFor(lines: string) {
  const dataFile = join(opened.folder(), 'data.redis');
  writeFileSync(dataFile, lines.replaceAll('; ', '\n'));
  return { dataFile, clock: 'manual' } as const;
}

test.each([
  ['SET a 1; MULTI; SET b 1', ':2: MULTI: this MULTI has no EXEC'],
  ['MULTI; SET a x; INCR a; SET b 1; EXEC', ':3: INCR a: ERR value is not an integer'],
  ['MULTI; SET a; EXEC', ':2: SET a: ERR wrong number'],
  ['MULTI; MULTI; EXEC', ':2: MULTI: ERR MULTI calls can not be nested'],
  ['WATCH a; SET a 1; MULTI; SET b 1; EXEC', ':5: EXEC: the transaction was aborted'],
  ['SET a 1; BLPOP q 0; SET b 1', ':2: BLPOP q 0: the command blocks'],
  ['SET a x; INCR a; BLPOP q 0', ':2: INCR a: ERR value'],
  ['XREAD BLOCK 0 STREAMS s $', ':1: XREAD BLOCK 0 STREAMS s $: the command blocks'],
  ['SET a 1; WAIT 1 0', ':2: WAIT 1 0: the command blocks'],
  ['SUBSCRIBE a b', ":1: SUBSCRIBE a b: 'subscribe' cannot be used"],
  ['MONITOR', ":1: MONITOR: 'monitor' cannot be used"],
  ['CLIENT REPLY OFF; SET a 1', ':1: CLIENT REPLY OFF: '],
  ['QUIT; SET a 1', ':2: SET a 1: CLOSED'],
  [
    'CONFIG SET busy-reply-threshold 1; EVAL "while 1 do end" 0',
    ':2: EVAL "while 1 do end" 0: the script',
  ],
])('a server rejects %j', async (lines, error) => {
  await expect(createServer(optionsFor(lines))).rejects.toThrow(`data.redis${error}`);
});

test('a blocking command that need not wait, DISCARD and a final QUIT are accepted', async () => {
  const lines = 'RPUSH q a b; BLPOP q 0; MULTI; SET no 1; DISCARD; QUIT';
  const server = await opened.server(optionsFor(lines));
  expect([server.keys(), server.call('LLEN', 'q')]).toEqual([['q'], 1]);
});

test.each([
  ['MULTI; SET a 1; SET b 1; EXEC', ':3: SET b 1: CROSSSLOT'],
  [
    'MULTI; SET a 1; FT.CREATE i SCHEMA t TEXT; EXEC',
    ':3: FT.CREATE i SCHEMA t TEXT: this command is for every master',
  ],
  ['MSET a 1 b 1', ':1: MSET a 1 b 1: CROSSSLOT'],
])('a cluster rejects %j', async (lines, error) => {
  await expect(createCluster({ ...optionsFor(lines), replicas: 0 })).rejects.toThrow(error);
});

test('a cluster sends a transaction to its master, and a command without keys to all', async () => {
  const lines = 'FT.CREATE i SCHEMA t TEXT; MULTI; SET {a}1 1; SET {a}2 1; EXEC; SET b 1';
  const { masters } = opened.keep(await createCluster({ ...optionsFor(lines), replicas: 0 }));
  expect(masters.map(({ server }) => [server.keys(), server.call('FT._LIST')])).toEqual([
    [['b'], ['i']],
    [[], ['i']],
    [['{a}1', '{a}2'], ['i']],
  ]);
});

test('data for a slot that has no master is an error', async () => {
  await expect(createServer({ 'cluster-enabled': true, data: { k: 1 } })).rejects.toThrow(
    'data["k"]: no master owns hash slot 7629',
  );
});
