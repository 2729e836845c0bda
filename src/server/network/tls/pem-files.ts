/**
 * Reads certificates and keys from PEM files, and reports problems with OpenSSL's error messages.
 *
 * The server must say why it cannot use a file. Node.js passes on OpenSSL's errors for keys and
 * certificates, but silently ignores a CA file without certificates and malformed Diffie-Hellman
 * parameters, so those are validated here.
 */
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorText } from '../../../text/system-error.js';
import { TlsConfigError } from '../../startup-errors.js';

const NO_START_LINE = 'error:0480006C:PEM routines::no start line';
const NO_CERTIFICATE = 'error:05800088:x509 certificate routines::no certificate or crl found';
const CERTIFICATE = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[\s\S]+?-----END [^-]+-----/g;
const DH_PARAMETERS = /-----BEGIN (?:X9\.42 )?DH PARAMETERS-----([\s\S]+?)-----END/;
/** The file names that `openssl rehash` creates, which OpenSSL looks for in a CA directory. */
const HASHED_NAME = /^[0-9a-f]{8}\.\d+$/;
/** The first byte of DER-encoded parameters. */
const DER_SEQUENCE = 0x30;

/**
 * Reads a certificate or key file.
 * @param failure the prefix of the error message
 * @throws TlsConfigError
 */
export function readPem(path: string, failure: string): string {
  const text = readText(path, failure);
  // Node.js would treat an empty string as no certificate.
  if (text.trim() === '') throw new TlsConfigError(`${failure}: ${NO_START_LINE}`);
  return text;
}

/** @param place a suffix for the error message, if `failure` does not name the file */
function readText(path: string, failure: string, place = ''): string {
  try {
    return readFileSync(path, 'latin1');
  } catch (error) {
    throw new TlsConfigError(`${failure}: ${openSslError(error)}${place}`);
  }
}

/**
 * Reads the CA certificates from a file, a directory, or both.
 * @throws TlsConfigError
 */
export function readAuthorities(file: string | null, directory: string | null): string[] {
  const failure = 'Failed to configure CA certificate(s) file/directory';
  const found: string[] = [];
  const paths = file === null ? [] : [file];
  if (directory !== null) paths.push(...authorityFiles(directory, failure));
  for (const path of paths)
    found.push(...certificatesOf(readText(path, failure, ` (${path})`), failure));
  return found;
}

/** The entries of a CA directory that OpenSSL would look for. @throws a system error */
export function hashedFiles(directory: string): string[] {
  const names = readdirSync(directory).filter((name) => HASHED_NAME.test(name));
  return names.sort().map((name) => join(directory, name));
}

/** Like OpenSSL, skips dangling links, which a removed CA often leaves behind. */
function authorityFiles(directory: string, failure: string): string[] {
  try {
    return hashedFiles(directory).filter((path) => statSync(path, { throwIfNoEntry: false }));
  } catch (error) {
    throw new TlsConfigError(`${failure}: ${openSslError(error)} (${directory})`);
  }
}

function certificatesOf(text: string, failure: string): string[] {
  const blocks = text.match(CERTIFICATE);
  if (blocks === null) throw new TlsConfigError(`${failure}: ${NO_CERTIFICATE}`);
  for (const block of blocks) {
    try {
      new X509Certificate(block);
    } catch (error) {
      throw new TlsConfigError(`${failure}: ${openSslError(error)}`);
    }
  }
  return blocks;
}

/** Parameters for a Diffie-Hellman exchange. @throws TlsConfigError */
export function readDhParameters(path: string): string {
  let text: string;
  try {
    text = readFileSync(path, 'latin1');
  } catch (error) {
    throw new TlsConfigError(`Failed to load ${path}: ${systemErrorText(error)}`);
  }
  const base64 = DH_PARAMETERS.exec(text)?.[1];
  if (base64 === undefined || Buffer.from(base64, 'base64')[0] !== DER_SEQUENCE) {
    throw new TlsConfigError(`${path}: failed to read DH params.`);
  }
  return text;
}

/** Formats an error as OpenSSL would print it. */
export function openSslError(error: unknown): string {
  const { code, errno, message } = error as NodeJS.ErrnoException;
  if (typeof errno === 'number' && code !== undefined && !code.startsWith('ERR_')) {
    const number = Math.abs(errno).toString(16).toUpperCase().padStart(6, '0');
    return `error:80${number}:system library::${systemErrorText(error)}`;
  }
  return openSslWords(message);
}

/**
 * Extracts OpenSSL's message from Node's. For example, `80DB…:error:0A00010B:SSL
 * routines:ssl3_get_record:wrong version number:../ssl3_record.c:355:` becomes `error:0A00010B:SSL
 * routines::wrong version number`.
 */
export function openSslWords(message: string): string {
  const parts = /(error:[0-9A-F]{8}):([^:]*):([^:]*):([^:\n]*)/.exec(message);
  return parts === null ? message : `${parts[1]}:${parts[2]}::${parts[4]}`;
}
