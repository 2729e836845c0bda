/**
 * Files that real servers wrote, from Redis 2.8 on and of respd's own past, load into respd: as RDB file,
 * as append-only file, by RESTORE. respd must then say of the data what their writer said, and again once
 * it has saved and loaded them itself. See write.ts for what there is, and how to write it anew.
 */
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { CreateServerOptions } from '../../src/index.js';
import { checkAof, checkRdb } from '../support/check-tools.js';
import { Opened } from '../support/opened.js';
import { ask, type RespClient, showReply } from '../support/resp-client.js';
import { UNUSED_STREAM_FACTS } from '../support/stream-facts.js';
import { type Facts, factsOf, type KeyFacts, type Tree } from './facts.js';

const FILES = fileURLToPath(new URL('./files', import.meta.url));
/** A deadline that was worked out of a time to live is off by so much at most. */
const ABOUT_MS = 1000;
/** An idle time grows between the writing, the asking and the loading. */
const TEST_SECONDS = 120;
/** What a log of commands can't tell, or Redis doesn't write to it. */
const NOT_IN_LOGS = ['seen-time', 'active-time', 'iids-duplicates'];

/** Folders with append-only files. */
const LOGS = ['log', 'preamble', 'rewritten'];

const opened = new Opened();

/** A folder with copies of these files. */
function copyOf(...files: string[]): string {
  const dir = opened.folder();
  for (const file of files) cpSync(file, join(dir, basename(file)), { recursive: true });
  return dir;
}

async function serve(policy: string, options: CreateServerOptions): Promise<RespClient> {
  const debug = { 'enable-debug-command': 'yes', 'maxmemory-policy': policy };
  return opened.client(await opened.server({ ...debug, ...options } as CreateServerOptions));
}

const sets = readdirSync(FILES).flatMap((writer) => [
  { writer, set: 'compressed', policy: 'allkeys-lru' },
  { writer, set: 'plain', policy: 'allkeys-lfu' },
]);

describe.each(sets)('what $writer wrote ($set)', ({ writer, set, policy }) => {
  const dir = join(FILES, writer, set);
  const all = JSON.parse(readFileSync(join(dir, 'facts.json'), 'utf8')) as Facts;
  // Its digest leaves the deadlines of fields out, unlike that of Redis.
  const told = writer.startsWith('valkey-9') ? { ...all, digest: undefined } : all;
  const logs = LOGS.filter((log) => existsSync(join(dir, log)));

  it('is right to respd-check-rdb and respd-check-aof', () => {
    expect(checkRdb([join(dir, 'dump.rdb')])).toMatchObject({ code: 0, err: '' });
    for (const log of logs) {
      const path = join(dir, log, 'appendonly.aof');
      const manifest = join(dir, log, 'appendonlydir', 'appendonly.aof.manifest');
      const { code, out } = checkAof([existsSync(path) ? path : manifest]);
      expect(code, out).toBe(0);
    }
  });

  it('loads as an RDB file, and again once respd has saved it', async () => {
    const folder = copyOf(join(dir, 'dump.rdb'));
    const client = await serve(policy, { dir: folder });
    expect(await ask(client, 'SAVE')).toBe('+OK');
    compare(await factsOf(client), told);
    compare(await factsOf(await serve(policy, { dir: folder })), told);
  });

  it('comes back by RESTORE', async () => {
    const client = await serve(policy, {});
    const requests = readFileSync(join(dir, 'restore.resp'));
    const count = requests.toString('latin1').match(/^\*\d+\r\n\$\d+\r\n[A-Z]/gm)!.length;
    const replies = await client.request(requests, count);
    expect(new Set(replies.map(({ reply }) => showReply(reply)))).toEqual(new Set(['+OK']));
    compare(await factsOf(client), told);
  });

  it.each(logs)('loads as an append-only file: %s', async (log) => {
    const files = readdirSync(join(dir, log)).map((name) => join(dir, log, name));
    const client = await serve(policy, { dir: copyOf(...files), appendonly: true });
    compare(await factsOf(client), told, log !== 'preamble');
  });
});

/** @param isLog whether the data come of commands alone */
function compare(facts: Facts, told: Facts, isLog = false): void {
  expect(Object.keys(facts.keys)).toEqual(Object.keys(told.keys));
  const wrong = Object.entries(told.keys).flatMap(([name, key]) =>
    differences(facts.keys[name]!, key, isLog).map((difference) => `${name}: ${difference}`),
  );
  expect(wrong).toEqual([]);
  expect(facts.functions ?? []).toEqual(told.functions ?? []);
  if (told.digest !== undefined) expect(facts.digest).toBe(told.digest);
}

/** What respd says otherwise of a key. */
function differences(found: KeyFacts, told: KeyFacts, isLog: boolean): string[] {
  const { idle: foundIdle = 0, expires = 0, uses: foundUses, ...foundRest } = found;
  const { idle, expiresAbout, uses, ...toldRest } = told;
  const { expires: toldExpires = 0, ...rest } = toldRest;
  const wrong: string[] = [];
  const check = (name: string, isRight: boolean, what: unknown, wanted: unknown) => {
    if (!isRight) wrong.push(`${name} is ${what}, not ${wanted}`);
  };
  const wanted = expiresAbout ?? toldExpires;
  const isInTime = Math.abs(expires - wanted) <= (expiresAbout === undefined ? 0 : ABOUT_MS);
  check('expiry', isInTime, expires, wanted);
  if (!isLog && idle !== undefined) {
    check('idle', Math.abs(foundIdle - idle) < TEST_SECONDS, foundIdle, idle);
  }
  if (!isLog && uses !== undefined) check('uses', foundUses === uses, foundUses, uses);
  return [...wrong, ...missing(foundRest as Tree, rest as Tree, isLog ? NOT_IN_LOGS : [])];
}

/** Where something is otherwise than it was told: respd may tell more than an old server. */
function missing(found: Tree, told: Tree, ignored: readonly string[], at = ''): string[] {
  if (told === null || typeof told !== 'object' || found === null || typeof found !== 'object') {
    return found === told ? [] : [`${at} is ${JSON.stringify(found)}, not ${JSON.stringify(told)}`];
  }
  if (Array.isArray(told) && (found as Tree[]).length !== told.length) {
    return [`${at} has ${(found as Tree[]).length} parts, not ${told.length}`];
  }
  return Object.entries(told)
    .filter(([name]) => !ignored.includes(name))
    .flatMap(([name, value]) => {
      const part = (found as { [name: string]: Tree })[name] ?? UNUSED_STREAM_FACTS[name] ?? null;
      return missing(part, value, ignored, `${at}/${name}`);
    });
}
