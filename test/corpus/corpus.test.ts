// @slow
/**
 * Loads files written by real servers (Redis 2.8 and later, and earlier respd versions) as RDB
 * files, as AOFs and with RESTORE. respd must report the same data as their writer did, also after
 * saving and reloading it. write.ts describes the files and how to regenerate them.
 */
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { listFolder } from '../../scripts/project-files.mjs';
import type { CreateServerOptions } from '../../src/index.js';
import { checkAof, checkRdb } from '../support/check-tools.js';
import { Opened } from '../support/opened.js';
import { ask, type RespClient, showReply } from '../support/resp-client.js';
import { UNUSED_STREAM_FACTS } from '../support/stream-facts.js';
import { type Facts, factsOf, type KeyFacts, type Tree } from './facts.js';

const FILES = fileURLToPath(new URL('./files', import.meta.url));
/** The tolerance for an expiry time derived from a TTL. */
const ABOUT_MS = 1000;
/** The tolerance for idle times, which grow between writing, querying and loading. */
const TEST_SECONDS = 120;
/** Stream fields that AOF commands cannot express, or that Redis does not write. */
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
  // LFU counters would decay whenever the clock passes a full minute.
  const all = { 'enable-debug-command': 'yes', 'maxmemory-policy': policy, 'lfu-decay-time': 0 };
  return opened.client(await opened.server({ ...all, ...options } as CreateServerOptions));
}

const sets = listFolder(FILES).flatMap((writer) => [
  { writer, set: 'compressed', policy: 'allkeys-lru' },
  { writer, set: 'plain', policy: 'allkeys-lfu' },
]);

describe.each(sets)('files written by $writer ($set)', ({ writer, set, policy }) => {
  const dir = join(FILES, writer, set);
  const all = JSON.parse(readFileSync(join(dir, 'facts.json'), 'utf8')) as Facts;
  // Unlike Redis, Valkey 9 omits hash field TTLs from its digest.
  const told = writer.startsWith('valkey-9') ? { ...all, digest: undefined } : all;
  const logs = LOGS.filter((log) => existsSync(join(dir, log)));

  it('pass respd-check-rdb and respd-check-aof', () => {
    expect(checkRdb([join(dir, 'dump.rdb')])).toMatchObject({ code: 0, err: '' });
    for (const log of logs) {
      const path = join(dir, log, 'appendonly.aof');
      const manifest = join(dir, log, 'appendonlydir', 'appendonly.aof.manifest');
      const { code, out } = checkAof([existsSync(path) ? path : manifest]);
      expect(code, out).toBe(0);
    }
  });

  it('load as an RDB file, and again after respd has saved it', async () => {
    const folder = copyOf(join(dir, 'dump.rdb'));
    const client = await serve(policy, { dir: folder });
    expect(await ask(client, 'SAVE')).toBe('+OK');
    compare(await factsOf(client), told);
    compare(await factsOf(await serve(policy, { dir: folder })), told);
  });

  it('load with RESTORE', async () => {
    const client = await serve(policy, {});
    const requests = readFileSync(join(dir, 'restore.resp'));
    const count = requests.toString('latin1').match(/^\*\d+\r\n\$\d+\r\n[A-Z]/gm)!.length;
    const replies = await client.request(requests, count);
    expect(new Set(replies.map(({ reply }) => showReply(reply)))).toEqual(new Set(['+OK']));
    compare(await factsOf(client), told);
  });

  it.each(logs)('load as an AOF: %s', async (log) => {
    const files = listFolder(join(dir, log)).map((name) => join(dir, log, name));
    const client = await serve(policy, { dir: copyOf(...files), appendonly: true });
    compare(await factsOf(client), told, log !== 'preamble');
  });
});

/** @param isLog whether the data came from AOF commands alone */
function compare(facts: Facts, told: Facts, isLog = false): void {
  expect(Object.keys(facts.keys)).toEqual(Object.keys(told.keys));
  const wrong = Object.entries(told.keys).flatMap(([name, key]) =>
    differences(facts.keys[name]!, key, isLog).map((difference) => `${name}: ${difference}`),
  );
  expect(wrong).toEqual([]);
  expect(facts.functions ?? []).toEqual(told.functions ?? []);
  if (told.digest !== undefined) expect(facts.digest).toBe(told.digest);
}

/** How respd's facts about a key differ from the writer's. */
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

/**
 * The differences from what the writer reported. Extra fields are allowed, as respd reports more
 * than old servers.
 */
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
