/** Whether certificates have been replaced on disk: they run out, and programs such as certbot renew them. */
import { statSync } from 'node:fs';
import { systemErrorText } from '../../../text/system-error.js';
import type { DirectiveName, DirectiveValues } from '../../config/directives/index.js';

const FILES = [
  'tls-cert-file',
  'tls-key-file',
  'tls-ca-cert-file',
  'tls-ca-cert-dir',
  'tls-dh-params-file',
] as const satisfies readonly DirectiveName[];

export class CertificateFiles {
  private seen = '';

  /** Takes what is there now for known. */
  see(values: DirectiveValues): void {
    this.seen = stateOf(values);
  }

  /** @returns whether something else is there than at the last look, and takes it for known */
  haveChanged(values: DirectiveValues): boolean {
    const before = this.seen;
    this.see(values);
    return this.seen !== before;
  }
}

function stateOf(values: DirectiveValues): string {
  return FILES.map((name) => (values[name] ? fileState(values[name]) : '')).join();
}

function fileState(path: string): string {
  try {
    const { ino, mtimeMs, size } = statSync(path);
    return `${ino} ${size} ${mtimeMs}`;
  } catch (error) {
    // Whoever then reads the file reports the error.
    return systemErrorText(error);
  }
}
