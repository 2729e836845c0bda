/** What a server's `dir` holds before the server starts: the files that its options name, and other data. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { manifestName } from '../formats/aof/manifest.js';
import { nodeDisk } from '../formats/disk.js';
import { readSmallFile } from '../formats/small-file.js';
import { type FileTimes, isLater } from '../persistence/loading/left-out.js';
import { trySystem } from '../platform/try-system.js';
import { ConfigError } from '../server/config/config-error.js';
import { DIRECTIVES } from '../server/config/directives/index.js';
import { shellText } from '../text/shell-text.js';
import { type CreateServerOptions, isOn } from './own-options.js';

/** respd's own unfinished files, rescue directories, temporary saves, side copies and kept generations. */
const NOT_IN_USE = /^temp-|^rescue-.+-\d+$|^respd-[-\da-f]{36}|(\.rdb|^appendonlydir)\./;
const RDB_START = /^(REDIS\d{4}|VALKEY\d{3})/;
const START_BYTES = 9;

type FileName = 'dbfilename' | 'appenddirname' | 'appendfilename';

/** An RDB file or AOF, and the options that load it. */
interface DataSet {
  readonly name: string;
  readonly options: Partial<Record<FileName, string>> & { readonly appendonly?: true };
}

export class DataFolder {
  readonly path: string;

  constructor(private readonly options: CreateServerOptions) {
    this.path = resolve(String(options.dir ?? ''));
  }

  get rdbPath(): string {
    return join(this.path, this.name('dbfilename'));
  }

  get hasRdb(): boolean {
    return trySystem(() => statSync(this.rdbPath).isFile()) ?? false;
  }

  /** Also true for the single file of Redis before 7.0. */
  get hasAof(): boolean {
    const name = this.name('appendfilename');
    const paths = [join(this.name('appenddirname'), manifestName(name)), name];
    return paths.some((path) => existsSync(join(this.path, path)));
  }

  /**
   * Refuses a start that would be empty beside stored data, or would miss the later writes of an AOF.
   * @param isCommandLine how to write the options that load the data
   * @throws ConfigError
   */
  expectNoOtherData(isCommandLine: boolean): void {
    if (isOn(this.options.appendonly) && this.hasAof) return;
    const sets = [...this.laterAofs(), ...(this.hasRdb ? [] : this.rdbFiles())];
    if (sets.length === 0) return;
    const cures = sets.map(
      ({ name, options }) => `To load ${name}, add ${optionsText(options, isCommandLine)}`,
    );
    throw new ConfigError('CONFLICT', `${this.path} has data that these options do not load`, {
      hint: `${cures.join('. ')}. To start without it, move it out of the directory.`,
    });
  }

  private laterAofs(): DataSet[] {
    const rdbTimes = timesOf([this.rdbPath]);
    return namesIn(this.path).flatMap((folder) => {
      const path = join(this.path, folder);
      const names = namesIn(path);
      return names.flatMap((name) => {
        const filename = /^(.+)\.manifest$/.exec(name)?.[1];
        if (filename === undefined || !startOf(join(path, name)).startsWith('file ')) return [];
        const parts = names.filter((one) => one.startsWith(filename) && /\.(aof|rdb)$/.test(one));
        if (!isLater(timesOf(parts.map((part) => join(path, part))), rdbTimes)) return [];
        const other = this.differing({ appenddirname: folder, appendfilename: filename });
        return { name: join(folder, name), options: { appendonly: true, ...other } };
      });
    });
  }

  private rdbFiles(): DataSet[] {
    // An AOF of Redis before 7.0 starts like an RDB file.
    return namesIn(this.path)
      .filter((name) => !name.endsWith('.aof') && RDB_START.test(startOf(join(this.path, name))))
      .map((name) => ({ name, options: { dbfilename: name } }));
  }

  private differing(names: DataSet['options']): DataSet['options'] {
    const entries = Object.entries(names) as [FileName, string][];
    return Object.fromEntries(entries.filter(([key, name]) => name !== this.name(key)));
  }

  private name(directive: FileName): string {
    return String(this.options[directive] ?? DIRECTIVES[directive].default);
  }
}

function optionsText(options: DataSet['options'], isCommandLine: boolean): string {
  const entries = Object.entries(options);
  if (!isCommandLine)
    return entries.map(([name, value]) => `${name}: ${JSON.stringify(value)}`).join(', ');
  return shellText(
    entries.flatMap(([name, value]) => [`--${name}`, value === true ? 'yes' : value]),
  );
}

/** The latest times of those files that exist. */
function timesOf(paths: readonly string[]): FileTimes {
  const stats = paths.filter(existsSync).map((path) => statSync(path));
  return {
    changedMs: Math.max(0, ...stats.map(({ ctimeMs }) => ctimeMs)),
    modifiedMs: Math.max(0, ...stats.map(({ mtimeMs }) => mtimeMs)),
  };
}

/** Empty unless it is a directory that can be read. */
function namesIn(dir: string): string[] {
  return trySystem(() => readdirSync(dir))?.filter((name) => !NOT_IN_USE.test(name)) ?? [];
}

/** Empty unless it is a regular file that can be read. */
function startOf(path: string): string {
  const read = () => readSmallFile(nodeDisk, path, START_BYTES).toString('latin1');
  return trySystem(() => (statSync(path).isFile() ? read() : '')) ?? '';
}
