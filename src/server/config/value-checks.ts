/**
 * Validators for individual string directives. Each returns undefined for a valid value, and otherwise the
 * error text, which is Redis's where Redis has the directive.
 */
import { isIPv4, isIPv6 } from 'node:net';
import { behaviorsOf } from './behaviors.js';
import type { Release } from './server-versions.js';

const HOST_NAME_LIMIT_BYTES = 256;
const HOST_NAME = /^[A-Za-z0-9.-]*$/;
const BAD_HOST_NAME = 'Hostnames may only contain alphanumeric characters, hyphens or dots';
/** A locale name such as `C` or `de_DE`, with an optional encoding. */
const LOCALE_NAME = /^(?:(C|POSIX)|([a-z]{2,3}(?:_[A-Z]{2})?))(?:\.[A-Za-z0-9-]+)?$/;
const BAD_IN_NODE_NAME = /[!#$%&()*+:;<>?@[\]^{|}~]/;
/** Earlier versions accept these, and respd replaces them in nodes.conf. */
const BAD_IN_NODE_NAME_OF_REDIS_8 = /[\p{Cc},= "'\\]/u;

/** Whether the name has no path separator, and so stays inside its directory. */
function isBaseName(name: string): boolean {
  return !name.includes('/') && !name.includes('\\');
}

export function checkDbFileName(name: string): string | undefined {
  return isBaseName(name) ? undefined : "dbfilename can't be a path, just a filename";
}

export function checkAofFileName(name: string): string | undefined {
  if (name === '') return "appendfilename can't be empty";
  return isBaseName(name) ? undefined : "appendfilename can't be a path, just a filename";
}

export function checkDirName(directive: string): (name: string) => string | undefined {
  return (name) => {
    if (name === '') return `${directive} can't be empty`;
    return isBaseName(name) ? undefined : `${directive} can't be a path, just a dirname`;
  };
}

export function checkHostName(name: string): string | undefined {
  if (Buffer.byteLength(name) >= HOST_NAME_LIMIT_BYTES) {
    return `Hostnames must be less than ${HOST_NAME_LIMIT_BYTES} characters`;
  }
  if (HOST_NAME.test(name)) return undefined;
  return BAD_HOST_NAME;
}

/** Rejects the separators of nodes.conf and CLUSTER NODES, which would make those unreadable. */
export function checkAnnouncedIp(address: string): string | undefined {
  return /[\p{Cc}\s,@]/u.test(address) ? BAD_HOST_NAME : undefined;
}

export function checkIpv4(ip: string): string | undefined {
  return ip === '' || isIPv4(ip) ? undefined : 'Invalid IPv4 address';
}

export function checkIpv6(ip: string): string | undefined {
  return ip === '' || isIPv6(ip) ? undefined : 'Invalid IPv6 address';
}

export function checkNodeName(name: string, lookup: (name: string) => unknown): string | undefined {
  const emulated = lookup('emulate') as Release | null;
  const isStrict = behaviorsOf(String(lookup('redis-version')), emulated).strictNames;
  if (!BAD_IN_NODE_NAME.test(name) && !(isStrict && BAD_IN_NODE_NAME_OF_REDIS_8.test(name)))
    return undefined;
  return 'Announced human node name contained invalid character';
}

/** Accepts the POSIX name of a locale for which ICU has a collation. */
export function checkLocale(name: string): string | undefined {
  const [isName, isPlain, language = ''] = LOCALE_NAME.exec(name) ?? [];
  const isKnown =
    name === '' ||
    isPlain !== undefined ||
    (isName !== undefined &&
      Intl.Collator.supportedLocalesOf([language.replace('_', '-')]).length > 0);
  return isKnown ? undefined : 'Invalid locale name';
}

/**
 * Accepts a process title template that uses only known variables and does not expand to an empty title. `{{`
 * is a literal brace. The result depends on other directives: `{unixsocket}` alone is empty if no socket is
 * configured.
 */
export function checkProcTitle(
  template: string,
  lookup: (name: string) => unknown,
): string | undefined {
  const title = expandTitle(template, (variable) => titleVariable(variable, lookup));
  if (title !== undefined && /[^ ]/.test(title)) return undefined;
  return 'template format is invalid or contains unknown variables';
}

/** Substitutes the template's variables. Returns undefined for an unclosed brace or an unknown variable. */
export function expandTitle(
  template: string,
  valueOfVariable: (name: string) => string | undefined,
): string | undefined {
  let isWrong = false;
  const title = template.replace(/\{(?:\{|([^}]*)(\}?))/g, (found, name, end) => {
    if (found === '{{') return '{';
    const value = end === '}' ? valueOfVariable(name) : undefined;
    if (value === undefined) isWrong = true;
    return value ?? '';
  });
  return isWrong ? undefined : title;
}

/** The value of a template variable for validation. `{title}` counts as empty. */
function titleVariable(name: string, lookup: (name: string) => unknown): string | undefined {
  switch (name) {
    case 'title':
      return '';
    case 'listen-addr':
      return `*:${lookup('port')}`;
    case 'server-mode':
      return lookup('cluster-enabled') ? '[cluster]' : '';
    case 'config-file':
      return '-';
    case 'port':
    case 'tls-port':
      return `${lookup(name)}`;
    case 'unixsocket':
      return `${lookup(name)}`;
    default:
      return undefined;
  }
}

export function checkVersion(version: string): string | undefined {
  const fits = /^\d+\.\d+\.\d+$/.test(version) && version.split('.').every((n) => Number(n) < 256);
  return fits ? undefined : 'must be three numbers below 256, such as 8.8.0';
}

export function checkZone(zone: string): string | undefined {
  return /^[ -~]*$/.test(zone) ? undefined : 'must be printable ASCII';
}
