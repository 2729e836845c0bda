/**
 * Makes a shared server continue the data set of its folder, although the server before it may have had other
 * file names or another `appendonly`. docs/run.md lists the cases.
 *
 * An RDB file beside an AOF is either an earlier state of the same data, or a second data set, which must
 * not be overwritten. It is known to be an earlier state if the AOF's base is a copy of it. Since a rewrite
 * or a save destroys that evidence, an empty marker file beside the manifest records it.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FileDigest } from '../../persistence/aof/file-digest.js';
import { manifestName } from '../../persistence/aof/manifest.js';
import { ManifestStore } from '../../persistence/aof/manifest-store.js';
import { nodeDisk } from '../../persistence/disk.js';
import { orNone } from '../../platform/or-none.js';
import { DIRECTIVES } from '../../server/config/directives/index.js';
import { isNewer } from '../../server/persistence/loading/left-out.js';
import { type CreateServerOptions, isOn } from '../own-options.js';
import { findAofs, findRdbFiles } from './data-files.js';

export class StoredData {
  /** The given options, adapted to the folder's files. */
  readonly options: CreateServerOptions;
  readonly warnings: string[] = [];
  private readonly dir: string;

  /** @param given without `appendonly` and `save`, the data is kept in the format that the folder has */
  constructor(private readonly given: CreateServerOptions) {
    this.dir = given.dir!;
    this.options = { ...given };
    if (isOn(given.appendonly) && this.hasAof) return;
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
    return existsSync(this.rdbPath);
  }

  /** Runs `start`, and brings the marker up to date. */
  async open<T>(start: () => Promise<T>): Promise<T> {
    const { aof } = this;
    const isOneSet = !this.hasAof || !this.hasRdb || this.includesRdb(aof);
    const started = await start();
    const marker = this.markerOf(aof);
    if (!isOneSet) rmSync(marker, { force: true });
    else if (isOn(this.options.appendonly)) writeFileSync(marker, '');
    return started;
  }

  private mayContinue(aof: ManifestStore): boolean {
    const { appendonly, save } = this.given;
    if (isOn(appendonly) && !(this.isDefault('appenddirname') && this.isDefault('appendfilename')))
      return false;
    if (!this.hasRdb) return true;
    return isOn(save) && !isOn(appendonly) ? this.includesRdb(aof) : !this.isRdbNewer(aof);
  }

  private useAof(aof: ManifestStore): void {
    const { dirname: appenddirname, filename: appendfilename } = aof;
    Object.assign(this.options, { appendonly: true, appenddirname, appendfilename });
    const isApart = this.hasRdb && !this.includesRdb(aof);
    const rest = isApart
      ? ` ${this.name('dbfilename')} is not newer; --appendonly no loads it instead.`
      : '';
    this.warnings.push(`Continuing the AOF in ${aof.folder}, which has the folder's data.${rest}`);
  }

  private useRdb(aofs: readonly ManifestStore[]): void {
    const { dir, options, warnings } = this;
    if (!isOn(options.appendonly))
      options.save ??= DIRECTIVES.save.default.map((p) => `${p.seconds} ${p.changes}`).join(' ');
    const files = this.hasRdb ? [] : findRdbFiles(dir);
    const others = [
      ...aofs.map(
        (aof) => `--appendonly yes --appenddirname ${aof.dirname} --appendfilename ${aof.filename}`,
      ),
      ...files.map((name) => `--appendonly no --dbfilename ${name}`),
    ];
    if (aofs.length === 0 && files.length === 1 && this.isDefault('dbfilename')) {
      options.dbfilename = files[0];
      warnings.push(`Loading ${this.rdbPath}, which has the folder's data.`);
    } else if (others.length > 0)
      warnings.push(`${dir} has data that is not loaded. To open it: ${others.join(', or ')}`);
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

  private markerOf(aof: ManifestStore): string {
    return aof.path(`.${aof.filename}-includes-${this.name('dbfilename')}.marker`);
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
    return join(this.dir, this.name('dbfilename'));
  }

  private name(directive: FileName): string {
    return String(this.options[directive] ?? DIRECTIVES[directive].default);
  }

  /** A stock redis.conf spells out the default names, so only another name is a choice. */
  private isDefault(directive: FileName): boolean {
    return this.name(directive) === DIRECTIVES[directive].default;
  }
}

type FileName = 'dbfilename' | 'appenddirname' | 'appendfilename';

function haveSameBytes(first: string, second: string): boolean {
  if (!nodeDisk.isFile(first) || nodeDisk.sizeOf(first) !== nodeDisk.sizeOf(second)) return false;
  const [a, b] = [first, second].map((path) => FileDigest.ofFile(nodeDisk, path)?.crc);
  return a !== undefined && a === b;
}
