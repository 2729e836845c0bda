/** Parses the arguments of the client. Options have the same names as in redis-cli. */

import { nearest } from '../../server/config/guesses.js';
import { originalBytes, textOrBytes } from '../process-arguments.js';
import { UsageError, wholeNumber } from '../usage-error.js';
import { optionsOfUrl } from './url-options.js';

/** The name that the client runs under. It decides the output format and the exit status. */
export type Program = 'respd cli' | 'redis-cli' | 'valkey-cli';

/** Something that the client does instead of sending a command. */
export type Mode =
  | 'scan'
  | 'pipe'
  | 'rdb'
  | 'export'
  | 'import'
  | 'delete'
  | 'bigkeys'
  | 'memkeys'
  | 'hotkeys'
  | 'keystats'
  | 'stat'
  | 'latency'
  | 'cluster';

const DEFAULTS = {
  host: '127.0.0.1',
  port: 6379,
  /** The path of a Unix socket; empty for TCP. */
  path: '',
  /** The preferred IP version. */
  family: undefined as 4 | 6 | undefined,
  /** 0 for no limit. */
  connectTimeoutMs: 0,
  user: '' as string | Buffer,
  password: undefined as string | Buffer | undefined,
  asksPassword: false,
  warnsOfPassword: true,
  db: 0,
  clientName: '',
  usesTls: false,
  /** The paths of PEM files, and of a directory of CA certificates. */
  caFile: '',
  caDirectory: '',
  certFile: '',
  keyFile: '',
  serverName: '',
  isInsecure: false,
  /** OpenSSL cipher lists, for TLS 1.2 and for TLS 1.3. */
  ciphers: '',
  cipherSuites: '',
  /** The RESP version. By default 2, or 3 with --json. */
  protocol: undefined as 2 | 3 | undefined,
  followsRedirections: false,
  /** By default `readable` in a terminal, and `raw` otherwise. */
  format: undefined as 'readable' | 'raw' | 'csv' | 'json' | 'quoted-json' | undefined,
  /** In raw output: the string between the elements of a reply, and the string after a reply. */
  elementDelimiter: '\n' as string | Buffer,
  replyDelimiter: '\n' as string | Buffer,
  showsPushes: undefined as boolean | undefined,
  failsOnError: false,
  /** Negative for no limit. */
  repeat: 1,
  intervalMs: 0,
  appendsStdin: false,
  /** The argument that standard input replaces. */
  stdinTag: undefined as string | undefined,
  hasQuotedInput: false,
  scriptFile: undefined as string | undefined,
  mode: undefined as Mode | undefined,
  pattern: undefined as string | Buffer | undefined,
  hasQuotedPattern: false,
  /** Whether an earlier pattern was given, which the last one has replaced. */
  hasReplacedPattern: false,
  scanCount: 10,
  startCursor: '0',
  topCount: 10,
  memorySamples: undefined as number | undefined,
  pipeTimeoutSeconds: 30,
  rdbFile: '',
  wantsFunctionsOnly: false,
  transferFile: '',
  replacesKeys: false,
  /** Whether --export and --delete go ahead without asking. */
  isConfirmed: false,
  wantsHistory: false,
  isVerbose: false,
  wantsHelp: false,
  wantsVersion: false,
};

const CLUSTER_DEFAULTS = {
  subcommand: '',
  isConfirmed: false,
  replicas: 0,
  addsReplica: false,
  masterId: undefined as string | undefined,
  from: undefined as string | undefined,
  to: undefined as string | undefined,
  slots: 0,
  migrateTimeoutMs: 60_000,
  keysPerMigrate: 10,
  replacesKeys: false,
  /** Each has the form `ID=WEIGHT`. */
  weights: [] as readonly string[],
  thresholdPercent: 2,
  usesEmptyMasters: false,
  isSimulation: false,
  isAtomic: false,
  searchesOwners: false,
  ignoresUnreachableMasters: false,
  onlyRole: undefined as 'master' | 'replica' | undefined,
};

export type ClusterManagerOptions = typeof CLUSTER_DEFAULTS;
export type ClientOptions = typeof DEFAULTS & {
  readonly program: Program;
  readonly cluster: ClusterManagerOptions;
  /** The arguments that are not options. */
  readonly command: string[];
  readonly commandBytes: Buffer[];
};

/** Sets fields; as a function, from the option's values. */
type Option<T> = Partial<T> | ((value: OptionValues) => Partial<T>);

const MAX_PORT = 65535;
const MAX_INT = 2 ** 31 - 1;

const OPTIONS: Readonly<Record<string, Option<typeof DEFAULTS>>> = {
  '-u': (value) => optionsOfUrl(Buffer.from(value.binary()), value.isRedisCli),
  '-h': (value) => ({ host: value.string() }),
  '-p': (value) => ({ port: value.port() }),
  '-s': (value) => ({ path: value.string() }),
  '-4': { family: 4 },
  '-6': { family: 6 },
  '-t': (value) => ({
    connectTimeoutMs: value.decimal('Invalid connection timeout for -t.') * 1000,
  }),
  '-a': (value) => ({ password: value.binary() }),
  '--user': (value) => ({ user: value.binary() }),
  '--askpass': { asksPassword: true },
  '--no-auth-warning': { warnsOfPassword: false },
  '-n': (value) => ({ db: value.integer() }),
  '--name': (value) => ({ clientName: value.string() }),
  '--tls': { usesTls: true },
  '--cacert': (value) => ({ caFile: value.string() }),
  '--cacertdir': (value) => ({ caDirectory: value.string() }),
  '--cert': (value) => ({ certFile: value.string() }),
  '--key': (value) => ({ keyFile: value.string() }),
  '--sni': (value) => ({ serverName: value.string() }),
  '--insecure': { isInsecure: true },
  '--tls-ciphers': (value) => ({ ciphers: value.string() }),
  '--tls-ciphersuites': (value) => ({ cipherSuites: value.string() }),
  '-2': { protocol: 2 },
  '-3': { protocol: 3 },
  '-c': { followsRedirections: true },
  '--raw': { format: 'raw' },
  '--no-raw': { format: 'readable' },
  '--csv': { format: 'csv' },
  '--json': { format: 'json' },
  '--quoted-json': { format: 'quoted-json' },
  '-d': (value) => ({ elementDelimiter: value.binary() }),
  '-D': (value) => ({ replyDelimiter: value.binary() }),
  '--show-pushes': (value) => ({ showsPushes: /^y/i.test(value.string()) }),
  '-e': { failsOnError: true },
  '-r': (value) => ({ repeat: value.signedInteger() }),
  '-i': (value) => ({ intervalMs: value.decimal() * 1000 }),
  '-x': { appendsStdin: true },
  '-X': (value) => ({ stdinTag: value.string() }),
  '--quoted-input': { hasQuotedInput: true },
  '--eval': (value) => ({ scriptFile: value.string() }),
  '--scan': { mode: 'scan' },
  '--pattern': (value) => ({ pattern: value.binary(), hasQuotedPattern: false }),
  '--quoted-pattern': (value) => ({ pattern: value.binary(), hasQuotedPattern: true }),
  '--count': (value) => ({ scanCount: value.integer() }),
  '--pipe': { mode: 'pipe' },
  '--pipe-timeout': (value) => ({ pipeTimeoutSeconds: value.integer() }),
  '--rdb': (value) => ({ mode: 'rdb', rdbFile: value.string() }),
  '--functions-rdb': (value) => ({
    mode: 'rdb',
    rdbFile: value.string(),
    wantsFunctionsOnly: true,
  }),
  '--export': (value) => ({ mode: 'export', transferFile: value.string() }),
  '--import': (value) => ({ mode: 'import', transferFile: value.string() }),
  '--replace': { replacesKeys: true },
  '--delete': { mode: 'delete' },
  '--yes': { isConfirmed: true },
  '--bigkeys': { mode: 'bigkeys' },
  '--memkeys': { mode: 'memkeys' },
  '--memkeys-samples': (value) => ({ mode: 'memkeys', memorySamples: value.integer() }),
  '--hotkeys': { mode: 'hotkeys' },
  '--keystats': { mode: 'keystats' },
  '--keystats-samples': (value) => ({ mode: 'keystats', memorySamples: value.integer() }),
  '--cursor': (value) => ({ startCursor: value.digits() }),
  '--top': (value) => ({ topCount: Number(value.digits()) }),
  '--stat': { mode: 'stat' },
  '--latency': { mode: 'latency' },
  '--latency-history': { mode: 'latency', wantsHistory: true },
  '--verbose': { isVerbose: true },
  '--help': { wantsHelp: true },
  '--version': { wantsVersion: true },
};

const CLUSTER_OPTIONS: Readonly<Record<string, Option<ClusterManagerOptions>>> = {
  '--cluster': (value) => ({ subcommand: value.string() }),
  '--cluster-yes': { isConfirmed: true },
  '--cluster-replicas': (value) => ({ replicas: value.integer() }),
  '--cluster-slave': { addsReplica: true },
  '--cluster-master-id': (value) => ({ masterId: value.string() }),
  '--cluster-from': (value) => ({ from: value.string() }),
  '--cluster-to': (value) => ({ to: value.string() }),
  '--cluster-slots': (value) => ({ slots: value.integer() }),
  '--cluster-timeout': (value) => ({ migrateTimeoutMs: value.integer() }),
  '--cluster-pipeline': (value) => ({ keysPerMigrate: Math.max(value.integer(), 1) }),
  '--cluster-replace': { replacesKeys: true },
  '--cluster-weight': (value) => ({ weights: value.assignments() }),
  '--cluster-threshold': (value) => ({ thresholdPercent: value.decimal() }),
  '--cluster-use-empty-masters': { usesEmptyMasters: true },
  '--cluster-use-atomic-slot-migration': { isAtomic: true },
  '--cluster-simulate': { isSimulation: true },
  '--cluster-search-multiple-owners': { searchesOwners: true },
  '--cluster-fix-with-unreachable-masters': { ignoresUnreachableMasters: true },
  '--cluster-only-masters': { onlyRole: 'master' },
  '--cluster-only-replicas': { onlyRole: 'replica' },
};

/** Other spellings, including valkey-cli's. */
const ALIASES: Readonly<Record<string, string>> = {
  '--url': '-u',
  '--host': '-h',
  '--port': '-p',
  '--pass': '-a',
  '-v': '--version',
  '--cluster-replica': '--cluster-slave',
  '--cluster-primary-id': '--cluster-master-id',
  '--cluster-use-empty-primaries': '--cluster-use-empty-masters',
  '--cluster-fix-with-unreachable-primaries': '--cluster-fix-with-unreachable-masters',
  '--cluster-only-primaries': '--cluster-only-masters',
};

const UNSUPPORTED =
  /^--(ldb.*|latency-dist|intrinsic-latency|lru-test|replica|slave|vset-recall.*)$/;

/** @throws UsageError */
export function parseClientOptions(
  args: readonly string[],
  program: Program = 'respd cli',
  /** The server of `respd run`, which `respd cli` uses unless it is given an address. */
  server?: { readonly url: string; readonly caFile: string },
): ClientOptions {
  const isRedisCli = program !== 'respd cli';
  const rest = originalBytes(args);
  const cluster = { ...CLUSTER_DEFAULTS };
  const options: ClientOptions = { ...DEFAULTS, program, cluster, command: [], commandBytes: [] };
  const seen = new Set<string>();
  const modes = new Set<string>();
  while (rest.length > 0 && !options.wantsHelp) {
    const bytes = rest.shift()!;
    const arg = String(bytes);
    if (!arg.startsWith('-')) {
      options.commandBytes.push(bytes);
      // Options may follow the arguments of --cluster, but not a command.
      if (cluster.subcommand === '') break;
      continue;
    }
    const name = arg === '-h' && rest.length === 0 ? '--help' : (ALIASES[arg] ?? arg);
    const option = OPTIONS[name] ?? CLUSTER_OPTIONS[name];
    if (option === undefined) throw unknownOption(arg, isRedisCli);
    if (name === '--cluster-weight' && seen.has(name))
      throw new UsageError('--cluster-weight can be given only once: --cluster-weight n1=w n2=w');
    seen.add(name);
    const values = new OptionValues(arg, rest, isRedisCli);
    const fields = typeof option === 'function' ? option(values) : option;
    if ('pattern' in fields && options.pattern !== undefined) options.hasReplacedPattern = true;
    if ('mode' in fields) modes.add(name);
    Object.assign(name in OPTIONS ? options : cluster, fields);
  }
  for (const bytes of rest) options.commandBytes.push(bytes);
  for (const bytes of options.commandBytes) options.command.push(String(bytes));
  // Of two modes, the last one counts. `--export FILE --delete` must not delete without exporting.
  const withDelete = [...modes, '--cluster'].flatMap((name) =>
    name === '--delete' ? [] : `--delete ${name}`,
  );
  for (const pair of [
    ...(isRedisCli ? ['-2 -3', '-4 -6'] : []),
    '-x -X',
    '--export --import',
    ...withDelete,
  ]) {
    if (pair.split(' ').every((name) => seen.has(name)))
      throw new UsageError(`Options ${pair.replace(' ', ' and ')} are mutually exclusive.`);
  }
  if (seen.has('--cluster')) options.mode = 'cluster';
  else if (!isRedisCli && server && !['-h', '-p', '-s', '-u'].some((name) => seen.has(name))) {
    const { password, user, ...address } = optionsOfUrl(Buffer.from(server.url), false);
    Object.assign(options, address);
    options.password ??= password;
    options.caFile ||= server.caFile;
  }
  if (!isRedisCli) {
    options.followsRedirections = true;
    options.usesTls ||= ['--cacert', '--cacertdir', '--cert', '--key'].some((name) =>
      seen.has(name),
    );
  }
  return options;
}

function unknownOption(name: string, isRedisCli: boolean): UsageError {
  if (UNSUPPORTED.test(name)) return new UsageError(`respd's client does not support ${name}.`);
  if (isRedisCli) return new UsageError(`Unrecognized option or bad number of args for: '${name}'`);
  const names = Object.keys({ ...OPTIONS, ...CLUSTER_OPTIONS, ...ALIASES });
  const meant = name.length > 2 && nearest(name, names);
  return new UsageError(
    `There is no option ${name}. ${meant ? `Write: ${meant}` : 'See respd cli --help.'}`,
  );
}

/** Consumes the values of one option. redis-cli reads a malformed number as 0; `respd cli` rejects it. */
class OptionValues {
  constructor(
    private readonly name: string,
    private readonly rest: Buffer[],
    readonly isRedisCli: boolean,
  ) {}

  string(): string {
    return String(this.binary());
  }

  /** An unsigned number of any size. */
  digits(): string {
    const text = this.string();
    if (/^\d+$/.test(text)) return text;
    throw new UsageError(`${this.name} conversion error.`);
  }

  binary(): string | Buffer {
    if (this.rest.length > 0) return textOrBytes(this.rest.shift()!);
    throw this.isRedisCli
      ? unknownOption(this.name, true)
      : new UsageError(`${this.name} needs a value.`);
  }

  integer(min = 0, max = MAX_INT): number {
    if (this.isRedisCli) return Number.parseInt(this.string(), 10) || 0;
    return wholeNumber(this.name, this.string(), min, max);
  }

  /** Any negative number becomes -1. */
  signedInteger(): number {
    if (!/^-\d+$/.test(String(this.rest[0] ?? ''))) return this.integer();
    this.rest.shift();
    return -1;
  }

  port(): number {
    const port = this.integer(1, MAX_PORT);
    if (port < 0 || port > MAX_PORT) throw new UsageError('Invalid server port.');
    return port;
  }

  decimal(failure = `${this.name} takes a number that is not negative.`): number {
    const value = Number(this.string());
    if (value >= 0 && Number.isFinite(value)) return value;
    throw new UsageError(failure);
  }

  /** One or more values of the form `name=value`. */
  assignments(): string[] {
    const values = [this.string()];
    while (/^[^-].*=/.test(String(this.rest[0] ?? ''))) values.push(this.string());
    return values;
  }
}
