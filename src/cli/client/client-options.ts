/** Parses the arguments of `respd cli`. Options have the same names as in redis-cli. */
import { unescape as decode } from 'node:querystring';
import { nearest } from '../../server/config/guesses.js';
import { UsageError, wholeNumber } from '../usage-error.js';

export interface ClientOptions {
  host: string;
  port: number;
  /** The path of a Unix socket; empty for TCP. */
  path: string;
  user: string;
  password: string;
  db: number;
  usesTls: boolean;
  /** File paths, under the names of Node's TLS options. */
  readonly tlsFiles: { ca?: string; cert?: string; key?: string };
  /** The RESP version. By default 2, or 3 with --json. */
  protocol: number | undefined;
  /** By default `readable` in a terminal, and `raw` otherwise. */
  format: 'readable' | 'raw' | 'json' | undefined;
  wantsHelp: boolean;
  command: readonly string[];
}

export const CLIENT_HELP = `Usage: respd cli [OPTION ...] [COMMAND ...]

Runs COMMAND. Without one, reads commands from standard input or an interactive prompt.

  -u URL              redis://user:password@host:port/db, rediss://... or unix:///path
  -h HOST, -p PORT    server address (default: 127.0.0.1 and 6379)
  -s PATH             connect to a Unix socket
  -a PASSWORD         password, also read from REDISCLI_AUTH; --user NAME selects an ACL user
  -n DB               database number
  --tls               use TLS; --cacert FILE names the CA, and --cert FILE --key FILE a
                      client certificate
  -2, -3              use RESP2 (the default) or RESP3
  --json              print each reply as a line of JSON; implies RESP3
  --raw, --no-raw     print bare values (the default in a pipe), or values with their types

Cluster redirections are followed. The exit status is 1 if any command failed.
`;

const MAX_PORT = 65535;
const MAX_DB = 2 ** 31 - 1;

/** @param value consumes the next argument */
type Option = (value: () => string, options: ClientOptions) => Partial<ClientOptions>;

const OPTIONS = new Map<string, Option>([
  ['-u', (value) => optionsOfUrl(value())],
  ['-h', (value) => ({ host: value() })],
  ['-p', (value) => ({ port: wholeNumber('-p', value(), 1, MAX_PORT) })],
  ['-s', (value) => ({ path: value() })],
  ['-a', (value) => ({ password: value() })],
  ['--user', (value) => ({ user: value() })],
  ['-n', (value) => ({ db: wholeNumber('-n', value(), 0, MAX_DB) })],
  ['--tls', () => ({ usesTls: true })],
  [
    '--cacert',
    (value, { tlsFiles }) => ({ usesTls: true, tlsFiles: { ...tlsFiles, ca: value() } }),
  ],
  [
    '--cert',
    (value, { tlsFiles }) => ({ usesTls: true, tlsFiles: { ...tlsFiles, cert: value() } }),
  ],
  ['--key', (value, { tlsFiles }) => ({ usesTls: true, tlsFiles: { ...tlsFiles, key: value() } })],
  ['-2', () => ({ protocol: 2 })],
  ['-3', () => ({ protocol: 3 })],
  ['--json', () => ({ format: 'json' })],
  ['--raw', () => ({ format: 'raw' })],
  ['--no-raw', () => ({ format: 'readable' })],
  ['--help', () => ({ wantsHelp: true })],
  // redis-cli needs this to follow redirections; `respd cli` always does.
  ['-c', () => ({})],
]);
const LONG_NAMES = new Map([
  ['--url', '-u'],
  ['--host', '-h'],
  ['--port', '-p'],
  ['--pass', '-a'],
]);

/** @throws UsageError */
export function parseClientOptions(args: readonly string[], password = ''): ClientOptions {
  const rest = [...args];
  const options: ClientOptions = {
    host: '127.0.0.1',
    port: 6379,
    path: '',
    user: '',
    password,
    db: 0,
    usesTls: false,
    tlsFiles: {},
    protocol: undefined,
    format: undefined,
    wantsHelp: args.join() === '-h',
    command: rest,
  };
  while (!options.wantsHelp && rest[0]?.startsWith('-')) {
    const name = rest.shift()!;
    const option = OPTIONS.get(LONG_NAMES.get(name) ?? name);
    if (option === undefined) {
      const meant = name.length > 2 && nearest(name, [...OPTIONS.keys(), ...LONG_NAMES.keys()]);
      throw new UsageError(
        `There is no option ${name}. ${meant ? `Write: ${meant}` : 'See respd cli --help.'}`,
      );
    }
    const value = () => {
      if (rest.length === 0) throw new UsageError(`${name} needs a value.`);
      return rest.shift()!;
    };
    Object.assign(options, option(value, options));
  }
  return options;
}

function optionsOfUrl(text: string): Partial<ClientOptions> {
  const isUrl = /^(rediss?|unix):\/\//i.test(text) && URL.canParse(text);
  if (!isUrl) throw new UsageError('-u takes a URL such as redis://127.0.0.1:6379.');
  const { hostname, password, pathname, port, protocol, searchParams, username } = new URL(text);
  const isUnix = protocol === 'unix:';
  const given = {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port),
    path: isUnix && decode(pathname),
    user: decode(username),
    password: searchParams.get('password') ?? decode(password),
    db: !isUnix && wholeNumber('The path of a URL', pathname.slice(1) || '0', 0, MAX_DB),
    usesTls: protocol === 'rediss:',
  };
  return Object.fromEntries(Object.entries(given).filter(([, value]) => value));
}
