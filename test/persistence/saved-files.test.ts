/**
 * All files that a running server replaces: their permissions, and how they fare on file systems
 * with limited features. Those limits are simulated by making Node's fs functions fail; everything
 * else uses the real disk.
 */
import fs, {
  chmodSync,
  closeSync,
  type NoParamCallback,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { diskWith, nodeDisk } from '../../src/formats/disk.js';
import { appendingOn } from '../../src/formats/file-system.js';
import { nodeFiles } from '../../src/server/config/node-files.js';
import { configRewriter } from '../../src/server/config/rewrite.js';
import { InProcessLauncher } from '../support/in-process-worker.js';
import { failure } from '../support/memory-disk.js';
import { Opened } from '../support/opened.js';
import { WaitingRig } from '../support/waiting-rig.js';

/** The error code of an fsync on a directory; undefined lets it succeed. */
const sync = { code: undefined as string | undefined, refused: 0 };

function syncFailure(fd: number): Error | undefined {
  if (sync.code === undefined || !fs.fstatSync(fd).isDirectory()) return undefined;
  sync.refused++;
  return Object.assign(new Error(sync.code), { code: sync.code });
}

const { fsync, fsyncSync } = fs;
Object.assign(fs, {
  fsyncSync(fd: number) {
    const error = syncFailure(fd);
    if (error !== undefined) throw error;
    fsyncSync(fd);
  },
  fsync(fd: number, done: NoParamCallback) {
    const error = syncFailure(fd);
    if (error === undefined) fsync(fd, done);
    else setImmediate(done, error);
  },
});
syncBuiltinESMExports();

const opened = new Opened();
afterEach(() => {
  sync.code = undefined;
});

/** Starts a server with every kind of file in one directory. */
async function begin(): Promise<{ dir: string; rig: WaitingRig }> {
  const dir = opened.folder();
  const aclfile = join(dir, 'users.acl');
  writeFileSync(aclfile, 'user default on nopass ~* &* +@all\n');
  const workers = new InProcessLauncher();
  const rig = opened.keep(
    new WaitingRig({ dir, aclfile, save: [], appendonly: true }, { workers }),
  );
  const { server } = rig;
  server.config.rewriter = configRewriter(join(dir, 'redis.conf'), server.config, nodeFiles());
  server.acl.loadAtStart([]);
  expect(await server.load()).toBe(true);
  server.begin();
  return { dir, rig };
}

/** Makes the server replace every file, and waits until it has. */
async function replaceAll(rig: WaitingRig): Promise<void> {
  const client = rig.connect();
  const hasEnded = (field: string) => expect.poll(() => rig.info('persistence', field)).toBe('0');
  expect(await rig.ask(client, 'SET k v', 'SAVE')).toBe('+OK +OK');
  expect(await rig.ask(client, 'CONFIG REWRITE', 'ACL SAVE')).toBe('+OK +OK');
  expect(await rig.ask(client, 'BGSAVE')).toBe('+Background saving started');
  await hasEnded('rdb_bgsave_in_progress');
  expect(rig.info('persistence', 'rdb_last_bgsave_status')).toBe('ok');
  client.send('BGREWRITEAOF');
  await expect.poll(() => client.taken()).toMatch(/rewriting started/);
  await hasEnded('aof_rewrite_in_progress');
  expect(rig.info('persistence', 'aof_last_bgrewrite_status')).toBe('ok');
  expect(await rig.ask(client, 'SET k w')).toBe('+OK');
}

it('every file is saved, and the server shuts down, although each close reports an error', async () => {
  const { rig } = await begin();
  const close = fs.closeSync;
  fs.closeSync = (fd) => {
    close(fd);
    // Node.js's own functions, such as readFileSync, are left alone.
    if (!new Error().stack!.split('\n')[2]!.includes('node:')) throw failure('EIO');
  };
  syncBuiltinESMExports();
  try {
    await replaceAll(rig);
    expect(await rig.server.lifecycle.end({ now: true, force: false })).toBe(true);
  } finally {
    fs.closeSync = close;
    syncBuiltinESMExports();
  }
});

describe('on a file system that cannot fsync directories', () => {
  it.each(['EINVAL', 'EBADF', 'ENOTSUP', 'EPERM'])(
    'every file is still saved (%s)',
    async (code) => {
      sync.code = code;
      const { rig } = await begin();
      const before = sync.refused;
      await replaceAll(rig);
      // SAVE, BGSAVE, CONFIG REWRITE, ACL SAVE, and the manifest twice at each step of a rewrite.
      expect(sync.refused - before).toBe(10);
    },
  );

  it('any other error from a directory fsync fails SAVE', async () => {
    const { rig } = await begin();
    sync.code = 'EIO';
    expect(await rig.ask(rig.connect(), 'SAVE')).toBe('-ERR');
  });
});

describe.skipIf(process.platform === 'win32')('a file that is replaced', () => {
  /** Modes of all files in a directory, recursively. */
  const modes = (dir: string) => {
    const entries = readdirSync(dir, { withFileTypes: true, recursive: true });
    const files = entries.filter((entry) => entry.isFile());
    return files.map((file) => {
      const path = join(file.parentPath, file.name);
      return [path, statSync(path).mode & 0o777] as const;
    });
  };

  it('keeps its mode', async () => {
    const { dir, rig } = await begin();
    await replaceAll(rig);
    for (const [path] of modes(dir)) chmodSync(path, 0o600);
    await replaceAll(rig);
    // The config, ACL and RDB files, and the AOF's manifest, base, incr, lock and two checksum files.
    expect(modes(dir).map(([, mode]) => mode)).toEqual(Array(9).fill(0o600));
  });

  it('obeys the umask when it is new', async () => {
    const before = process.umask(0o027);
    try {
      const { dir, rig } = await begin();
      rmSync(join(dir, 'users.acl'));
      await replaceAll(rig);
      expect(modes(dir).map(([, mode]) => mode)).toEqual(Array(9).fill(0o640));
    } finally {
      process.umask(before);
    }
  });
});

it('removing a file in the background does not remove a new file of the same name', async () => {
  const path = join(opened.folder(), 'log');
  writeFileSync(path, 'old');
  await new Promise<void>((resolve, reject) => {
    nodeDisk.removeLater(path, (error) => (error === null ? resolve() : reject(error)));
    writeFileSync(path, 'new');
  });
  expect(readFileSync(path, 'utf8')).toBe('new');
});

describe('on Windows', () => {
  it('an AOF can be truncated and then appended to', () => {
    const files = diskWith(appendingOn('win32'));
    const path = join(opened.folder(), 'log');
    const write = (fd: number, text: string) => files.write(fd, Buffer.from(text), 0, text.length);
    let fd = files.open(path, 'fresh');
    write(fd, 'whole half');
    files.truncate(fd, 6);
    write(fd, 'and new');
    closeSync(fd);
    fd = files.open(path, 'append');
    write(fd, ', gone on with');
    closeSync(fd);
    expect(readFileSync(path, 'utf8')).toBe('whole and new, gone on with');
  });
});
