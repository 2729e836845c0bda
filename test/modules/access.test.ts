/**
 * The ACL requirements of module commands, and of commands that compare a value. The module rules
 * are the strictest of RediSearch, valkey-search and RedisTimeSeries. A new command is covered
 * automatically.
 */
import { beforeEach, describe, expect, test } from 'vitest';
import { argumentsOf } from '../../src/commands/declare/syntax.js';
import { coreCommands } from '../../src/commands/index.js';
import type { RespdServer } from '../../src/index.js';
import { moduleCommands } from '../../src/modules/index.js';
import { type Form, formsOf } from '../differential/forms.js';
import { Opened } from '../support/opened.js';
import { optionRequests, TEXT } from '../support/option-requests.js';
import { type RespClient, showReply } from '../support/resp-client.js';

const opened = new Opened();
const MODULE_FORMS = formsOf(moduleCommands).filter(({ spec }) => spec.subcommands === undefined);
const isWrite = ({ spec }: Form) => spec.flags.includes('write');
let server: RespdServer;
let admin: RespClient;
let user: RespClient;

beforeEach(async () => {
  server = await opened.server();
  admin = await opened.client(server);
  user = await opened.client(server);
  await grant('');
  await user.send('AUTH', 'u', 'any');
});

async function grant(rules: string): Promise<void> {
  await admin.send(...`ACL SETUSER u reset on nopass +@all ${rules}`.trim().split(' '));
}

const ask = async (line: string | string[]) =>
  showReply(await user.send(...(Array.isArray(line) ? line : line.split(' '))));
const run = (...lines: string[]) => admin.pipeline(lines.map((line) => line.split(' ')));

/** The commands that are allowed with at least one of their options. */
async function allowed(forms: readonly Form[], rules: string): Promise<string[]> {
  await grant(rules);
  const names = new Set<string>();
  for (const form of forms) {
    for (const { reply } of await user.pipeline(optionRequests(form))) {
      if (!/NOPERM|wrong number of arguments/.test(showReply(reply))) names.add(form.name);
    }
  }
  return [...names].sort();
}

test('no command runs on a key of another user, even with an empty list or a count of 0', async () => {
  await grant('~other');
  const requests = formsOf([...coreCommands, ...moduleCommands])
    .flatMap(optionRequests)
    .filter((words) => words.includes('k1'));
  const emptied = requests
    .filter((words) => words.includes('k2'))
    .map((words) => words.slice(0, words.indexOf('k2')).map((word) => (word === '1' ? '0' : word)));
  const all = [...requests, ...emptied];
  const replies = await user.pipeline(all);
  const ran = all.filter((_, i) => replies[i]!.reply.kind !== 'error');
  expect(ran.map((words) => words.join(' '))).toEqual([]);
});

describe('commands of modules that name keys', () => {
  const forms = MODULE_FORMS.filter((form) =>
    optionRequests(form).some((words) => words.includes('k1')),
  );

  test('need access to each of them', async () => {
    const withTwo = forms.filter((form) =>
      optionRequests(form).every((words) => words.includes('k2')),
    );
    expect(withTwo.length).toBeGreaterThan(3);
    expect(await allowed(withTwo, '~k1')).toEqual([]);
  });

  test('need write access to write, and read access to read', async () => {
    expect(await allowed(forms.filter(isWrite), '%R~*')).toEqual([]);
    expect(
      await allowed(
        forms.filter((form) => !isWrite(form)),
        '%W~*',
      ),
    ).toEqual(['json.debug']);
  });

  test('need no read access to write, except for these', async () => {
    const writes = forms.filter(isWrite);
    const blind = await allowed(writes, '%W~*');
    expect(
      writes
        .map(({ name }) => name)
        .filter((name) => !blind.includes(name))
        .sort(),
    ).toEqual([
      ...['cms.merge', 'ft.add', 'ft.del'],
      ...['ft.sugadd', 'ft.sugdel', 'json.arrpop', 'json.numincrby', 'json.nummultby'],
      ...[
        'json.numpowby',
        'json.toggle',
        'tdigest.merge',
        'ts.createrule',
        'vadd',
        'vrem',
        'vsetattr',
      ],
    ]);
    const merges = writes.filter(({ name }) => /^(cms|tdigest)\.merge/.test(name));
    expect(await allowed(merges, '%W~k1 %R~k[^1]')).toHaveLength(2);
  });
});

describe('commands that name an index', () => {
  const forms = MODULE_FORMS.filter(
    ({ spec }) =>
      argumentsOf(spec).some(({ name }) => name === 'index' || name === 'alias') &&
      spec.module?.name === 'search',
  );
  const creates = ({ name }: Form) => name.includes('create');

  beforeEach(async () => {
    await run('FT.CREATE idx PREFIX 1 doc: SCHEMA t TEXT', `FT.ALIASADD ${TEXT} idx`);
  });

  test('need read access to its prefixes', async () => {
    const reads = forms.filter((form) => !isWrite(form));
    expect(await allowed(reads, '%W~doc:* ~other:*')).toEqual([]);
    await grant('%R~doc:*');
    expect(await ask('FT.SEARCH idx *')).not.toContain('NOPERM');
  });

  test('need write access too if they change it', async () => {
    // These do nothing if the name already exists.
    const writes = forms.filter(
      (form) => isWrite(form) && !creates(form) && !form.name.endsWith('aliasaddifnx'),
    );
    expect(await allowed(writes, '%R~*')).toEqual([]);
    const create = 'new PREFIX 1 doc: SCHEMA t TEXT';
    for (const { words } of forms.filter(creates))
      expect(await ask(`${words[0]} ${create}`)).toContain('NOPERM');
    expect(await ask('FT._ALIASADDIFNX new idx')).toContain('NOPERM');
    await grant('~doc:*');
    for (const line of [
      `FT.CREATE ${create}`,
      'FT.ALTER idx SCHEMA ADD n NUMERIC',
      'FT.DROPINDEX idx DD',
    ])
      expect(await ask(line)).toContain('OK');
  });
});

test('-@write, -@admin and -@dangerous deny the module commands in those categories', async () => {
  expect(await allowed(MODULE_FORMS.filter(isWrite), '~* -@write')).toEqual([]);
  const named = (...names: string[]) => MODULE_FORMS.filter(({ name }) => names.includes(name));
  expect(await allowed(named('ft._list', 'ft.config|get', 'ft.config|set'), '~* -@admin')).toEqual(
    [],
  );
  expect(
    await allowed(named('ft.tagvals', 'ft.dropindex', 'ft._dropindexifx'), '~* -@dangerous'),
  ).toEqual([]);
});

test('a write to a time series needs access to the destinations of its rules', async () => {
  await run('TS.CREATE raw', 'TS.CREATE sums', 'TS.CREATERULE raw sums AGGREGATION sum 10');
  await run('TS.ADD raw 1 1', 'TS.ADD raw 11 1', 'CONFIG SET ts-compaction-policy max:1m:1h');
  await grant('~raw ~new %R~*');
  const writes = [
    'TS.ADD raw 21 1',
    'TS.MADD raw 2 1',
    'TS.INCRBY raw 1',
    'TS.DEL raw 0 5',
    'TS.ADD new 1 1',
  ];
  for (const line of writes) expect(await ask(line), line).toContain('NOPERM');
  expect(server.keys()).toEqual(['raw', 'sums']);
  expect(server.call('TS.RANGE', 'raw', '-', '+')).toHaveLength(2);
  await grant('%W~raw %W~sums %W~new*');
  for (const line of writes) expect(await ask(line), line).not.toContain('NOPERM');
  await grant('~raw');
  await run('DEL sums');
  expect(await ask('TS.INCRBY raw 1')).not.toContain('NOPERM');
});

test("no reply reveals a string's value to a write-only user", async () => {
  await grant('%W~*');
  const forms = formsOf(coreCommands).filter(({ spec }) =>
    ['string', 'bitmap'].includes(spec.group),
  );
  server.call('SET', 'k1', TEXT);
  const digest = String(server.call('DIGEST', 'k1'));
  const requests = forms
    .flatMap(optionRequests)
    .map((words) => words.map((word, i) => (/^IFD/.test(words[i - 1] ?? '') ? digest : word)));
  for (const request of requests) {
    const replies: string[] = [];
    for (const value of [TEXT, '123']) {
      server.call('SET', 'k1', value);
      replies.push(await ask(request));
    }
    expect(replies[0], request.join(' ')).toBe(replies[1]);
  }
  expect([await ask('SET k1 v'), await ask('DELEX k1')].join()).not.toContain('NOPERM');
});
