/**
 * Every key that a handler uses was checked for that access, and routed.
 *
 * Each request first runs without restrictions, while any of its arguments may be the name of a key.
 * The test notes which keys it looks up, reads or changes. Then a user who lacks just that access must
 * not get it, and a cluster node that lacks just that key's slot must not serve the request.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { keySlot } from '../../../src/keyspace/key-slot.js';
import { Args } from '../../../src/resp/args.js';
import { Served } from '../../../src/server/api/cluster/slot-routes.js';
import { fitsArity } from '../../../src/server/api/command-table.js';
import { takesKeys } from '../../../src/server/api/keys.js';
import { SlotRouter } from '../../../src/server/execution/slot-router.js';
import { Random } from '../../differential/random.js';
import { COPIED, START_MS } from '../../matrix/fixtures.js';
import { Samples } from '../../matrix/workload.js';
import { showReply } from '../../support/resp-client.js';
import { serverRig } from '../../support/server-rig.js';
import { FORMS, mutated, validRequests } from './key-requests.js';

const SEED = Number(process.env.TEST_SEED ?? 1);
/** Mutations for each command. Those whose keys move get 15 times as many. */
const ROUNDS = Number(process.env.FUZZ_ROUNDS ?? 12);
/** Commands without keys that would end the test's server or connection, or connect elsewhere. */
const NOT_RUN =
  /^(shutdown|quit|reset|hello|monitor|p?sync|replconf|replicaof|slaveof|failover|debug|backup|(bg)?save|bgrewriteaof|[ps]?(un)?subscribe|multi|pfselftest|lolwut|client\|(reply|pause|kill)|script\|debug)\b/;
/** As in Redis, read access allows a change of a consumer group, a cached count or an encoding. */
const CHANGES_BY_READERS = /^(xreadgroup|pfcount|pfdebug|sort(_ro)?)$/;
/** The fixtures' content. TOPK names the item that it expels, as docs/security.md says. */
const CONTENT = /\bm\d+\b/g;
const TELLS_WRITERS = /^topk\.(add|incrby)$/;
/** As in Redis, ACLs do not hide the names of keys, and an index is checked when it is queried. */
const SCANS = /^(keys|_?ft\._?create(ifnx)?)$/;
/** These look up their key only if their index exists. */
const NEEDS_INDEX = /^ft\.(add|del)$/;
/** What a user keeps who lacks an access. */
const OTHER_ACCESS = { lookup: [], read: ['%W'], write: ['%R'] };

const rig = serverRig({
  clock: 'manual',
  startMs: START_MS,
  databases: 2,
  maxmemory: '64mb',
  'proto-max-bulk-len': '1mb',
});
const bytes = (words) => words.map((word) => Buffer.from(word, 'latin1'));
const dump = (key) => rig.server.callWith({ buffers: true }, 'DUMP', key)?.toString('latin1');
const payloads = new Map();
let samples: Samples;
let seeds: ReturnType<typeof validRequests>;

beforeAll(async () => {
  samples = await Samples.make();
  seeds = validRequests(samples);
  for (const [type, make] of Object.entries(COPIED)) {
    await rig.client.pipeline(make(type, 'small'));
    payloads.set(type, (await rig.client.send('DUMP', type)).bytes);
  }
  payloads.set('source', payloads.get('series'));
  allow(['~*']);
  await rig.ask('AUTH tester any');
});
afterAll(() => samples.close());

function allow(patterns) {
  rig.server.call('ACL', 'SETUSER', 'tester', 'on', 'nopass', '+@all', 'resetkeys', ...patterns);
}

/** Runs a request on new data. @returns pairs of a key and an access to it */
async function accessesOf(form, { before, existing, fixture, words }) {
  const { client, server } = rig;
  server.call('FLUSHALL');
  if (NEEDS_INDEX.test(form.name))
    server.call('FT.CREATE', ...bytes([words[1], 'PREFIX', '1', 'none:', 'SCHEMA', 't', 'TEXT']));
  for (const key of existing) {
    server.call(
      'RESTORE',
      key,
      0,
      payloads.get(/^@([a-z]+)/.exec(key)?.[1]) ?? payloads.get(fixture),
    );
  }
  const saved = new Map(existing.map((key) => [key, dump(key)]));
  const { keyspace } = server.core;
  const { dict } = keyspace.databases[0];
  const [found, changed] = [new Set(), new Set()];
  const nameOf = (key) => Buffer.from(key).toString('latin1');
  const keyChanged = (_db, key) => changed.add(nameOf(key));
  const observer = { keyChanged, keyEvent() {}, flushed() {}, swapped() {} };
  keyspace.addObserver(observer);
  dict.find = (buf, off, len, hash) => {
    found.add(nameOf(buf.subarray(off, off + len)));
    return Object.getPrototypeOf(dict).find.call(dict, buf, off, len, hash);
  };
  const mayBlock = form.spec.flags.includes('blocking') || /^(wait|ts\.read)/.test(form.name);
  const requests = [...before, ...(mayBlock ? [['MULTI'], words, ['EXEC']] : [words])];
  const replies = await client.pipeline([...requests, ['UNWATCH'], ['SELECT', '0']].map(bytes));
  delete dict.find;
  keyspace.removeObserver(observer);

  if (SCANS.test(form.name)) found.clear();
  const stored = [...found].filter((key) => saved.has(key));
  for (const key of stored) if (dump(key) !== saved.get(key)) changed.add(key);
  if (CHANGES_BY_READERS.test(form.name)) {
    for (const key of form.name.startsWith('sort') ? [words[1]] : found) changed.delete(key);
  }
  const read = keysRead(form, words, showReply(replies.at(-3).reply), stored, changed);
  return Object.entries({ lookup: found, read, write: changed }).flatMap(([access, keys]) =>
    [...keys].map((key) => [key, access]),
  );
}

/** Those of the `stored` keys whose content has reached the reply or another key. */
function keysRead({ name, spec }, words, reply, stored, changed) {
  const shown = TELLS_WRITERS.test(name) ? [] : (reply.match(CONTENT) ?? []);
  const reveals = shown.some((word) => !words.join().includes(word));
  const copies = changed.size > 0 && spec.keys?.length > 1 && !name.startsWith('ts.');
  if (!reveals && !copies) return [];
  if (/move|rename|poplpush/.test(name)) return [words[1]];
  const unchanged = stored.filter((key) => !changed.has(key));
  return unchanged.length > 0 || copies ? unchanged : stored;
}

/** Whether a cluster node with all slots but the key's would run the request. */
function isServedWithout(key, form, words) {
  const { clock, commands, config, keyspace } = rig.server.core;
  const foreign = keySlot(Buffer.from(key, 'latin1'), 0, key.length);
  const never = () => false;
  const routes = {
    served: new Uint8Array(16384).fill(Served.All).fill(Served.Nobody, foreign, foreign + 1),
    ...{ isUp: true, validUntilMs: Infinity, hasOwner: () => true, ownerAddress: () => 'other' },
    ...{ holds: never, holdsMigration: never, isMigrating: never, isImporting: never },
    isMine: (slot) => slot !== foreign,
  };
  const transaction = { requestsOf: (command, args) => [{ command, args }] };
  const command = commands.byName(form.name);
  const router = new SlotRouter(routes, clock, config, keyspace);
  return !router.route(
    { gate: 0, flags: 0, transaction },
    command,
    Args.from(bytes(words)),
    command.bits,
  );
}

/** A pattern for just this name, where a pattern can spell it. */
const patternOf = (name) => name.replace(/[^\w@]/g, '?');

async function faultsOf(form, request, accesses) {
  const { words } = request;
  const faults = [];
  for (const [key, access] of accesses) {
    const isAlike = (word) => new RegExp(`^${patternOf(word).replaceAll('?', '[^]')}$`).test(key);
    const others = words.filter((word) => word.length < 30 && !isAlike(word));
    allow([
      ...others.map((word) => `~${patternOf(word)}`),
      ...OTHER_ACCESS[access].map((flag) => `${flag}~${patternOf(key)}`),
    ]);
    const isRefused = rig.server.call('ACL', 'DRYRUN', 'tester', ...bytes(words)) !== 'OK';
    // Scripts and SORT's patterns are checked while the command runs.
    const got = isRefused ? [] : await accessesOf(form, request);
    if (got.some((one) => one[0] === key && one[1] === access))
      faults.push(`${access} of '${key}' is not checked`);
    if (isRefused && isServedWithout(key, form, words)) faults.push(`'${key}' is not routed`);
  }
  allow(['~*']);
  return faults.map((fault) => `${JSON.stringify(words.join(' ').slice(0, 150))}: ${fault}`);
}

test.each([
  'GEORADIUS app:g 0 0 1 km STORE app:x STORE other',
  'GEORADIUSBYMEMBER app:g m 1 km STOREDIST app:x STOREDIST other',
  'SORT app:l STORE BY STORE other',
  'XREADGROUP NOACK GROUP g STREAMS STREAMS other >',
  'CMS.MERGE other x app:c',
])('%s needs access to `other`, and its slot (Redis 15478)', async (line) => {
  const words = line.split(' ');
  allow(['~app:*', '~BY', '~STREAMS']);
  const reply = await rig.ask(line);
  allow(['~*']);
  expect(reply).toMatch(/^-NOPERM/);
  expect(isServedWithout('other', { name: words[0] }, words)).toBe(false);
});

test('no command that is left out has keys', () => {
  expect(FORMS.filter(({ name, spec }) => NOT_RUN.test(name) && takesKeys(spec))).toEqual([]);
});

test.each([...new Set(FORMS.map(({ spec }) => spec.group))])('%s commands', async (group) => {
  const random = new Random(SEED);
  const faults = [];
  for (const form of FORMS.filter(
    ({ name, spec }) => spec.group === group && !NOT_RUN.test(name),
  )) {
    const valid = seeds.get(form);
    const others = valid.map(({ words }) => words);
    const command = rig.server.core.commands.byName(form.name);
    const moves = command.movableKeys || form.name === 'exec';
    const hard = Array.from(
      { length: takesKeys(form.spec) ? ROUNDS * (moves ? 15 : 1) : 0 },
      () => {
        const seed = random.pick(valid);
        return { ...seed, words: mutated(random, form, seed.words, others) };
      },
    );
    let usesKeys = false;
    for (const seed of [...valid, ...hard]) {
      if (!fitsArity(command, Args.from(seed.words))) continue;
      if (form.name === 'migrate')
        seed.words.splice(1, 2, '127.0.0.1', String(samples.values.port));
      const names = new Set(
        seed.words.slice(1).filter((word) => /^(?!@new)[@a-z]\w*$/i.test(word)),
      );
      const request = { ...seed, existing: [...names].filter(() => random.chance(0.9)) };
      const accesses = await accessesOf(form, request);
      usesKeys ||= accesses.length > 0;
      faults.push(...(await faultsOf(form, request, accesses)));
    }
    if (!usesKeys && takesKeys(form.spec) && group !== 'scripting')
      faults.push(`${form.name} used no key`);
  }
  expect(faults).toEqual([]);
});
