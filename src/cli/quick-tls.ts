/**
 * `--tls`: serves TLS on the port, with a generated certificate. It is kept in `dir`, so that
 * clients need to be given its CA only once.
 */
import { join } from 'node:path';
import type { Log } from '../server/api/log.js';
import type { Config } from '../server/config/config.js';
import type { FreePorts } from '../server/network/network.js';

const FOLDER = 'respd-tls';

/** @throws Error if the directory cannot be written */
export async function applyQuickTls(config: Config, log: Log, freePorts: FreePorts): Promise<void> {
  const { values } = config;
  // The two are equal when CONFIG REWRITE has saved the tls-port that these options set last time.
  if (!freePorts.has('tls-port') && [0, values.port].includes(values['tls-port'])) {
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
  const paths = localCertificate(join(values.dir, FOLDER));
  config.force('tls-cert-file', paths['tls-cert-file']);
  config.force('tls-key-file', paths['tls-key-file']);
  if (!hasAuthority) config.force('tls-ca-cert-file', paths['tls-ca-cert-file']);
}
