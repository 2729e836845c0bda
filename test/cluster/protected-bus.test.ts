/** `cluster-bus-port-protected-mode` */
import { expect, test } from 'vitest';
import { makeCertificates } from '../support/certificates.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const MODE = 'cluster-bus-port-protected-mode';
const start = opened.starter(() => ({ 'cluster-enabled': true, dir: opened.folder() }));

test('a node without tls-cluster cannot have it', async () => {
  await expect(start({ [MODE]: true })).rejects.toThrow('enabled but tls-cluster is disabled');
  const { ask } = await start();
  expect(await ask(`CONFIG SET ${MODE} yes`)).toContain(`can't enable ${MODE}`);
  expect(await ask(`CONFIG GET ${MODE}`)).toContain('"no"');
});

test('a server outside a cluster ignores it', async () => {
  const { ask } = await opened.start({ [MODE]: true }, [`CONFIG SET ${MODE} no`]);
  expect(await ask(`CONFIG SET ${MODE} yes`)).toBe('+OK');
});

test('it keeps tls-cluster on, unless both end together', async () => {
  const { path, remove } = await makeCertificates();
  opened.keep({ close: remove });
  const { ask } = await start({
    [MODE]: true,
    port: 'any',
    'tls-port': 'any',
    'tls-cluster': true,
    'tls-cert-file': path('server.crt'),
    'tls-key-file': path('server.key'),
    'tls-ca-cert-file': path('ca.crt'),
  });
  expect(await ask('CONFIG SET tls-cluster no')).toContain("can't disable tls-cluster");
  expect(await ask('CONFIG GET tls-cluster')).toContain('"yes"');
  expect(await ask(`CONFIG SET tls-cluster no ${MODE} no`)).toBe('+OK');
});
