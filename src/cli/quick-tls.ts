/** `--tls`: the port speaks TLS. The certificate is kept in `dir`, so that clients need its authority once. */
import { join } from 'node:path';
import type { Log } from '../server/api/log.js';
import type { Config } from '../server/config/config.js';

const FOLDER = 'respd-tls';

/** @throws Error: the folder can't be written */
export async function applyQuickTls(config: Config, log: Log): Promise<void> {
  const { values } = config;
  // They are equal when a rewritten file has the tls-port that the same options made last time.
  if (values['tls-port'] === 0 || values['tls-port'] === values.port) {
    config.force('tls-port', values.port);
    config.force('port', 0);
  }
  const hasAuthority = values['tls-ca-cert-file'] || values['tls-ca-cert-dir'];
  if (!hasAuthority) {
    config.force('tls-auth-clients', 'no');
    log.notice('Clients need no certificate, since no tls-ca-cert-file is set.');
  }
  if (values['tls-cert-file']) return;
  const { localCertificate } = await import('../app/local-certificate.js');
  const paths = await localCertificate(join(values.dir, FOLDER));
  config.force('tls-cert-file', paths['tls-cert-file']);
  config.force('tls-key-file', paths['tls-key-file']);
  if (!hasAuthority) config.force('tls-ca-cert-file', paths['tls-ca-cert-file']);
}
