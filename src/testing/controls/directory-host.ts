/**
 * The background process that serves a shared directory (remote/directory.ts). Several may start at once. The one
 * that gets the lock publishes its address, and the others wait until their parents have joined it.
 */

import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeDisk } from '../../formats/disk.js';
import { LockClaim, unusableLockText } from '../../formats/lock-claim.js';
import { LockFile } from '../../formats/lock-file.js';
import { FORM_DEFAULTS } from '../../library/form-defaults.js';
import { keepAwake } from '../../library/keep-awake.js';
import { stackOf } from '../../platform/stack-trace.js';
import { trySystem } from '../../platform/try-system.js';
import { silentLog } from '../../server/log/silent-log.js';
import { CONTROL_HOST } from '../remote/descriptor.js';
import {
  ADDRESS_FILE_VERSION,
  type AddressFile,
  addressPath,
  type DirectoryData,
} from '../remote/directory.js';
import { describeError } from '../remote/errors.js';
import { startControlled } from './controlled-server.js';

const RETRY_MS = 100;
/** A longer log is set aside at the next start. */
const LOG_MAX_BYTES = 1024 * 1024;
/** Without a kernel lock, two processes may write the lock file at once. After this time, the loser can tell. */
const RACE_MS = 20;

export function hostDirectory(): void {
  process.on('message', (data: DirectoryData) =>
    serve(data).catch((error) => process.send!(describeError(error), () => process.exit(1))),
  );
}

async function serve({ dir, fingerprint, plan }: DirectoryData): Promise<void> {
  const path = addressPath(dir);
  let lock = await tryLock(`${path}.lock`);
  while (lock === undefined) {
    await sleep(RETRY_MS);
    if (!process.connected) return;
    lock = await tryLock(`${path}.lock`);
  }
  process.on('exit', () => lock.release());
  const options = { ...plan.options, keepsProcess: true };
  rotate(join(dir, FORM_DEFAULTS.shared.logfile));
  let warnings: string[] | undefined = [];
  const onWarning = (message: string) => warnings?.push(message);
  const server = await startControlled({ ...plan, options }, { writesLog: true, onWarning });
  const { log } = server.controller.servers[0]!.core;
  process.on('uncaughtExceptionMonitor', (error) => log.warning(`Crashed: ${stackOf(error)}`));
  log.notice(`Ready to accept connections on port ${server.descriptor.port}`);
  // While the server is killed, nothing else keeps the process alive.
  void keepAwake(
    () =>
      new Promise<void>((done) => {
        server.onClosed = () => {
          unpublish(path);
          lock.release();
          done();
        };
      }),
  );
  const { descriptor } = server;
  const file: AddressFile = {
    version: ADDRESS_FILE_VERSION,
    dir,
    pid: process.pid,
    fingerprint,
    dirId: nodeDisk.fileId!(dir),
    descriptor,
    warnings,
  };
  warnings = undefined;
  rmSync(`${path}.tmp`, { force: true });
  writeFileSync(`${path}.tmp`, JSON.stringify(file), { mode: 0o600, flag: 'wx' });
  nodeDisk.rename(`${path}.tmp`, path);
  // A service manager signals all processes at once, so the users may still be shutting down.
  for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => server.closeWhenIdle());
  // The IPC channel holds the server until the parent has joined.
  const lease = { closed: !process.connected };
  server.closeAfter(lease);
  process.on('disconnect', () => server.release(lease));
}

/** If the folder has been deleted and created again, the address file is another server's. */
function unpublish(path: string): void {
  const file = trySystem(() => JSON.parse(readFileSync(path, 'utf8')), SyntaxError);
  if (file?.pid === process.pid) rmSync(path, { force: true });
}

function rotate(logfile: string): void {
  if (nodeDisk.isFile(logfile) && nodeDisk.sizeOf(logfile) > LOG_MAX_BYTES)
    nodeDisk.rename(logfile, `${logfile}.old`);
}

async function tryLock(path: string): Promise<LockFile | undefined> {
  const parts = {
    disk: nodeDisk,
    log: silentLog,
    randomHex: (bytes: number) => randomBytes(bytes).toString('hex'),
    address: () => ({ host: CONTROL_HOST, port: 0 }),
  };
  const file = await new LockClaim(parts, path, () => {}).acquire();
  if (!(file instanceof LockFile)) {
    if (file.kind === 'unusable') throw new Error(unusableLockText(path, file.why));
    return undefined;
  }
  await sleep(RACE_MS);
  if (file.isHeld) return file;
  file.release();
  return undefined;
}
