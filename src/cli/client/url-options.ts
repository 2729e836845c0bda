/**
 * Parses the URL of -u. The credentials are split off first, because redis-cli takes `/`, `?` and
 * `#` in them literally. A part that the URL lacks keeps the value of an earlier option.
 */
import { URL } from 'node:url';
import { textOrBytes } from '../process-arguments.js';
import { UsageError, wholeNumber } from '../usage-error.js';

const MAX_DB = 2 ** 31 - 1;
/** The credentials end at the last `@` before a `password` parameter. */
const PARTS =
  /^(rediss?|valkeys?|unix):\/\/(?:(?<!unix:\/\/(?=\/))((?:(?![?&]password=).)*)@)?(.*)$/is;

/** @throws UsageError */
export function optionsOfUrl(bytes: Buffer, isRedisCli: boolean) {
  const [, scheme, credentials, rest = ''] = PARTS.exec(bytes.toString('latin1')) ?? [];
  const location = `${scheme}://${Buffer.from(rest, 'latin1')}`;
  if (scheme === undefined && isRedisCli) throw new UsageError('Invalid URI scheme');
  if (scheme === undefined || !URL.canParse(location))
    throw new UsageError('-u takes a URL such as redis://127.0.0.1:6379.');
  const { hostname, pathname, port, protocol, searchParams } = new URL(location);
  const isUnix = protocol === 'unix:';
  const db = isUnix ? '' : pathname.slice(1);
  return {
    ...(hostname && { host: hostname.replace(/^\[|\]$/g, '') }),
    ...(port && { port: Number(port) }),
    ...(isUnix && { path: String(decode(pathname)) }),
    ...(db && { db: wholeNumber('The path of a URL', db, 0, MAX_DB) }),
    ...(/^(redis|valkey)s:/.test(protocol) && { usesTls: true }),
    ...(credentials && login(credentials, isRedisCli)),
    ...(searchParams.get('password') && { password: searchParams.get('password')! }),
  };
}

function login(credentials: string, isRedisCli: boolean) {
  const [, user = '', password] = /^([^:]*)(?::(.*))?$/s.exec(credentials)!;
  // redis-cli reads `secret@` as a password, and `ann:@` as a user with an empty password.
  if (isRedisCli && password === undefined) return { password: decode(user) };
  return {
    ...(user && { user: decode(user) }),
    ...((password || (isRedisCli && user)) && { password: decode(password!) }),
  };
}

/** @param text latin1 */
function decode(text: string): string | Buffer {
  const byte = (_: string, hex: string) => String.fromCharCode(Number.parseInt(hex, 16));
  return textOrBytes(Buffer.from(text.replace(/%([\da-f]{2})/gi, byte), 'latin1'));
}
