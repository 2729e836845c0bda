/** Random commands on sets with member TTLs, against a model, a replica and an RDB file. */
import { expect, it } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { atOnce } from '../../../src/datastructs/work.js';
import { expireFieldsIn } from '../../../src/keyspace/hash/expire-fields.js';
import { emptyKeyspace } from '../../formats/rdb-support.js';
import { HandlerRig } from '../../support/handler-rig.js';
import { keyspaceFacts } from '../../support/keyspace-facts.js';
import { readRdb, writeRdb } from '../../support/rdb-file.js';
import { recount } from '../../support/recount.js';
import { seeded } from '../../support/seeded.js';

/** The live members with their expiry times; Infinity for none. */
type Members = Map<string, number>;

const KEYS = ['a', 'b', 'c'];

/** The strings and integers of a reply. */
const items = (reply: string) =>
  reply
    .split('\r\n')
    .filter((line) => /^[^*$]/.test(line))
    .map((line) => line.replace(':', ''));
const list = (names: string[]) => `MEMBERS ${names.length} ${names.join(' ')}`;

class Trial {
  readonly master: HandlerRig;
  readonly replica: HandlerRig;
  readonly model: Record<string, Members> = { a: new Map(), b: new Map(), c: new Map() };
  readonly random = seeded(Number(process.env.TEST_SEED ?? 1));

  constructor(
    readonly names: string[],
    entries: number,
  ) {
    this.master = new HandlerRig(coreCommands, { 'set-max-listpack-entries': entries });
    this.replica = new HandlerRig(coreCommands);
    this.replica.call.isReplayed = true;
    this.replica.now += 1e9;
  }

  pick = <T>(from: T[]): T => from[this.random(from.length)];

  run(request: string): string[] {
    const reply = this.master.run(request);
    for (const effect of [...this.master.expiredFields, ...this.master.propagated])
      this.replica.run(effect);
    return items(reply);
  }

  expectInts(request: string, expected: (number | boolean)[]): void {
    expect(this.run(request).join(), request).toBe(expected.map(Number).join());
  }

  advance(): void {
    const { keyspace } = this.master;
    const now = (this.master.now += this.random(4));
    for (const set of Object.values(this.model))
      for (const [name, at] of set) if (at < now) set.delete(name);
    keyspace.expiryHeld = this.random(2) === 0;
    if (this.random(30) > 0) return;
    this.master.expiredFields = [];
    expireFieldsIn(keyspace, keyspace.databases[0], now, () => 0, 1);
    for (const effect of this.master.expiredFields) this.replica.run(effect);
    for (const key of KEYS) this.expectInts(`SCARD ${key}`, [this.model[key].size]);
  }

  change(key: string, other: string): void {
    const { model, pick, random } = this;
    const set = model[key];
    const names = Array.from({ length: 1 + random(pick([2, this.names.length])) }, () =>
      pick(this.names),
    );
    const ttl = random(40);
    const at = this.master.now + ttl;
    const put = (name: string, time: number) =>
      time === at && ttl === 0 ? set.delete(name) : set.get(name) !== time && !!set.set(name, time);
    const add = (name: string) => !set.has(name) && put(name, Infinity);
    const forEach = (reply: (name: string, old: number) => number) =>
      names.map((name) => (set.has(name) ? reply(name, set.get(name)!) : -2));
    pick([
      () => this.expectInts(`SADD ${key} ${names.join(' ')}`, [names.filter(add).length]),
      () => {
        const [condition, option] = [
          pick(['', '', ' MNX', ' MXX']),
          pick(['', ' KEEPTTL', ` PX ${ttl}`]),
        ];
        const isMet =
          condition === '' || names.every((name) => set.has(name) === (condition === ' MXX'));
        const apply =
          option === ' KEEPTTL' ? add : (name: string) => put(name, option ? at : Infinity);
        this.expectInts(`SADDEX ${key}${condition}${option} ${list(names)}`, [
          isMet && names.filter(apply).length > 0,
        ]);
      },
      () => {
        const condition = pick(['NX', 'XX', 'GT', 'LT'] as const);
        this.expectInts(
          `SPEXPIRE ${key} ${ttl} ${condition} ${list(names)}`,
          forEach((name, old) => {
            if (
              !{ NX: old === Infinity, XX: old < Infinity, GT: at > old, LT: at < old }[condition]
            )
              return 0;
            put(name, at);
            return ttl === 0 ? 2 : 1;
          }),
        );
      },
      () =>
        this.expectInts(
          `SPERSIST ${key} ${list(names)}`,
          forEach((name) => (put(name, Infinity) ? 1 : -1)),
        ),
      () =>
        this.expectInts(
          `SMISMEMBER ${key} ${names.join(' ')}`,
          names.map((name) => set.has(name)),
        ),
      () => {
        const count = Math.min(set.size, ttl);
        expect(this.run(`SPOP ${key} ${ttl}`).map((name) => set.delete(name))).toEqual(
          Array(count).fill(true),
        );
      },
      () => {
        const time = set.get(names[0]);
        this.expectInts(`SMOVE ${key} ${other} ${names[0]}`, [set.delete(names[0])]);
        if (time !== undefined) model[other].set(names[0], time);
      },
      () => this.combine(key, other),
    ])();
  }

  combine(key: string, other: string): void {
    const [a, b] = [this.model[key], this.model[other]];
    const [command, names] = this.pick(
      Object.entries({
        SUNION: [...new Set([...a.keys(), ...b.keys()])],
        SINTER: [...a.keys()].filter((name) => b.has(name)),
        SDIFF: [...a.keys()].filter((name) => !b.has(name)),
      }),
    );
    const target = this.pick(KEYS);
    expect(this.run(`${command} ${key} ${other}`).sort()).toEqual(names.sort());
    this.expectInts(`${command}CARD 2 ${key} ${other}`, [names.length]);
    this.expectInts(`${command}STORE ${target} ${key} ${other}`, [names.length]);
    const timeOf = (name: string) => {
      const times = [a.get(name), b.get(name)].filter(Number.isFinite);
      return command === 'SUNION' && times.length > 0 ? Math.max(...times) : Math.min(...times);
    };
    this.model[target] = new Map(names.map((name) => [name, timeOf(name)]));
  }

  check(key: string): void {
    const set = this.model[key];
    const live = [...set.keys()].sort().join();
    const times = this.names.map((name) =>
      set.get(name) === Infinity ? -1 : (set.get(name) ?? -2),
    );
    this.expectInts(`SPEXPIRETIME ${key} ${list(this.names)}`, times);
    expect(this.run(`SMEMBERS ${key}`).sort().join()).toBe(live);
    expect(this.run(`SORT_RO ${key} ALPHA`).sort().join()).toBe(live);
    expect(this.run(`SSCAN ${key} 0 COUNT 9999`).slice(1).sort().join()).toBe(live);
    const count = this.random(set.size + 1);
    expect(
      new Set(this.run(`SRANDMEMBER ${key} ${count}`).filter((name) => set.has(name))).size,
    ).toBe(count);
  }
}

it.each([
  ['listpacks', 20, 'm', 128],
  ['intsets', 20, '', 128],
  ['wide listpacks', 40, 'm', 4],
  ['tables', 250, 'm', 4],
  ['large intsets', 250, '', 128],
])('%s agree with the model', (_, count, prefix, entries) => {
  const trial = new Trial(
    Array.from({ length: count }, (_, i) => prefix + i),
    entries,
  );
  for (let step = 1; step <= 600; step++) {
    trial.change(trial.pick(KEYS), trial.pick(KEYS));
    trial.advance();
    trial.check(trial.pick(KEYS));
    if (step % 20 > 0) continue;
    atOnce(trial.master.keyspace.freeDeleted());
    expect(recount(trial.master.keyspace).faults).toEqual([]);
    const facts = keyspaceFacts(trial.master.keyspace);
    const loaded = emptyKeyspace();
    readRdb(loaded, writeRdb(trial.master.keyspace), { chunkBytes: 50 });
    expect(keyspaceFacts(loaded)).toEqual(facts);
    expect(keyspaceFacts(trial.replica.keyspace)).toEqual(facts);
  }
});
