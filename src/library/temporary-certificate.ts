/**
 * The certificate of `tls: true`. All servers of the process share it, so that clients need only one CA.
 *
 * Its files, and the `exit` listener that deletes them, exist only while a server uses them. A later
 * server gets the same files under the same names.
 */
import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type CertificatePaths,
  certificatePaths,
  localCertificate,
} from '../app/local-certificate.js';

export class TemporaryCertificate {
  private readonly folder = join(tmpdir(), `respd-tls-${randomUUID()}`);
  readonly paths: CertificatePaths = certificatePaths(this.folder);
  /** The content of each file, by path. */
  private files: Map<string, Buffer> | undefined = undefined;
  private readonly users = new Set<object>();
  private readonly remove = () => rmSync(this.folder, { recursive: true, force: true });

  /** Makes the files exist until `user` releases them. */
  retain(user: object): void {
    if (this.users.size === 0) {
      this.write();
      process.once('exit', this.remove);
    }
    this.users.add(user);
  }

  release(user: object): void {
    if (!this.users.delete(user) || this.users.size > 0) return;
    process.off('exit', this.remove);
    this.remove();
  }

  private write(): void {
    // This fails if the folder exists, so another user of the machine cannot prepare it.
    mkdirSync(this.folder, { mode: 0o700 });
    try {
      if (this.files === undefined) {
        const paths = Object.values(localCertificate(this.folder));
        this.files = new Map(paths.map((path) => [path, readFileSync(path)]));
      } else {
        for (const [path, content] of this.files) writeFileSync(path, content, { mode: 0o600 });
      }
    } catch (error) {
      this.remove();
      throw error;
    }
  }
}
