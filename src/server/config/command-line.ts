/**
 * Parses the command line by redis-server's rules: `respd [FILE] [--directive value ...] [-]`.
 *
 * Options become config lines, which are read after the config file. These rules decide where one line ends
 * and the next begins:
 *
 *     --port 6380 --bind 127.0.0.1 ::1      port "6380"
 *                                           bind "127.0.0.1" "::1"
 *     --proc-title-template --my--title     the first value may start with "--"
 *     "--maxmemory 700mb"                   name and value in one argument
 *     --save --port 1                       `save` without a value is `save ""`
 *     loglevel verbose                      after a file, the first option may omit "--"
 *
 * The functions here are pure. The caller reads files and exits the process.
 */
import { resolve } from 'node:path';
import { quoteBytes } from '../../text/quote.js';
import { lineWords } from './config-lines.js';
import { bytesFromText } from './config-text.js';

/** The action that a command line requests. */
export type CommandLine =
  | { readonly mode: 'version' }
  | { readonly mode: 'help' }
  /** Print `text` and exit with `status`. */
  | { readonly mode: 'say'; readonly text: string; readonly status: number }
  | RunRequest;

export interface RunRequest {
  readonly mode: 'run';
  /** An absolute path. */
  readonly configFile?: string;
  /** Whether to read more configuration from standard input, after the file. */
  readonly readsStdin: boolean;
  /** The options as config lines, which are read last. Undefined if there were no arguments. */
  readonly optionsText?: string;
  readonly isSentinel: boolean;
  /** `--tls`: serve TLS with a generated certificate. */
  readonly wantsTls?: true;
  /** `--addresses-file`: an absolute path, or `-` for standard output. */
  readonly addressesFile?: string;
  /** `--exit-with-parent` */
  readonly exitsWithParent?: true;
}

export interface CommandLineContext {
  /** The absolute path that relative paths are resolved against. */
  readonly workingDirectory: string;
  /**
   * The name that the program was invoked as. A name such as "respd-sentinel" or "redis-sentinel" selects
   * Sentinel mode.
   */
  readonly programName?: string;
}

const NEEDS_PATH = '--addresses-file requires a path, or - for standard output.\n';
/** The options that need no value, so that an argument with dashes after them is another option. */
const BARE = /^(save|sentinel|tls|exit-with-parent|addresses-file)$/i;

/** The name is without dashes. It is empty for arguments that precede the first option. */
export type Option = [name: string, ...values: string[]];

/** @param args the arguments after the program name */
export function parseCommandLine(
  args: readonly string[],
  { workingDirectory, programName = '' }: CommandLineContext,
): CommandLine {
  const isSentinel =
    /(redis|respd|valkey)-sentinel[^/\\]*$/.test(programName) || args.includes('--sentinel');
  const [first] = args;
  if (first === undefined) return { mode: 'run', readsStdin: false, isSentinel };
  const special = specialOption(first, args.length);
  if (special !== undefined) return special;

  const hasFile = !first.startsWith('-');
  const isStdin = (i: number) =>
    args[i] === '-' && (i === 0 || i === args.length - 1) && args[i - 1] !== '--addresses-file';
  const all = splitOptions(args.filter((_, i) => !isStdin(i)).slice(hasFile ? 1 : 0), BARE);
  const own: Record<string, string[]> = {};
  const options: Option[] = [];
  for (const [name, ...values] of all) {
    const isFlag = (name === 'tls' || name === 'exit-with-parent') && values.length === 0;
    if (isFlag || name === 'addresses-file') own[name] = values;
    else options.push([name, ...values]);
  }
  const [path, extra] = own['addresses-file'] ?? [];
  if (own['addresses-file'] && (!path || extra !== undefined))
    return { mode: 'say', text: NEEDS_PATH, status: 1 };
  return {
    mode: 'run',
    configFile: hasFile ? resolve(workingDirectory, first) : undefined,
    readsStdin: isStdin(0) || isStdin(args.length - 1),
    optionsText: optionsText(own['tls'] ? withFreeTlsPort(options) : options),
    isSentinel,
    wantsTls: own['tls'] && true,
    addressesFile: path && (path === '-' ? path : resolve(workingDirectory, path)),
    exitsWithParent: own['exit-with-parent'] && true,
  };
}

/** Groups arguments into options. @param bare matches the names that need no value */
export function splitOptions(args: readonly string[], bare: RegExp): Option[] {
  const options: Option[] = [];
  let needsValue = false;
  for (const arg of args) {
    const isName: boolean = arg.startsWith('--') && !needsValue;
    if (isName) options.push([arg.slice(2)]);
    else if (options.length > 0) options.at(-1)!.push(arg);
    else options.push(['', arg]);
    needsValue = isName && !bare.test(arg.slice(2)) && lineWords(arg)?.length === 1;
  }
  return options;
}

/** Formats options as config lines. */
export function optionsText(options: readonly Option[]): string {
  const lines = options.map(([name, ...values]) => {
    const words = values.length === 0 && name.toLowerCase() === 'save' ? [''] : values;
    return `${name} ${words.map((word) => `${quoteBytes(bytesFromText(word))} `).join('')}`;
  });
  return lines.join('\n');
}

/**
 * With `--tls`, `--port any` stands for the TLS port. It overrides a tls-port that CONFIG REWRITE
 * has saved, which would leave `port` unencrypted.
 */
function withFreeTlsPort(options: Option[]): Option[] {
  const lines = options.map((option) => lineWords(optionsText([option]).toLowerCase()));
  const last = (name: string) => lines.findLast((words) => words?.[0] === name)?.[1] ?? '0';
  if (last('port') !== 'any' || last('tls-port') !== '0') return options;
  return [...options, ['port', '0'], ['tls-port', 'any']];
}

function specialOption(first: string, count: number): CommandLine | undefined {
  switch (first) {
    case '-v':
    case '--version':
      return { mode: 'version' };
    case '-h':
    case '--help':
      return { mode: 'help' };
    case '--test-memory':
      return testMemory(count);
    case '--check-system':
      return {
        mode: 'say',
        text: 'There is nothing to check: respd does not depend on fork or overcommit settings.\n',
        status: 0,
      };
    default:
      return undefined;
  }
}

function testMemory(count: number): CommandLine {
  const text =
    count === 2
      ? 'respd cannot test memory: a JavaScript program does not choose which memory it gets.\n' +
        'Use a tool such as memtest86.\n'
      : 'Please specify the amount of memory to test in megabytes.\n' +
        'Example: respd --test-memory 4096\n\n';
  return { mode: 'say', text, status: 1 };
}

/** The output of `--help`. */
export const HELP_TEXT = `Usage: respd [FILE] [--directive value ...] [-]
       respd FILE --sentinel         run as a Sentinel
       respd cli [COMMAND ...]       command-line client; see respd cli --help
       respd cluster                 run a local cluster; see respd cluster --help
       respd doctor [HOST:PORT]      check a running server; see respd doctor --help
       respd restore SOURCE          put a backup into a running master; see respd restore --help
       respd run -- COMMAND          run a command with a temporary server; see respd run --help
       respd --version

FILE is a redis.conf. Any directive can be given as an option, which overrides the file.
With "-" as the first or last argument, more directives are read from standard input.

Common options:
  --port PORT               6379 by default
  --bind ADDRESS ...        listen only on these addresses
  --requirepass PASSWORD    require a password, which clients on other machines need;
                            --requirepass-file PATH reads it from a file
  --dir DIRECTORY           where the data is saved; by default the working directory
  --appendonly yes          log every write to disk, instead of only saving snapshots
  --maxmemory SIZE          refuse writes above this size; see also --maxmemory-policy
  --synchronous-members HOST HOST HOST
                            run the same command on three machines, for automatic failover
                            that loses no acknowledged write; applications use port 7379

Other options, which Redis does not have:
  --port any                listen on a free port; also for --tls-port and --http-port
  --addresses-file PATH     once ready, write the addresses as JSON; "-" is standard output
  --exit-with-parent        shut down when the program that started the server ends
  --test-controls           serve the RESPD command for tests; see respd run --help
  --tls                     serve TLS on the port, with a generated self-signed certificate
  --http-port PORT          serve the web UI, /metrics and /health; see also --http-bind
                            and --http-hosts
  --http-write yes          let the web UI run commands and change keys
  --http-token TOKEN        enable the REST API for @upstash/redis, with the permissions
                            of --http-token-user
  --log-format json         write the server log as JSON lines
  --rdb-version N           write RDB files that an older Redis can read
  --cluster-one-host yes    redirect cluster clients to the host that they connected to
  --cluster-query-scope node
                            search only the node that receives a query; see also
                            --cluster-query-timeout and --cluster-query-partial-results
  --redis-version X.Y.Z     report this version, for clients that choose commands by it
  --emulate redis:7.2       identify as this server, and refuse the commands that it lacks;
                            also takes a hosted service, such as elasticache or upstash
  --value-compression yes   compress idle strings in memory; see also --value-compression-cpu,
                            --value-compression-idle-time and --value-compression-dictionary
  --hit-ratio-estimation yes
                            estimate the hit ratio at other values of maxmemory
  --rdb-repair-streams yes  load files whose consumer groups are inconsistent
  --json-max-write-steps N  limit the work of one JSON write
  --json-replay-dialect D   choose whose meaning JSON commands from the AOF or master have
For those that come from Valkey, see redis.conf.example and docs/hidden-directives.md.

Examples:
       respd                         (port 6379; data is saved to ./dump.rdb)
       respd --port 7777 --save ""   (no persistence)
       respd --appendonly yes --http-port 8080
       respd --maxmemory 128mb --maxmemory-policy allkeys-lru
       respd --port 6380 --replicaof 127.0.0.1 6379
`;
