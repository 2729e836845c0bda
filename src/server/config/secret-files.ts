/**
 * Secrets from files: `requirepass-file PATH` sets `requirepass` to the contents of the file.
 *
 * The files are read once, with the configuration, so no client can choose what is read. Their
 * paths become absolute, so that a later `dir` does not select another file. While a secret has a
 * file, a rewritten configuration holds the path and never the secret.
 */
import { resolve } from 'node:path';
import type { Config } from './config.js';
import { ConfigError } from './config-error.js';
import { fileText } from './config-lines.js';
import { type ConfigFiles, FileFailure } from './host.js';

/** Each secret, with the directive that names its file. */
const SECRETS = [
  ['requirepass', 'requirepass-file'],
  ['masterauth', 'masterauth-file'],
  ['http-token', 'http-token-file'],
  ['tls-key-file-pass', 'tls-key-file-pass-file'],
  ['tls-client-key-file-pass', 'tls-client-key-file-pass-file'],
] as const;
/** A `sentinel` line without its value. */
const SENTINEL_FILE = /^(?:sentinel-pass-file$|auth-pass-file )/;

export function namesSecretFile(name: string): boolean {
  return SECRETS.some(([, directive]) => directive === name);
}

export function isFromFile({ values }: Config, name: string): boolean {
  return SECRETS.some(([secret, directive]) => secret === name && values[directive] !== '');
}

/** @throws ConfigError */
export function loadSecrets(config: Config, files: ConfigFiles): void {
  const { values } = config;
  // A password in an ACL file overrides `requirepass`, so ACL SAVE would prevent a rotation.
  if (values['requirepass-file'] && values.aclfile) throw conflict('requirepass-file', 'aclfile');
  for (const [secret, directive] of SECRETS) {
    if (values[directive] === '') continue;
    if (values[secret] !== '') throw conflict(directive, secret);
    config.force(directive, resolve(values.dir, values[directive]));
    config.force(secret, readSecret(files, directive, values[directive]));
  }
}

/**
 * Returns the `sentinel` lines to append: for each file, its absolute path and its secret.
 * @throws ConfigError
 */
export function sentinelSecretLines<Line extends { readonly words: readonly string[] }>(
  lines: readonly Line[],
  dir: string,
  files: ConfigFiles,
): Line[] {
  const subjectOf = ([name, ...args]: readonly string[]) =>
    [name!.toLowerCase(), ...args.slice(0, -1)].join(' ');
  const last = new Map(lines.map((line) => [subjectOf(line.words), line]));
  return [...last].flatMap(([subject, line]) => {
    const [name = '', ...master] = line.words;
    const given = master.pop();
    if (!SENTINEL_FILE.test(subject) || !given) return [];
    const plain = subject.replace('-file', '');
    if (last.get(plain)?.words.at(-1)) throw conflict(`sentinel ${subject}`, `sentinel ${plain}`);
    const path = resolve(dir, given);
    const secret = readSecret(files, `sentinel ${subject}`, path);
    return [
      { ...line, words: [name, ...master, path] },
      { ...line, words: [name.replace(/-file/i, ''), ...master, secret] },
    ];
  });
}

export function warnOfUnsavedSecrets(config: Config, warn: (text: string) => void): void {
  for (const [secret, directive] of SECRETS) {
    const path = config.values[directive];
    if (path === '') continue;
    const text = `The new ${secret} applies only until a restart, unless ${path} holds it too.`;
    config.onChange([secret], () => void warn(text));
  }
}

function readSecret(files: ConfigFiles, directive: string, path: string): string {
  const content = files.read(path);
  const about = `Can't use '${path}' as ${directive}`;
  if (content instanceof FileFailure)
    throw new ConfigError('UNREADABLE_FILE', `${about}: ${content.reason}`, { directive });
  const secret = fileText(content).replace(/\n+$/, '');
  if (secret.trim() === '')
    throw new ConfigError('BAD_VALUE', `${about}: it is empty`, { directive });
  if (/\p{Cc}/u.test(secret)) {
    const reason = `${about}: it must hold one line, without control characters`;
    throw new ConfigError('BAD_VALUE', reason, { directive });
  }
  return secret;
}

function conflict(directive: string, other: string): ConfigError {
  const reason = `'${directive}' and '${other}' can't be used together. Remove one of them`;
  return new ConfigError('CONFLICT', reason, { directive });
}
