/**
 * Explains a rejected command line that follows the habits of Docker Compose, systemctl or `respd run`.
 * It is consulted only after a failure, so a configuration file may still be called `stop`.
 * server/config/hints.ts corrects single directives.
 */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { ConfigError } from '../server/config/config-error.js';
import { lineWords } from '../server/config/config-lines.js';
import { shellText } from '../text/shell-text.js';

type Advice = readonly (readonly [words: RegExp, text: string])[];

const BACKGROUND = 'respd [FILE] --daemonize yes';
const CLIENT = 'respd cli [-p PORT]';
const WEB_UI = 'The web UI needs a port. Write: --http-port 8080';
const VERBS: Advice = [
  [
    /^(start|up|serve|server)$/,
    `Start a server with: respd [FILE]. In the background: ${BACKGROUND}`,
  ],
  [/^(stop|down|kill|quit|shutdown)$/, `Stop a server with: ${CLIENT} SHUTDOWN`],
  [/^(restart|reload)$/, `Stop the server with: ${CLIENT} SHUTDOWN. Then start it again.`],
  [/^(status|ps|stats|info|ping)$/, `Look at a server with: ${CLIENT} INFO`],
  [
    /^logs$/,
    'The log is on standard output, or in the file of --logfile. Follow that with: tail -f FILE',
  ],
  [/^(exec|attach|shell|connect)$/, `Send commands with: ${CLIENT}`],
  [/^ui$/, WEB_UI],
  [/^help$/, 'Write: respd --help'],
  [/^version$/, 'Write: respd --version'],
];
const OPTIONS: Advice = [
  [/^ui$/, `--ui is an option of respd run. ${WEB_UI}`],
  [/^(-d|detach)$/, `Start a server in the background with: ${BACKGROUND}`],
  [/^(cluster|masters)$/, 'Start a local cluster with: respd cluster'],
];
const RUN_OPTION = /^(data-file(-runs)?|clock|start-ms|private|sentinels|synchronous|env)$/;

/** @returns the error's hint, or a better one if `args` show what was meant */
export function bestHint(error: ConfigError, args: readonly string[]): string | undefined {
  return pathHint(error, args) ?? argumentHint(error, args) ?? error.hint;
}

/** What to do in place of a subcommand such as `stop`. */
export function verbHint(word: string): string | undefined {
  const text = adviceFor(word, VERBS);
  return text && `respd has no subcommand "${word}". ${text}`;
}

function adviceFor(word: string, advice: Advice): string | undefined {
  return advice.find(([words]) => words.test(word.toLowerCase()))?.[1];
}

function argumentHint(
  { code, file, text }: ConfigError,
  args: readonly string[],
): string | undefined {
  const [first = ''] = args;
  if (code === 'UNREADABLE_FILE' && file === resolve(first)) return verbHint(first);
  if (file !== undefined || text === undefined) return undefined;
  if (args.includes('--'))
    return 'To run a command with a server, write: respd run [OPTION ...] -- COMMAND';
  const [head = '', ...values] = lineWords(text) ?? [];
  const [name = ''] = head.split('=');
  if (RUN_OPTION.test(name))
    return `--${name} is an option of respd run. Write: respd run --${name} ... -- COMMAND`;
  // A stray word counts as a further value of the option before it.
  const strays = values.slice(1);
  if (strays.some((word) => word.endsWith('.conf')))
    return 'The configuration file must be the first argument.';
  return [name, ...strays].map((word) => adviceFor(word, OPTIONS) ?? verbHint(word)).find(Boolean);
}

/** For a path that leads somewhere from the working directory, but not from `dir`. */
function pathHint(
  { code, directive, file = '', reason }: ConfigError,
  args: readonly string[],
): string | undefined {
  if (!reason.includes('No such file')) return undefined;
  const option = code === 'UNREADABLE_FILE' ? 'include' : directive;
  const isMeant = (path: string) =>
    option === 'logfile'
      ? existsSync(dirname(path))
      : file.endsWith(resolve('/', path)) && existsSync(path);
  const path = args.findLast((arg, i) => args[i - 1] === `--${option}` && isMeant(arg));
  return (
    path &&
    `A relative path starts at the data directory. Write: --${option} ${shellText([resolve(path)])}`
  );
}
