/**
 * Loads SOURCE into a server of this process that does not listen. The server's own loaders check the
 * data, and replay an AOF. The files are only read, so they may belong to a running server.
 */
import { createReadStream, readdirSync, statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { createGunzip } from 'node:zlib';
import type { Server } from '../../app/server.js';
import { AofError } from '../../formats/aof/aof-error.js';
import { ManifestStore } from '../../formats/aof/manifest-store.js';
import { SUMS_SUFFIX } from '../../formats/aof/sums-file.js';
import { nodeDisk } from '../../formats/disk.js';
import { openFile } from '../../formats/open-file.js';
import type { AofOnDisk } from '../../persistence/loading/aof-source.js';
import { RdbIntake } from '../../persistence/loading/rdb-source.js';
import { trySystem } from '../../platform/try-system.js';
import { UsageError } from '../usage-error.js';
import { AofHistory, timeText } from './aof-history.js';
import type { Report } from './report.js';
import type { AofEnd, RestoreOptions } from './restore-options.js';

const GZIP_MAGIC = Buffer.of(0x1f, 0x8b);
const CHUNK_BYTES = 1024 * 1024;
/** The first group is `appendfilename`. */
const MANIFEST = /^(?!temp-)(.+)\.manifest$/;

/** @returns the moment of the data, for the user @throws UsageError, and the file system's errors */
export async function loadSource(
  server: Server,
  { end, source }: RestoreOptions,
  report: Report,
): Promise<string> {
  report.bar.restart('Reading');
  const stats = statSync(source);
  if (stats.isDirectory()) return loadAof(server, findAof(source), end, report);
  if (!stats.isFile() || MANIFEST.test(basename(source)))
    throw new UsageError(`${source} is not an RDB file. For an AOF, name its directory.`);
  if (end !== undefined)
    throw new UsageError('--until and --before-flush need an AOF directory as SOURCE.');
  return loadRdb(server, source, report);
}

async function loadRdb(server: Server, path: string, { bar }: Report): Promise<string> {
  const size = nodeDisk.sizeOf(path);
  const isZipped = isGzip(path);
  const options = { totalBytes: isZipped ? undefined : size, keepsExpired: true, replaces: false };
  const intake = new RdbIntake(server.persistence.rdbLoading, options);
  const { reader } = intake;
  const unusable = (why: string) => new UsageError(`${path} is no usable RDB file: ${why}.`);
  const file = createReadStream(path, { highWaterMark: CHUNK_BYTES });
  let progress = 'more';
  let bytes = 0;
  try {
    // It is read to its end, where gzip has its own checksum.
    for await (const chunk of isZipped ? file.compose(createGunzip()) : file) {
      if (progress === 'more') progress = reader.read(chunk);
      if (progress === 'fault') break;
      bytes += chunk.length;
      bar.show(file.bytesRead / size);
    }
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw code?.startsWith('Z_') ? unusable(`gzip: ${message}`) : error;
  }
  if (progress === 'more') reader.end();
  if (reader.fault !== undefined) throw unusable(intake.describe(reader.fault));
  // They may be the commands of an AOF from before Redis 7, which must not be dropped unnoticed.
  if (bytes > reader.offset) throw unusable(`${bytes - reader.offset} bytes follow its end`);
  intake.done();
  const { createdMs } = intake.dialects;
  return createdMs ? `at ${timeText(createdMs / 1000)}` : 'when it was saved';
}

function isGzip(path: string): boolean {
  using file = openFile(nodeDisk, path, 'read');
  const start = Buffer.alloc(GZIP_MAGIC.length);
  nodeDisk.read(file.fd, start, 0, start.length, 0);
  return start.equals(GZIP_MAGIC);
}

function findAof(folder: string): AofOnDisk {
  const names = readdirSync(folder).flatMap((name) => MANIFEST.exec(name)?.[1] ?? []);
  if (names.length !== 1)
    throw new UsageError(
      `${folder} has ${names.length} AOF manifests. Name an RDB file, or a directory with one manifest, such as appendonlydir.`,
    );
  const path = resolve(folder);
  const store = new ManifestStore(nodeDisk, dirname(path), basename(path), names[0]!);
  try {
    store.verify();
    const manifest = store.load();
    return { files: nodeDisk, store, manifest, changedMs: store.changedMs(manifest) };
  } catch (error) {
    if (!(error instanceof AofError)) throw error;
    throw new UsageError(`The manifest in ${folder} is unusable: ${error.message}`);
  }
}

async function loadAof(
  { persistence }: Server,
  aof: AofOnDisk,
  wantedEnd: AofEnd | undefined,
  report: Report,
): Promise<string> {
  const { manifest, store } = aof;
  const closed = manifest.parts.slice(0, -1).map(({ name }) => store.path(name));
  const sizes = closed.map((path) => nodeDisk.sizeOf(path));
  const history = new AofHistory(aof, wantedEnd);
  for (const line of history.describe()) report.say(line);
  const end = history.findEnd();
  const source = persistence.loading.aofSource({ ...aof, foreign: { endsAt: end?.place } });
  persistence.dataLoading.onProgress = (fraction) => report.bar.show(fraction);
  const outcome = await persistence.dataLoading.run(source);
  // A rewrite lists its incr file before the previous one is complete. Later it deletes the old files.
  const hasGrown = (path: string, i: number) =>
    (trySystem(() => nodeDisk.sizeOf(path)) ?? 0) > sizes[i]!;
  if (closed.some(hasGrown))
    throw new UsageError('A rewrite of the AOF began while it was read. Repeat the command.');
  if (outcome?.kind === 'failed') throw new UsageError(`The AOF in ${store.folder} is unusable.`);
  for (const [name, { isSuspect }] of source.digests)
    if (isSuspect) throw new UsageError(`${name} does not match ${name}${SUMS_SUFFIX}.`);
  return end?.text ?? 'at its end';
}
