/**
 * `respd restore`. It loads SOURCE into this process, checks the server, saves its present data, and
 * sends the new data. Only the last step changes the server.
 */
import { mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { EmbeddedServer } from '../../library/embedded-server.js';
import { dateNow } from '../../platform/timers.js';
import { CommandError } from '../../server/network/link.js';
import { fileErrorText, systemErrorText } from '../../text/system-error.js';
import { reportOf } from '../client/connection.js';
import { applyEnvironment } from '../client/environment.js';
import type { Stdio } from '../client/stdio.js';
import { keys } from '../client/transfer/transfer.js';
import { UsageError } from '../usage-error.js';
import { timeText } from './aof-history.js';
import { loadSource } from './load-source.js';
import { expectNoObstacle, expectOtherFile } from './obstacles.js';
import { Report } from './report.js';
import { parseRestoreOptions, RESTORE_USAGE, type RestoreOptions } from './restore-options.js';
import { savePresentData } from './safety-copy.js';
import { Sender } from './send-data.js';
import { SourceData } from './source-data.js';
import { Target } from './target.js';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;
const PRESENT_FILE = 'before.rdb';
const SOURCE_FILE = 'source.rdb';
/** A source with more databases than the server has must load, so that the error can name the server. */
const MIN_DATABASES = 256;

/** @returns the exit status @throws UsageError */
export async function runRestore(args: readonly string[], stdio: Stdio): Promise<number> {
  const options = parseRestoreOptions(args, stdio.env);
  if (options.client.wantsHelp) {
    stdio.stdout.write(RESTORE_USAGE);
    return 0;
  }
  await applyEnvironment(options.client, stdio);
  return (await new Restore(options, new Report(stdio)).run()) ? 0 : 1;
}

class Restore {
  /** The new directory for the files that this restore writes. */
  private folder: string | undefined = undefined;
  /** A copy of an AOF's data. The restore's own writes can cause a rewrite, which ends that AOF's history. */
  private keptSource: string | undefined = undefined;
  private hasBegun = false;

  constructor(
    private readonly options: RestoreOptions,
    private readonly report: Report,
  ) {}

  /** @returns whether all data has arrived */
  async run(): Promise<boolean> {
    try {
      const data = await this.load();
      await this.check(data);
      await this.save();
      return await this.send(data);
    } catch (error) {
      this.report.bar.clear();
      if (!this.hasBegun && this.folder) rmSync(this.folder, { recursive: true });
      const outcome = this.hasBegun
        ? `The restore is incomplete. To complete it, ${this.wayToRepeat}`
        : 'The server is unchanged.';
      throw new UsageError(`${reasonOf(error)}\n${outcome}`);
    }
  }

  private get wayToRepeat(): string {
    if (this.keptSource === undefined) return 'repeat the command.';
    return `repeat the command with ${this.keptSource} as SOURCE, and without --until or --before-flush.`;
  }

  private connect(): Promise<Target> {
    return Target.open(this.options.client, this.report);
  }

  private async load(): Promise<SourceData> {
    const { options, report } = this;
    using target = await this.connect();
    await expectOtherFile(target, options.source);
    if (options.isConfirmed) {
      const time = timeText(dateNow() / 1000).replace(/[-:]/g, '');
      mkdirSync(options.saveDir, { recursive: true, mode: 0o700 });
      this.folder = mkdtempSync(resolve(options.saveDir, `respd-restore-${time}-`));
    }
    const databases = Math.max(Number((await target.directive('databases')) ?? 0), MIN_DATABASES);
    const server = new EmbeddedServer(
      { bind: '', files: false, dir: this.folder, dbfilename: SOURCE_FILE, databases },
      { onWarning: (message) => report.warn(message) },
    );
    await server.boot();
    try {
      const isAof = statSync(options.source).isDirectory();
      const moment = await loadSource(server.core, options, report);
      const nowMs = target.number('server_time_usec') / 1000;
      const data = new SourceData(server.core, nowMs, target.hasNarrowStreams);
      data.describe(moment, report);
      if (isAof && this.folder) {
        if (!server.core.persistence.rdbSaves.save())
          throw new UsageError('Choose another directory with --save-dir.');
        this.keptSource = join(this.folder, SOURCE_FILE);
      }
      return data;
    } finally {
      // A stopped server keeps its data, and does not build its search indexes.
      await server.core.stop();
    }
  }

  private async check(data: SourceData): Promise<void> {
    const { isConfirmed, merges } = this.options;
    if (merges) {
      using target = await this.connect();
      const count = await data.removeExisting(target);
      this.report.say(`Already in the server, and left alone: ${keys(count)}.`);
    }
    const survey = data.survey(this.report);
    using target = await this.connect();
    await expectNoObstacle(target, data, survey, merges);
    if (!isConfirmed)
      throw new UsageError(
        `${target.address} has ${keys(target.keyCount)}. Add --yes to replace all its data, or --merge to add only what it lacks.`,
      );
  }

  private async save(): Promise<void> {
    const path = join(this.folder!, PRESENT_FILE);
    using target = await this.connect();
    this.report.say(`Saving the present data of ${target.address}.`);
    const count = await savePresentData(target, path, this.report);
    this.report.say(`Saved ${keys(count)} to ${path}. Restore that file to undo this restore.`);
  }

  private async send(data: SourceData): Promise<boolean> {
    const { keptSource, options, report } = this;
    using target = await this.connect();
    report.say(`Restoring. If it is interrupted, ${this.wayToRepeat}`);
    const interrupt = (signal: string) => target.close(`Interrupted by ${signal}`);
    for (const name of SIGNALS) process.once(name, interrupt);
    this.hasBegun = true;
    try {
      const isComplete = await new Sender(target, data, options.merges, report).send();
      if (isComplete && keptSource) rmSync(keptSource);
      return isComplete;
    } finally {
      for (const name of SIGNALS) process.off(name, interrupt);
    }
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof UsageError) return error.message;
  if (error instanceof CommandError) return reportOf(error).replace(/^Error: /, '');
  const { syscall } = error as NodeJS.ErrnoException;
  if (syscall === undefined) throw error;
  return fileErrorText(error) ?? `Can't ${syscall} a file: ${systemErrorText(error)}`;
}
