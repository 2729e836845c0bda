/** Detects certificate files that were replaced on disk, as tools such as certbot do on renewal. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { systemErrorText } from '../../../text/system-error.js';
import type { DirectiveName, DirectiveValues } from '../../config/directives/index.js';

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

  /** Records the current state of the files. */
  see(values: DirectiveValues): void {
    this.seen = stateOf(values);
  }

  /** Whether the files have changed since the last call. Records their new state. */
  haveChanged(values: DirectiveValues): boolean {
    const before = this.seen;
    this.see(values);
    return this.seen !== before;
  }
}

function stateOf(values: DirectiveValues): string {
  return FILES.map((name) =>
    values[name] ? fileState(resolve(values.dir, values[name])) : '',
  ).join();
}

function fileState(path: string): string {
  try {
    const { ino, mtimeMs, size } = statSync(path);
    return `${ino} ${size} ${mtimeMs}`;
  } catch (error) {
    // The error is reported when the file is loaded.
    return systemErrorText(error);
  }
}
