/**
 * Makes an operator's history from a seed. Independent random steps would seldom add up to a
 * restore, so a history is a series of tasks with random details. Each begins and ends with a
 * running server.
 */
import { createHash } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { Arg } from '../support/resp-client.js';
import { seeded } from '../support/seeded.js';
import { AOF_FILES, type Part, SIDE_FILES, type Transfer } from './data-folder.js';
import { type Installation, redis, type Seen } from './installation.js';

export interface Step {
  readonly text: string;
  readonly run: (on: Installation) => Promise<Seen> | Promise<void> | void;
}

const TASKS = 3;
/** Long enough for three of the server's once-a-second checks. */
const PAUSE_MS = 3200;
const STOPS = ['SIGTERM', 'SIGINT', 'SIGKILL', 'SHUTDOWN', 'SHUTDOWN SAVE', 'SHUTDOWN NOSAVE'];

const noise = (seed: unknown, outputLength: number) =>
  createHash('shake128', { outputLength }).update(`${seed}`).digest();
const PAGE = noise('page', 10_000).toString('hex');
const BITMAP = Buffer.alloc(20_000);

/** A name, the largest count, and the command for a number that no other write has. */
const WRITES: [string, number, (n: number) => Arg[]][] = [
  ['INCR', 1500, () => ['INCR', 'counter']],
  ['SET of one 20 KB page', 8, (n) => ['SET', `page:${n}`, PAGE]],
  ['SET of a sparse bitmap', 8, (n) => ['SET', `bits:${n}`, Buffer.from(BITMAP).fill(1, 0, n % 9)]],
  ['SET of unique text', 80, (n) => ['SET', `key:${n}`, noise(n, 1 + (n % 200)).toString('hex')]],
  ['RPUSH of one job', 300, () => ['RPUSH', 'jobs', 'send the same mail']],
];

const LIVE_OPTIONS = Object.entries({
  appendonly: ['no', 'yes'],
  appendfsync: ['always', 'everysec', 'no'],
  save: ['3600 1', '3600 1', ''],
  dbfilename: ['other.rdb', 'dump.rdb'],
  'aof-use-rdb-preamble': ['no', 'yes'],
  'aof-timestamp-enabled': ['yes', 'no'],
  'aof-load-truncated': ['no', 'yes'],
  'keep-previous-files': ['yes', 'no'],
});
const OPTIONS = LIVE_OPTIONS.concat(
  Object.entries({
    appenddirname: ['otherdir', 'appendonlydir'],
    appendfilename: ['other.aof', 'appendonly.aof'],
    rdbchecksum: ['no', 'yes'],
    'aof-checksum': ['no', 'yes'],
  }),
);

export class History {
  readonly steps: Step[] = [];
  private readonly below: (limit: number) => number;
  private readonly usualWrite: (typeof WRITES)[number];
  private readonly backups: string[] = [];

  /** @param hasAccidents whether it ends with a cleaner, half a copy, a linked `dir` or a chown */
  constructor(seed: number, hasAccidents = true) {
    this.below = seeded(noise(seed, 4).readUInt32LE());
    this.usualWrite = this.pick(WRITES);
    while (this.chance(60)) this.changeOption(OPTIONS);
    this.start();
    this.write();
    const { detour, displace, reconfigure, repair, restore, rewind } = this;
    const tasks = [restore, restore, restore, displace, detour, reconfigure, repair, rewind];
    for (let i = 0; i < TASKS; i++) {
      this.work();
      this.pick(tasks).call(this);
    }
    this.write();
    if (this.chance(30)) this.restart();
    if (!hasAccidents) return;
    this.work();
    this.pick([this.clean, this.copyHalf, this.link, this.chown]).call(this);
  }

  private clean(): void {
    this.add('clean by age', (on) => on.files.cleanByAge());
    this.carryOn();
    this.restart();
  }

  /** A restore is started from when only some of its files have arrived, and again with all. */
  private copyHalf(): void {
    const from = this.backUp();
    this.write();
    if (this.chance(60)) this.rewrite();
    this.write();
    const to = `copy${this.steps.length}`;
    const parts: Part[] = [...AOF_FILES, ...SIDE_FILES];
    const some = parts.filter(() => this.chance(50));
    this.restart(() => {
      this.transfer('cp', parts, { to });
      this.transfer('cp', some, { from });
    });
    const source = this.pick([from, to]);
    this.restart(() => this.transfer('cp', source === to ? some : parts, { from: source }));
  }

  private link(): void {
    const name = `disk${this.steps.length}`;
    const move = () =>
      this.add('mv dir to another disk, and link it', (on) => on.files.moveAndLink(name));
    if (this.chance(50)) this.restart(move);
    else move();
    this.carryOn();
    this.write();
    this.restart();
  }

  private chown(): void {
    const chown = () => this.add('chown -R', (on) => on.files.chown());
    if (this.chance(50)) chown();
    this.carryOn();
    this.restart(chown);
  }

  private restore(): void {
    const from =
      this.backups.length > 0 && this.chance(30) ? this.pick(this.backups) : this.backUp();
    if (this.chance(70)) this.write();
    this.work();
    const isLive = this.chance(40);
    if (!isLive) this.stop();
    const parts = this.pick<Part[]>([['AOF folder'], ['AOF folder', 'RDB file'], ['RDB file']]);
    if (this.chance(parts.includes('AOF folder') ? 50 : 80)) {
      this.remove('AOF folder');
      if (isLive) this.carryOn();
    }
    for (const part of parts) this.transfer(this.pick(['cp', 'rsync']), [part], { from });
    if (isLive) {
      this.carryOn();
      this.stop(this.chance(40) ? 'SHUTDOWN NOSAVE' : undefined);
    }
    if (this.chance(25)) this.check();
    this.start();
  }

  private backUp(): string {
    const to = `backup${this.steps.length}`;
    if (this.chance(60)) this.save();
    const left: Part[] = ['RDB file', ...AOF_FILES, ...(this.chance(60) ? SIDE_FILES : [])];
    if (this.chance(25)) {
      this.restart(() => this.transfer('cp', left, { to }));
    } else {
      while (left.length > 0) {
        this.transfer('cp', left.splice(this.below(left.length), 1), { to });
        if (this.chance(50)) this.write();
        if (this.chance(2)) this.rewrite();
      }
    }
    this.backups.push(to);
    return to;
  }

  /** Takes files away, and may put them back. */
  private displace(): void {
    const isLive = this.chance(75);
    if (!isLive) this.stop();
    const files: Part[] = ['RDB file', 'incr', ...AOF_FILES, ...SIDE_FILES];
    const part = this.chance(50) ? 'AOF folder' : this.pick(files);
    const from = this.remove(part);
    if (isLive) this.carryOn();
    if (from !== undefined && this.chance(40)) this.transfer('mv', [part], { from });
    else if (isLive && this.chance(60)) this.rewrite();
    if (isLive) {
      this.write();
      this.stop();
    }
    this.start();
  }

  private detour(): void {
    this.restart(() => {
      this.add('start Redis 8.8', (on) => on.start(redis()));
      this.command('INCR counter');
      if (this.chance(30)) this.work();
      this.stop();
    });
    // Redis adds offsets to the manifest. The next time, it changes only their digits.
    if (this.chance(50)) this.detour();
  }

  private reconfigure(): void {
    this.restart(() => {
      do this.changeOption(OPTIONS);
      while (this.chance(50));
    });
  }

  private repair(): void {
    this.write();
    this.restart(() => {
      const bytes = this.pick([0, 2, 11]);
      this.add(`cut the last command to ${bytes} bytes`, (on) => on.files.cutLastCommand(bytes));
      if (this.chance(70)) this.check();
    });
  }

  /** Point-in-time recovery. */
  private rewind(): void {
    this.set('aof-timestamp-enabled', 'yes');
    this.write();
    this.add('note the time', (on) => on.noteTime());
    do this.write();
    while (this.chance(50));
    this.restart(() => this.check(['--truncate-to-timestamp', 'TIME']));
  }

  private work(): void {
    if (this.chance(10)) this.command('FLUSHALL');
    if (this.chance(15)) this.changeOption(LIVE_OPTIONS);
    if (this.chance(15)) this.rewrite();
    if (this.chance(50)) this.write();
    if (this.chance(30)) this.command('DECR counter');
    if (this.chance(10)) this.save();
    const name = `old${this.steps.length}`;
    if (this.chance(10)) this.add(`cp each file to *${name}*`, (on) => on.files.duplicate(name));
  }

  /** What happens between two file operations under a running server. */
  private carryOn(): void {
    if (this.chance(25)) this.write();
    if (this.chance(50)) this.add(`wait ${PAUSE_MS} ms`, () => setTimeout(PAUSE_MS));
    if (this.chance(25)) this.write();
  }

  /** @returns the name of the folder that has the files, unless they are deleted */
  private remove(part: Part): string | undefined {
    if (this.chance(40)) return void this.add(`rm ${part}`, (on) => on.files.delete(part));
    const to = `moved${this.steps.length}`;
    this.transfer('mv', [part], { to });
    if (part === 'AOF folder') this.backups.push(to);
    return to;
  }

  private transfer(how: Transfer, parts: Part[], place: { from: string } | { to: string }): void {
    this.add(`${how} ${parts.join(', ')} ${Object.entries(place)[0].join(' ')}`, (on) => {
      for (const part of parts) on.files.transfer(how, part, place);
    });
  }

  private check(args = this.chance(75) ? ['--fix'] : []): void {
    const isOwn = this.chance(50);
    this.add([isOwn ? 'own check-aof' : 'redis-check-aof', ...args].join(' '), (on) => {
      const actual = args.map((arg) => arg.replace('TIME', `${on.notedTime}`));
      return on.checkAof(actual, isOwn ? undefined : redis());
    });
  }

  private write(): void {
    const [name, most, command] = this.chance(75) ? this.usualWrite : this.pick(WRITES);
    const [first, length] = [this.steps.length * 100, 1 + this.below(most)];
    const commands = () => Array.from({ length }, (_, i) => command(first + i));
    this.add(`write ${length} x ${name}`, (on) => on.send(commands()));
  }

  private save(): void {
    this.command(this.pick(['SAVE', 'SAVE', 'BGSAVE']), 'rdb_last_bgsave_status');
  }

  private rewrite(): void {
    this.command('BGREWRITEAOF', 'aof_last_bgrewrite_status');
  }

  private command(line: string, status?: string): void {
    this.add(line, (on) => on.send([line.split(' ')], status));
  }

  private changeOption(options: typeof OPTIONS): void {
    const [name, values] = this.pick(options);
    this.set(name, this.pick(values));
  }

  private set(name: string, value: string): void {
    this.add(`configure ${name} "${value}"`, (on) => on.configure(name, value));
  }

  private restart(meanwhile?: () => void): void {
    this.stop();
    meanwhile?.();
    this.start();
  }

  private start(): void {
    this.add('start', (on) => on.start());
  }

  private stop(how = this.pick(STOPS)): void {
    this.add(`stop with ${how}`, (on) => on.stop(how));
  }

  private add(text: string, run: Step['run']): void {
    this.steps.push({ text, run });
  }

  private pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)];
  }

  private chance(percent: number): boolean {
    return this.below(100) < percent;
  }
}
