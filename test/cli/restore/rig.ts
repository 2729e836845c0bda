/** Runs `respd restore` in the test's process, and has data of every kind. */
import { PassThrough } from 'node:stream';
import { runRestore } from '../../../src/cli/restore/run-restore.js';
import { UsageError } from '../../../src/cli/usage-error.js';
import { say } from '../../support/resp-client.js';

/** @returns the exit status, and all output */
export async function restore(port: number, saveDir: string, ...args: string[]) {
  const output = new PassThrough({ encoding: 'utf8' });
  let text = '';
  output.on('data', (chunk) => (text += chunk));
  const stdio = { env: {}, stderr: output, stdin: new PassThrough(), stdout: output };
  const all = ['-p', `${port}`, '--save-dir', saveDir, ...args];
  const status = await runRestore(all, stdio).catch((error) => {
    if (!(error instanceof UsageError)) throw error;
    text += error.message;
    return 1;
  });
  return { status, text, saved: /Saved .* to (.*before\.rdb)/.exec(text)?.[1] };
}

/** The replies of a client to these lines. */
export const answers = (client, lines: string[]) =>
  Promise.all(lines.map((line) => say(client, line)));

export const LIBRARY =
  "#!lua name=lib\nredis.register_function{function_name='one', callback=function() return 1 end, flags={'no-writes'}}";

/** What Redis 8.8 has without its modules. */
export const CORE_DATA = [
  'SET string v PXAT 99999999999999',
  'RPUSH list a b',
  'SADD set a b',
  'ZADD zset 1.5 a',
  'HSET hash a 1 b 2',
  'HPEXPIREAT hash 99999999999999 FIELDS 1 a',
  'XADD stream 1-1 a 1',
  'XADD stream 2-1 a 2',
  'XGROUP CREATE stream workers 0',
  'XREADGROUP GROUP workers ann COUNT 1 STREAMS stream >',
  'SELECT 9',
  'SET other 9',
  'SELECT 0',
];

export const CORE_READS = [
  'DBSIZE',
  'GET string',
  'PEXPIRETIME string',
  'LRANGE list 0 -1',
  'SMISMEMBER set a b',
  'ZSCORE zset a',
  'HPEXPIRETIME hash FIELDS 2 a b',
  'XINFO GROUPS stream',
  'XPENDING stream workers',
  'FCALL_RO one 0',
  'SELECT 9',
  'KEYS *',
  'SELECT 0',
];

export const MODULE_DATA = [
  'JSON.SET json $ [1,2]',
  'BF.ADD bloom a',
  'VADD vectors VALUES 2 1 0 a',
  'TS.CREATE raw',
  'TS.CREATE sums',
  'TS.CREATERULE raw sums AGGREGATION sum 10',
  'TS.ADD raw 1 5',
  'HSET doc:1 title hello',
  'FT.CREATE idx PREFIX 1 doc: SCHEMA title TEXT',
  'FT.ALIASADD alias idx',
  'FT.SYNUPDATE idx greetings hello hi',
  'FT.DICTADD words hello',
  'FT.SUGADD suggestions hello 1',
  'BLESS SET list NO-EVICT',
];

export const MODULE_READS = [
  'JSON.GET json',
  'BF.EXISTS bloom a',
  'VCARD vectors',
  'TS.GET sums LATEST',
  'FT.SEARCH alias hello',
  'FT.SYNDUMP idx',
  'FT.DICTDUMP words',
  'FT.SUGGET suggestions he',
  'FT._LIST',
  'BLESS GET list',
];
