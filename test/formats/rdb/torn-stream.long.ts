/** RDB files with a torn consumer group, made by running XREADGROUP between the encoder's steps. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { RdbCheck } from '../../../src/cli/tools/check-rdb/check.js';
import { coreCommands } from '../../../src/commands/index.js';
import { checkAof, checkRdb } from '../../support/check-tools.js';
import { HandlerRig } from '../../support/handler-rig.js';
import { Opened } from '../../support/opened.js';
import { readRdb, writeRdb } from '../../support/rdb-file.js';
import { ask } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();
const ENTRIES = 120;
const INTACT = ['XRANGE s - +', 'XPENDING s a - + 99', 'XPENDING s z - + 99', 'GET behind'];
const pendingIds = (rig: HandlerRig) => rig.run('XPENDING s g - + 999').match(/\d+-\d+/g) ?? [];

/** The seed also chooses the size of the IDs, and whether there are claims, released entries or a rewind. */
function tornFile(seed: number) {
  const below = seeded(seed * 7919);
  const rig = new HandlerRig(coreCommands);
  const ms = [0n, 1_700_000_000_000n, 2n ** 60n][seed % 3]!;
  const read = (options: string) =>
    rig.run(`XREADGROUP GROUP g c${below(4)} COUNT ${1 + below(5)} ${options}STREAMS s >`);
  for (let i = 1; i <= ENTRIES; i++) rig.run(`XADD s ${ms + BigInt(i)}-0 f v`);
  for (const group of ['a', 'g', 'z']) rig.run(`XGROUP CREATE s ${group} 0`);
  for (const group of ['a', 'z']) rig.run(`XREADGROUP GROUP ${group} c COUNT 9 STREAMS s >`);
  for (let i = 0; i < 15; i++) read('');
  if (seed % 4 === 0)
    for (const id of pendingIds(rig).slice(3, 12)) rig.run(`XNACK s g FAIL IDS 1 ${id}`);
  if (seed % 5 === 0) {
    for (const id of pendingIds(rig).slice(14, 20)) rig.run(`XACK s g ${id}`);
    rig.run(`XGROUP SETID s g ${ms + 13n}`);
  }
  if (seed % 7 !== 0) rig.run('SET behind 1');
  const before = { intact: INTACT.map((line) => rig.run(line)), pending: pendingIds(rig) };
  const betweenSteps = () => {
    if (below(1 + (seed % 11)) === 0) read(seed % 2 === 0 && below(2) === 0 ? 'CLAIM 0 ' : '');
  };
  return { ...before, bytes: writeRdb(rig.keyspace, { stepBytes: 60, betweenSteps }) };
}

test("a torn consumer group is reported with its stream's name, and a repair keeps everything else", () => {
  const reasons = new Set<string>();
  for (let seed = 1; seed <= 150; seed++) {
    const { bytes, intact, pending } = tornFile(seed);
    const check = new RdbCheck({
      totalBytes: bytes.length,
      now: 0,
      random: () => 0.5,
      onInfo() {},
    });
    check.read(bytes);
    const { fault } = check;
    const rig = new HandlerRig(coreCommands);
    const repaired: string[] = [];
    const reader = readRdb(rig.keyspace, bytes, {
      chunkBytes: 7 + seed,
      onRepair: (key, group) => repaired.push(`${Buffer.from(key)} ${Buffer.from(group)}`),
    });
    expect(reader.fault, `seed ${seed}`).toBeUndefined();
    expect(INTACT.map((line) => rig.run(line))).toEqual(intact);
    expect(pendingIds(rig)).toEqual(expect.arrayContaining(pending));
    expect(repaired).toEqual(fault === undefined ? [] : ['s g']);
    expect(
      readRdb(new HandlerRig(coreCommands).keyspace, writeRdb(rig.keyspace)).fault,
    ).toBeUndefined();
    if (fault === undefined) continue;
    expect([String(fault.key), fault.isTornStream]).toEqual(['s', true]);
    reasons.add(fault.reason);
  }
  expect(reasons.size).toBeGreaterThanOrEqual(3);
});

test.each([false, true])(
  'the check tools and the server suggest --rdb-repair-streams, which loads the file (appendonly: %s)',
  async (appendonly) => {
    const dir = opened.folder();
    const { bytes } = tornFile(55);
    const manifest = join(dir, 'appendonlydir', 'appendonly.aof.manifest');
    if (appendonly) {
      mkdirSync(join(dir, 'appendonlydir'));
      writeFileSync(manifest, 'file appendonly.aof.1.base.rdb seq 1 type b\n');
      writeFileSync(join(dir, 'appendonlydir', 'appendonly.aof.1.base.rdb'), bytes);
    } else writeFileSync(join(dir, 'dump.rdb'), bytes);
    const { code, out } = appendonly ? checkAof([manifest]) : checkRdb([join(dir, 'dump.rdb')]);
    expect(code).toBe(1);
    expect(out).toMatch(/PEL entry without consumer.*Reading key 's'.*--rdb-repair-streams yes/s);

    const warnings: string[] = [];
    const options = {
      dir,
      appendonly,
      log: { warning: (line: string) => void warnings.push(line) },
    };
    await expect(opened.server(options)).rejects.toThrow();
    expect(warnings.join('\n')).toMatch(/key "s".*--rdb-repair-streams yes/);
    const server = await opened.server({ ...options, 'rdb-repair-streams': true });
    expect(await ask(await opened.client(server), 'XLEN s')).toBe(`:${ENTRIES}`);
    expect(warnings.join('\n')).toContain('Repaired the pending list of group "g" of stream "s"');
  },
);
