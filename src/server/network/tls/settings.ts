/**
 * Translates the tls-* directives into Node's options for the server and for outgoing connections.
 *
 *     files ──read and checked──> SecureContextOptions ──┬─> serverOptions   (tls-port)
 *     protocols, ciphers ────────────────────────────────┴─> clientContext   (master, cluster bus)
 *
 * Everything is loaded and validated before any of it is used, so a server with unusable new
 * certificates keeps its old ones. Errors are reported in Redis's order and wording.
 *
 * Two Node.js defaults must be overridden. Without `ca`, it trusts every public CA, which would
 * admit any holder of a publicly issued certificate. And if the cipher list names only TLS 1.2
 * ciphers, it disables TLS 1.3. So `ca` and the TLS 1.3 cipher suites are always passed.
 *
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/management/security/encryption/ and
 * tlsConfigure in Redis's tls.c.
 */
import { constants, randomBytes } from 'node:crypto';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import {
  type ConnectionOptions,
  connect,
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
  type TlsOptions,
} from 'node:tls';
import { IS_NODE } from '../../../platform/runtime.js';
import type { DirectiveValues } from '../../config/directives/index.js';
import { TlsConfigError } from '../../startup-errors.js';
import type { TlsSettings } from './acceptor.js';
import { openSslError, readAuthorities, readDhParameters, readPem } from './pem-files.js';

/** Each version's name in `tls-protocols`, and the option that switches it off. */
const PROTOCOLS: Readonly<Record<string, number>> = {
  tlsv1: constants.SSL_OP_NO_TLSv1,
  'tlsv1.1': constants.SSL_OP_NO_TLSv1_1,
  'tlsv1.2': constants.SSL_OP_NO_TLSv1_2,
  'tlsv1.3': constants.SSL_OP_NO_TLSv1_3,
};
const DEFAULT_PROTOCOLS = 'TLSv1.2 TLSv1.3';
/** OpenSSL's defaults. */
const DEFAULT_CIPHERS = 'DEFAULT';
const DEFAULT_SUITES = 'TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256';
/** OpenSSL ignores the exclusion of a TLS 1.3 suite, whereas Node.js fails on it. */
const EXCLUDED_SUITE = /^!TLS_(AES|CHACHA20)_/;
const TICKET_KEYS_BYTES = 48;

/** The configured paths of a certificate and its key. */
interface Identity {
  readonly certFile: string;
  readonly keyFile: string;
  readonly passphrase: string | null;
}

/**
 * The options of a `tls.Server`, except those that `acceptorSettings` adds. @throws TlsConfigError
 */
export function serverOptions(values: DirectiveValues): TlsOptions {
  const identity = serverIdentity(values);
  const needsAuthorities =
    values['tls-auth-clients'] !== 'no' || values['tls-cluster'] || values['tls-replication'];
  if (needsAuthorities && !hasAuthorities(values)) {
    throw new TlsConfigError(
      'Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, ' +
        'tls-replication or tls-auth-clients are enabled!',
    );
  }
  const options: TlsOptions = {
    ...contextOptions(values, identity),
    honorCipherOrder: values['tls-prefer-server-ciphers'],
  };
  options.secureOptions! |= constants.SSL_OP_NO_RENEGOTIATION;
  if (values['tls-session-caching']) {
    // Node.js treats 0 as its default timeout, whereas to OpenSSL it means already expired.
    options.sessionTimeout = Math.max(1, values['tls-session-cache-timeout']);
  } else {
    options.secureOptions! |= constants.SSL_OP_NO_TICKET;
  }
  options.dhparam = dhParameters(values, options);
  return options;
}

/**
 * Adds the client certificate policy (the acceptor verifies `optional` certificates) and new ticket
 * keys, which all threads share so that they accept each other's tickets. Reads no file.
 */
export function acceptorSettings(options: TlsOptions, values: DirectiveValues): TlsSettings {
  const mode = values['tls-auth-clients'];
  const count = values['tls-session-cache-size'];
  const timeoutMs = values['tls-session-cache-timeout'] * 1000;
  return {
    options: {
      ...options,
      requestCert: mode !== 'no',
      rejectUnauthorized: mode === 'yes',
      ticketKeys: IS_NODE ? randomBytes(TICKET_KEYS_BYTES) : undefined,
    },
    userField: values['tls-auth-clients-user'],
    sessions: values['tls-session-caching'] ? { count, timeoutMs } : undefined,
  };
}

/**
 * The `tls.connect` options for links to the master or to cluster nodes. The peer must present a
 * certificate from a trusted CA. As in Redis, its host name is not verified.
 * @param host the name or address to connect to
 */
export function clientOptions(secureContext: SecureContext, host: string): ConnectionOptions {
  return {
    secureContext,
    ...(isIP(host) === 0 ? { servername: host } : {}),
    rejectUnauthorized: true,
    checkServerIdentity: () => undefined,
  };
}

/** Starts a TLS connection to another server. */
export function connectTls(
  context: SecureContext,
  where: { host: string; port: number },
): TLSSocket {
  return connect({ ...where, ...clientOptions(context, where.host) });
}

/**
 * Loads the context that all outgoing connections share. With many CAs, this takes 100 ms or more.
 * @param server from `serverOptions`; used unless there is a separate client certificate
 * @throws TlsConfigError
 */
export function clientContext(values: DirectiveValues, server?: TlsOptions): SecureContext {
  if (values['tls-client-cert-file'] && values['tls-client-key-file'])
    return createSecureContext(contextOptions(values, clientIdentity(values)));
  return createSecureContext(server ?? contextOptions(values, serverIdentity(values)));
}

function hasAuthorities(values: DirectiveValues): boolean {
  return Boolean(values['tls-ca-cert-file'] || values['tls-ca-cert-dir']);
}

function serverIdentity(values: DirectiveValues): Identity {
  const certFile = values['tls-cert-file'];
  const keyFile = values['tls-key-file'];
  if (!certFile) throw new TlsConfigError('No tls-cert-file configured!');
  if (!keyFile) throw new TlsConfigError('No tls-key-file configured!');
  return { certFile, keyFile, passphrase: values['tls-key-file-pass'] };
}

function clientIdentity(values: DirectiveValues): Identity {
  return {
    certFile: values['tls-client-cert-file']!,
    keyFile: values['tls-client-key-file']!,
    passphrase: values['tls-client-key-file-pass'],
  };
}

/** The options common to both directions, validated one at a time to identify the faulty one. */
function contextOptions(values: DirectiveValues, identity: Identity): SecureContextOptions {
  const { certFile, keyFile, passphrase } = identity;
  const at = (path: string) => resolve(values.dir, path);
  const options: SecureContextOptions = { ca: [] };
  const take = (more: SecureContextOptions, failure: string) => {
    Object.assign(options, more);
    validate(options, failure);
  };

  options.minVersion = 'TLSv1';
  options.maxVersion = 'TLSv1.3';
  options.secureOptions = protocolOptions(values['tls-protocols']);
  const certFailure = `Failed to load certificate: ${certFile}`;
  take({ cert: readPem(at(certFile), certFailure) }, certFailure);
  const keyFailure = `Failed to load private key: ${keyFile}`;
  take({ key: readPem(at(keyFile), keyFailure), passphrase: passphrase ?? '' }, keyFailure);
  const caFile = values['tls-ca-cert-file'];
  const caDir = values['tls-ca-cert-dir'];
  const ca = readAuthorities(caFile ? at(caFile) : null, caDir ? at(caDir) : null);
  const ciphers = cipherList(values['tls-ciphers'], DEFAULT_CIPHERS, false);
  take({ ciphers }, `Failed to configure ciphers: ${values['tls-ciphers']}`);
  const suites = cipherList(values['tls-ciphersuites'], DEFAULT_SUITES, true);
  const suitesFailure = `Failed to configure ciphersuites: ${values['tls-ciphersuites']}`;
  take({ ciphers: `${ciphers}:${suites}` }, suitesFailure);
  const groups = values['tls-groups'];
  if (groups) take({ ecdhCurve: groups }, `Failed to configure groups: ${groups}`);
  return { ...options, ca };
}

/** Validates the options with OpenSSL. @param failure the prefix of the error message */
function validate(options: SecureContextOptions, failure: string): void {
  try {
    createSecureContext(options);
  } catch (error) {
    const isOfCiphers = failure.startsWith('Failed to configure');
    throw new TlsConfigError(isOfCiphers ? failure : `${failure}: ${openSslError(error)}`);
  }
}

/**
 * Node.js takes one list for all versions and recognizes TLS 1.3 suites by name, so a name given in
 * the wrong directive must be filtered out. Like OpenSSL, this fails only if no name is left.
 */
function cipherList(text: string | null, fallback: string, isOfSuites: boolean): string {
  const words = (text || fallback).split(/[:, ]/).filter((word) => word !== '');
  const own = words.filter((word) =>
    word.startsWith('TLS_') ? isOfSuites : !isOfSuites && !EXCLUDED_SUITE.test(word),
  );
  // The standard names of older ciphers also start with TLS_. Alone, they fail each handshake.
  const lacksSuite = own.length < words.length && own.every((word) => word.includes('_WITH_'));
  if (own.length > 0 && !lacksSuite) return own.join(':');
  const directive = isOfSuites ? 'ciphersuites' : 'ciphers';
  throw new TlsConfigError(`Failed to configure ${directive}: ${text}`);
}

/** Options that switch off each version that `tls-protocols` doesn't name. */
function protocolOptions(text: string | null): number {
  let options = constants.SSL_OP_NO_COMPRESSION;
  for (const option of Object.values(PROTOCOLS)) options |= option;
  for (const name of (text || DEFAULT_PROTOCOLS).split(' ')) {
    const option = PROTOCOLS[name.toLowerCase()];
    if (option === undefined) {
      throw new TlsConfigError(
        "Invalid tls-protocols specified. Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and " +
          "'TLSv1.3'.",
      );
    }
    options &= ~option;
  }
  return options;
}

function dhParameters(values: DirectiveValues, options: TlsOptions): string | undefined {
  const file = values['tls-dh-params-file'];
  if (!file) return IS_NODE ? 'auto' : undefined;
  const dhparam = readDhParameters(resolve(values.dir, file));
  try {
    createSecureContext({ ...options, ca: [], dhparam });
  } catch (error) {
    throw new TlsConfigError(`Failed to load DH params file: ${file}: ${openSslError(error)}`);
  }
  return dhparam;
}
