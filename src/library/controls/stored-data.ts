/**
 * Makes a shared server continue the data set of its folder, although the server before it may have
 * had other file names or another `appendonly`. The server always keeps its configured names: data
 * under another name is copied. docs/legacy.md lists the cases.
 *
 * An RDB file beside an AOF is either an earlier state of the same data, or a second data set, which must
 * not be overwritten. It is known to be an earlier state if the AOF's base is a copy of it. Since a rewrite
 * or a save destroys that evidence, an empty marker file beside the manifest records it.
 */
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FileDigest } from '../../persistence/aof/file-digest.js';
import { manifestName } from '../../persistence/aof/manifest.js';
import { ManifestStore } from '../../persistence/aof/manifest-store.js';
import { nodeDisk } from '../../persistence/disk.js';
import { orNone } from '../../platform/or-none.js';
import { DIRECTIVES } from '../../server/config/directives/index.js';
import { isNewer } from '../../server/persistence/loading/left-out.js';
import { type CreateServerOptions, isOn, writerOf } from '../own-options.js';
import { findAofs, findRdbFiles } from './data-files.js';
import { FileCopies } from './file-copies.js';
import { rdbId, readOrigin } from './rdb-origin.js';

const FILE_NAMES = ['dbfilename', 'appenddirname', 'appendfilename'] as const;
type FileName = (typeof FILE_NAMES)[number];
/** Each save by a server without test controls makes the RDB file look like a new fixture. */
const KEPT_FIXTURES_MAX = 3;

export function rdbPathOf({ dbfilename, dir }: CreateServerOptions): string {
  return join(dir!, String(dbfilename ?? DIRECTIVES.dbfilename.default));
}

export class StoredData {
  /** The given options, adapted to the folder's files. */
  readonly options: CreateServerOptions;
  readonly warnings: string[] = [];
  private readonly dir: string;
  /** The folder's data, if the configuration does not name it. */
  private otherAof: ManifestStore | undefined = undefined;
  private otherRdb: string | undefined = undefined;
  /** The options that open each data set which this server does not use. */
  private unloaded: string[] = [];

  /** @param given without `appendonly` and `save`, the data is kept in the format that the folder has */
  constructor(private readonly given: CreateServerOptions) {
    this.dir = given.dir!;
    this.options = { ...given };
    if (!(isOn(given.appendonly) && this.hasAof)) this.chooseData();
    this.warnOfOthers();
  }

  private chooseData(): void {
    const aofs = this.hasAof ? [this.aof] : findAofs(this.dir);
    const usable = aofs.filter((aof) => this.mayContinue(aof));
    if (usable.length === 1) this.useAof(usable[0]!);
    else this.useRdb(aofs);
  }

  get hasAof(): boolean {
    const { aof } = this;
    return [aof.path(manifestName(aof.filename)), join(this.dir, aof.filename)].some(existsSync);
  }

  get hasRdb(): boolean {
    return nodeDisk.isFile(this.rdbPath);
  }

  /** Puts the data under the configured names, runs `start`, and brings the marker up to date. */
  async open<T>(start: () => Promise<T>): Promise<T> {
    const { aof, otherAof, otherRdb } = this;
    const loaded = this.hasAof ? aof : otherAof;
    const isOneSet = !loaded || !this.hasRdb || this.includesRdb(loaded);
    if (this.hasRdb && !writerOf(this.given) && isOn(this.options.save)) this.keepFixture();
    const source = otherAof?.path(otherAof.filename) ?? otherRdb;
    const started = await (source ? this.startFromCopy(source, start) : start());
    const marker = this.markerOf(aof);
    if (!isOneSet) rmSync(marker, { force: true });
    else if (isOn(this.options.appendonly)) writeFileSync(marker, '');
    return started;
  }

  private async startFromCopy<T>(source: string, start: () => Promise<T>): Promise<T> {
    const { aof, otherAof, rdbPath } = this;
    const isAof = isOn(this.options.appendonly);
    const copies = new FileCopies();
    try {
      if (otherAof) copies.addAof(otherAof, aof);
      else copies.add(source, rdbPath);
      const started = await start();
      // The new AOF has its own copy, as its base.
      if (isAof && !otherAof) copies.remove();
      const target = isAof ? aof.path(aof.filename) : rdbPath;
      this.warnings.push(`Loaded a copy of ${source}. Changes are saved only in ${target}.`);
      return started;
    } catch (error) {
      copies.remove();
      (error as Error).message += ` (while starting from a copy of ${source})`;
      throw error;
    }
  }

  /** Nobody has asked this server to save, so an RDB file from elsewhere may be a fixture. */
  private keepFixture(): void {
    const { rdbPath } = this;
    if (readOrigin(rdbPath).keepsData) return;
    const kept = `${rdbPath}.${rdbId(rdbPath)}.orig`;
    const copies = readdirSync(this.dir).filter(
      (name) => name.replace(/\.\w+\.orig$/, '/') === `${this.name('dbfilename')}/`,
    );
    if (!existsSync(kept) && copies.length < KEPT_FIXTURES_MAX) new FileCopies().add(rdbPath, kept);
    const outcome = existsSync(kept)
      ? `so it is kept as ${kept}`
      : `and it is not copied, because there are ${copies.length} .orig files already`;
    this.warnings.push(`Saves will replace ${rdbPath}, ${outcome}. For a fixture, add --private.`);
  }

  private mayContinue(aof: ManifestStore): boolean {
    const { appendonly, save } = this.given;
    if (isOn(appendonly) && !(this.isDefault('appenddirname') && this.isDefault('appendfilename')))
      return false;
    if (!this.hasRdb) return true;
    // The AOF of a run with the default names may have begun as a copy of this file.
    const isOfDefaultRdb = existsSync(this.markerOf(aof, DIRECTIVES.dbfilename.default));
    if (isOfDefaultRdb && !existsSync(this.markerOf(aof))) return false;
    return isOn(save) && !isOn(appendonly) ? this.includesRdb(aof) : !this.isRdbNewer(aof);
  }

  private useAof(aof: ManifestStore): void {
    const { warnings } = this;
    this.options.appendonly = true;
    if (!this.hasAof) this.otherAof = aof;
    else warnings.push(`Continuing the AOF in ${aof.folder}, which has the folder's data.`);
    if (this.hasRdb && !this.includesRdb(aof))
      warnings.push(`${this.name('dbfilename')} is not newer; --appendonly no loads it instead.`);
  }

  private useRdb(aofs: readonly ManifestStore[]): void {
    const { dir, options } = this;
    if (!isOn(options.appendonly))
      options.save ??= DIRECTIVES.save.default.map((p) => `${p.seconds} ${p.changes}`).join(' ');
    const files = this.hasRdb ? [] : findRdbFiles(dir);
    if (aofs.length === 0 && files.length === 1 && this.isDefault('dbfilename'))
      this.otherRdb = join(dir, files[0]!);
    this.unloaded = [...aofs.map(optionsOfAof), ...files.map(optionsOfRdb)];
  }

  /** Under the default names, the data may have begun as a copy of the other data, and be stale now. */
  private warnOfOthers(): void {
    const { aof, dir, unloaded } = this;
    if (FILE_NAMES.every((name) => this.isDefault(name))) {
      const aofs = findAofs(dir).filter(
        (other) => other.path(other.filename) !== aof.path(aof.filename),
      );
      const files = findRdbFiles(dir).filter((name) => name !== this.name('dbfilename'));
      unloaded.push(...aofs.map(optionsOfAof), ...files.map(optionsOfRdb));
    }
    if (unloaded.length === 0) return;
    const what = this.otherAof || this.otherRdb ? 'of which only a copy is' : 'that is not';
    this.warnings.push(
      `${dir} has data ${what} loaded. To open it: ${[...new Set(unloaded)].join(', or ')}`,
    );
  }

  /** Whether the RDB file is known to be an earlier state of this AOF. */
  private includesRdb(aof: ManifestStore): boolean {
    if (this.isRdbNewer(aof)) return false;
    if (existsSync(this.markerOf(aof))) return true;
    const [base] = orNone(() => [aof.load().base]);
    return base !== undefined && haveSameBytes(aof.path(base.name), this.rdbPath);
  }

  /** False if the manifest is damaged, which the server reports when it loads it. */
  private isRdbNewer(aof: ManifestStore): boolean {
    const [aofMs] = orNone(() => [aof.changedMs(aof.load())]);
    return aofMs !== undefined && isNewer(nodeDisk.changedMs(this.rdbPath), aofMs);
  }

  private markerOf(aof: ManifestStore, dbfilename = this.name('dbfilename')): string {
    return aof.path(`.${aof.filename}-includes-${dbfilename}.marker`);
  }

  private get aof(): ManifestStore {
    const { dir } = this;
    return new ManifestStore(
      nodeDisk,
      dir,
      this.name('appenddirname'),
      this.name('appendfilename'),
    );
  }

  private get rdbPath(): string {
    return rdbPathOf(this.options);
  }

  private name(directive: FileName): string {
    return String(this.options[directive] ?? DIRECTIVES[directive].default);
  }

  /** A stock redis.conf spells out the default names, so only another name is a choice. */
  private isDefault(directive: FileName): boolean {
    return this.name(directive) === DIRECTIVES[directive].default;
  }
}

function optionsOfAof({ dirname, filename }: ManifestStore): string {
  return `--appendonly yes --appenddirname ${dirname} --appendfilename ${filename}`;
}

function optionsOfRdb(name: string): string {
  return `--appendonly no --dbfilename ${name}`;
}

function haveSameBytes(first: string, second: string): boolean {
  if (!nodeDisk.isFile(first) || nodeDisk.sizeOf(first) !== nodeDisk.sizeOf(second)) return false;
  const [a, b] = [first, second].map((path) => FileDigest.ofFile(nodeDisk, path)?.crc);
  return a !== undefined && a === b;
}
