/** TLS directives: certificates, client authentication, protocols and ciphers. */
import { INT_MAX } from '../c-numbers.js';
import { integer, oneOf, optionalText, secretFile, yesNo } from '../types/scalar.js';

export const tlsDirectives = {
  'tls-port': integer({ min: 0, max: 65535 }, 0, {
    about: 'The port for TLS connections. 0 disables it.',
  }),
  'tls-cert-file': optionalText({
    about: 'The server certificate, in PEM format.',
    alwaysApplies: true,
  }),
  'tls-key-file': optionalText({
    about: 'The private key for tls-cert-file, in PEM format.',
    alwaysApplies: true,
  }),
  'tls-key-file-pass': optionalText({
    about: 'The passphrase of tls-key-file.',
    sensitive: true,
  }),
  'tls-key-file-pass-file': secretFile('tls-key-file-pass'),
  'tls-client-cert-file': optionalText({
    about: 'The certificate for outgoing connections, such as replication. "" uses tls-cert-file.',
    alwaysApplies: true,
  }),
  'tls-client-key-file': optionalText({
    about: 'The private key for tls-client-cert-file.',
    alwaysApplies: true,
  }),
  'tls-client-key-file-pass': optionalText({
    about: 'The passphrase of tls-client-key-file.',
    sensitive: true,
  }),
  'tls-client-key-file-pass-file': secretFile('tls-client-key-file-pass'),
  'tls-dh-params-file': optionalText({
    about: 'Diffie-Hellman parameters, for old clients that need DHE key exchange.',
    alwaysApplies: true,
  }),
  'tls-ca-cert-file': optionalText({
    about: 'The CA certificates that are used to verify clients and peers.',
    alwaysApplies: true,
  }),
  'tls-ca-cert-dir': optionalText({
    about: 'A directory of CA certificates, as an alternative to tls-ca-cert-file.',
    alwaysApplies: true,
  }),
  'tls-auth-clients': oneOf(['no', 'yes', 'optional'], 'yes', {
    about: 'Whether clients must present a certificate (mutual TLS): yes, no or optional.',
  }),
  'tls-auth-clients-user': oneOf(['cn', 'uri', 'off'], 'off', {
    about:
      'Logs a TLS client in as the ACL user that its certificate names: cn for the Common Name, ' +
      'uri for a URI among the Subject Alternative Names, or off.',
    since: '8.6',
  }),
  'tls-auto-reload-interval': integer({ min: 0, max: INT_MAX }, 10, {
    unit: 'seconds',
    about:
      'Seconds between checks for changed certificate files, which are then reloaded. 0 disables it.',
  }),
  'tls-replication': yesNo('no', {
    about: 'Uses TLS for the connection to the master.',
  }),
  'tls-cluster': yesNo('no', {
    about: 'Uses TLS for the cluster bus and for MIGRATE.',
  }),
  'tls-protocols': optionalText({
    about: 'The allowed TLS versions, such as "TLSv1.2 TLSv1.3". "" uses the defaults.',
  }),
  'tls-ciphers': optionalText({
    about: 'The allowed ciphers for TLS 1.2, as an OpenSSL cipher list.',
  }),
  'tls-ciphersuites': optionalText({
    about: 'The allowed cipher suites for TLS 1.3.',
  }),
  'tls-groups': optionalText({
    about: 'The allowed groups for the key exchange, such as "X25519:prime256v1".',
    since: '8.12',
  }),
  'tls-prefer-server-ciphers': yesNo('no', {
    about: "Chooses the cipher by the server's order of preference instead of the client's.",
  }),
  'tls-session-caching': yesNo('yes', {
    about: 'Enables TLS session resumption, which makes reconnecting cheaper.',
  }),
  'tls-session-cache-size': integer({ min: 0, max: INT_MAX }, 20480, {
    about: 'The maximum number of cached TLS sessions. 0 means no limit.',
  }),
  'tls-session-cache-timeout': integer({ min: 0, max: INT_MAX }, 300, {
    unit: 'seconds',
    about: 'Seconds for which a TLS session stays cached.',
  }),
};
