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
  /** The port directives that were given as `any`. They are 0 in `optionsText`. */
  readonly freePorts?: readonly string[];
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
const PORT_LINE = /^((?:tls-|http-)?port) +"?(\w+)"? *$/gim;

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
  const lines = new OptionLines();
  let readsStdin = false;
  let addressesFile: string | undefined;
  for (let i = hasFile ? 1 : 0; i < args.length; i++) {
    const isEnd = i === 0 || i === args.length - 1;
    if (args[i] === '-' && isEnd) readsStdin = true;
    else if (args[i] === '--addresses-file' && lines.hasValue) {
      const path = args[++i];
      if (!path || path.startsWith('--')) return { mode: 'say', text: NEEDS_PATH, status: 1 };
      addressesFile = path === '-' ? path : resolve(workingDirectory, path);
    } else lines.add(args[i] as string, args[i + 1]);
  }
  return {
    mode: 'run',
    configFile: hasFile ? resolve(workingDirectory, first) : undefined,
    readsStdin,
    ...takeFreePorts(lines),
    isSentinel,
    wantsTls: lines.wantsTls,
    addressesFile,
    exitsWithParent: lines.exitsWithParent,
  };
}

/** Replaces the port `any` with 0. As for every directive, the last option wins. */
function takeFreePorts({
  text,
  wantsTls,
}: OptionLines): Pick<RunRequest, 'optionsText' | 'freePorts'> {
  const ports = new Map<string, string>();
  let optionsText = text.replace(PORT_LINE, (line: string, name: string, value: string) => {
    ports.set(name.toLowerCase(), value);
    return value === 'any' ? `${name} 0` : line;
  });
  if (wantsTls && ports.get('port') === 'any' && (ports.get('tls-port') ?? '0') === '0') {
    // This overrides a tls-port that CONFIG REWRITE has saved, which would leave `port` unencrypted.
    optionsText += '\ntls-port 0';
    ports.set('tls-port', 'any').delete('port');
  }
  const freePorts = [...ports.keys()].filter((name) => ports.get(name) === 'any');
  return freePorts.length > 0 ? { optionsText, freePorts } : { optionsText };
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

/** Collects arguments into config lines. */
class OptionLines {
  text = '';
  wantsTls: true | undefined = undefined;
  exitsWithParent: true | undefined = undefined;
  /** Whether the current option has a value, so that `--` starts the next option. */
  hasValue = true;

  /** @param next the following argument */
  add(argument: string, next: string | undefined): void {
    const isLastWord = next === undefined || next.startsWith('-');
    if (this.hasValue && argument === '--tls' && isLastWord) this.wantsTls = true;
    else if (this.hasValue && argument === '--exit-with-parent' && isLastWord)
      this.exitsWithParent = true;
    else if (this.hasValue && argument.startsWith('--')) this.addName(argument, next);
    else this.addValue(argument);
  }

  private addValue(argument: string): void {
    this.text += `${quoteBytes(bytesFromText(argument))} `;
    this.hasValue = true;
  }

  private addName(argument: string, next: string | undefined): void {
    if (this.text !== '') this.text += '\n';
    this.text += `${argument.slice(2)} `;
    const isAlone = lineWords(argument)?.length === 1;
    this.hasValue = !isAlone;
    if (isAlone && (next === undefined || next.startsWith('--'))) {
      this.endWithoutValue(argument.toLowerCase(), next);
    }
  }

  /** Handles `--save` and `--sentinel`, which need no value: the next argument starts a new option. */
  private endWithoutValue(name: string, next: string | undefined): void {
    if (name !== '--save' && name !== '--sentinel') return;
    if (name === '--save') this.text += '""';
    if (next !== undefined) this.hasValue = true;
  }
}

/** The output of `--help`. */
export const HELP_TEXT = `Usage: respd [FILE] [--directive value ...] [-]
       respd FILE --sentinel         run as a Sentinel
       respd cli [COMMAND ...]       command-line client; see respd cli --help
       respd cluster                 run a local cluster; see respd cluster --help
       respd run -- COMMAND          run a command with a temporary server; see respd run --help
       respd --version

FILE is a redis.conf. Any directive can be given as an option, which overrides the file.
With "-" as the first or last argument, more directives are read from standard input.

Options that Redis does not have:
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
  --replica-refuse-empty-master yes
                            keep a replica's data if its master comes back empty
  --cluster-one-host yes    redirect cluster clients to the host that they connected to

Examples:
       respd                         (port 6379; data is saved to ./dump.rdb)
       respd --port 7777 --save ""   (no persistence)
       respd --appendonly yes --http-port 8080
       respd --maxmemory 128mb --maxmemory-policy allkeys-lru
       respd --port 6380 --replicaof 127.0.0.1 6379
`;
