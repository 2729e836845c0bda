/** Detects certificate files that were replaced on disk, as tools such as certbot do on renewal. */
import { type BigIntStats, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { statInBackground } from '../../../formats/background-stat.js';
import { trySystem } from '../../../platform/try-system.js';
import type { DirectiveName, DirectiveValues } from '../../config/directives/index.js';
import { hashedFiles } from './pem-files.js';

const FILES = [
  'tls-cert-file',
  'tls-key-file',
  'tls-client-cert-file',
  'tls-client-key-file',
  'tls-ca-cert-file',
  'tls-ca-cert-dir',
  'tls-dh-params-file',
] as const satisfies readonly DirectiveName[];

export class CertificateFiles {
  private seen = '';
  /** The entries of the CA directory. Their targets can change while the directory does not. */
  private authorities: string[] = [];
  private isPolling = false;

  /** Records the current state of the files. */
  see(values: DirectiveValues): void {
    const configured = pathsOf(values).map(statOf);
    const directory = values['tls-ca-cert-dir'];
    this.authorities =
      (directory && trySystem(() => hashedFiles(resolve(values.dir, directory)))) || [];
    this.seen = stateOf([...configured, ...this.authorities.map(statOf)]);
  }

  /** Whether the files have changed since the last call. Records their new state. */
  haveChanged(values: DirectiveValues): boolean {
    const before = this.seen;
    this.see(values);
    return this.seen !== before;
  }

  /** Looks the files up in the thread pool, and calls `onDifference` if they seem to have changed. */
  async poll(values: DirectiveValues, onDifference: () => void): Promise<void> {
    if (this.isPolling) return;
    this.isPolling = true;
    const found: (BigIntStats | undefined)[] = [];
    for (const path of [...pathsOf(values), ...this.authorities])
      found.push(await new Promise((done) => statInBackground(path, done)));
    this.isPolling = false;
    if (stateOf(found) !== this.seen) onDifference();
  }
}

function pathsOf(values: DirectiveValues): string[] {
  return FILES.flatMap((name) => (values[name] ? resolve(values.dir, values[name]) : []));
}

/** An error is reported when the file is loaded. */
function statOf(path: string): BigIntStats | undefined {
  return trySystem(() => statSync(path, { bigint: true }));
}

/** The ctime shows that an unreadable file has got a new owner or mode. */
function stateOf(files: readonly (BigIntStats | undefined)[]): string {
  return files
    .map((file) => file && `${file.ino} ${file.size} ${file.mtimeNs} ${file.ctimeNs}`)
    .join();
}
