/** Parses the arguments of `respd run`, and of a server with `--test-controls`. */
import { accessSync, constants } from 'node:fs';
import { resolve } from 'node:path';
import {
  type CreateServerOptions,
  isOn,
  MAX_NODES,
  PROCESS_DIRECTIVES,
  writerOf,
} from '../../library/own-options.js';
import type { Option } from '../../server/config/command-line.js';
import { DIRECTIVES, findDirective } from '../../server/config/directives/index.js';
import type { Plan } from '../../testing/remote/descriptor.js';
import { givenDirectives } from '../given-directives.js';
import { OptionList } from '../option-list.js';
import { UsageError } from '../usage-error.js';

export const RUN_HELP = `Usage: respd run [FILE] [OPTION ...] -- COMMAND [ARGUMENT ...]
       respd [FILE] --test-controls [OPTION ...]

Starts a server on a free port of 127.0.0.1, runs COMMAND with REDIS_URL, REDIS_HOST and
REDIS_PORT set, and exits with its status. The second form listens on port 6379 until Ctrl-C.
Both have the command RESPD, for the clock, faults and resets: send RESPD HELP.

  --port N                 a fixed port, such as 6379; further nodes count up from it
  --env NAME=VALUE         set another variable; {url}, {host}, {port} and {password}
                           stand for those of the server
  --redis-server           put a redis-server that is respd on the PATH of COMMAND, for
                           tests that start their own
  --dir DIRECTORY          keep the data in DIRECTORY, and share the server with all other
                           commands that name it; without it, nothing is persisted
  --private                only load DIRECTORY, as a fixture, and share nothing;
                           RESPD RESET returns to its data
  --data-file FILE         run the commands in FILE first; RESPD RESET returns to their data;
                           a server that saves runs them only while DIRECTORY has no data
  --data-file-runs WHEN    override that rule: always, or once
  --emulate redis:7.2      refuse the commands and options that this server lacks; also takes
                           a hosted service, such as elasticache or upstash
  --clock manual           time stands still until RESPD ADVANCE
  --start-ms N             the Unix time in milliseconds at which a manual clock starts
  --ui                     serve the web UI on a free port, and print its address
  --cluster                a cluster (--masters 3, --replicas 1); sets REDIS_CLUSTER_NODES
  --group                  three members that elect their master, and lose no acknowledged
                           write; REDIS_URL works whichever member is killed
  --sentinels [3]          Sentinels with a master (--replicas 2, --name mymaster);
                           sets REDIS_SENTINELS and REDIS_SENTINEL_NAME
  --synchronous            with --sentinels: the master and up to two replicas form a
                           synchronous group, which loses no acknowledged write
  --tls                    serve TLS with a temporary certificate; sets RESPD_CA_FILE
  --loglevel LEVEL         print the server log on standard error; with --dir, it is
                           in DIRECTORY/respd.log
  --addresses-file FILE    write the addresses as JSON; - is standard output
  --exit-with-parent       act as on SIGTERM when the program that started respd ends

FILE is a redis.conf; if it is not named *.conf, write --include FILE. Any other option is one
of its directives, such as --maxmemory 100mb. COMMAND runs without a shell.

Examples:
       respd run --port 6379 --dir .respd --ui -- npm run dev
       respd run --env 'CELERY_BROKER_URL={url}/1' -- celery -A tasks worker
       respd run -- pytest
       respd run --cluster -- go test ./...
`;

const FLAGS = [
  'ui',
  'cluster',
  'group',
  'synchronous',
  'tls',
  'private',
  'redis-server',
  'exit-with-parent',
  'test-controls',
];
const DEPLOYMENT_OPTIONS: Readonly<Record<string, readonly Plan['kind'][]>> = {
  masters: ['cluster'],
  replicas: ['cluster', 'sentinels'],
  name: ['group', 'sentinels'],
  synchronous: ['sentinels'],
};
const OWN = [
  ...FLAGS,
  ...Object.keys(DEPLOYMENT_OPTIONS),
  ...['data-file', 'data-file-runs'],
  ...['sentinels', 'clock', 'start-ms', 'addresses-file', 'env', 'dir'],
];

export interface RunOptions {
  readonly plan: Plan;
  readonly addressesFile: string | undefined;
  readonly exitsWithParent: boolean;
  readonly providesRedisServer: boolean;
  /** The names and templates of `--env`. */
  readonly variables: readonly (readonly string[])[];
  readonly warnings: readonly string[];
}

/** @param args the arguments before `--` @throws UsageError */
export function parseRunOptions(args: readonly string[]): RunOptions {
  const file = args[0]?.startsWith('-') === false ? resolve(args[0]) : undefined;
  const list = new OptionList(args.slice(file ? 1 : 0), 'respd run');
  const has = (name: string) => list.text(name) !== undefined;
  const [kind = 'server', otherKind] = (['cluster', 'group', 'sentinels'] as const).filter(has);
  const { directives, warnings } = readDirectives(file, list, kind !== 'server');
  for (const option of list.all) checkOption(option);
  if (otherKind !== undefined) throw new UsageError(`Choose --${kind} or --${otherKind}.`);
  for (const [name, kinds] of Object.entries(DEPLOYMENT_OPTIONS)) {
    if (has(name) && !kinds.includes(kind))
      throw new UsageError(`--${name} needs --${kinds.join(' or --')}.`);
  }
  const clock = list.text('clock');
  if (clock !== undefined && clock !== 'real' && clock !== 'manual')
    throw new UsageError('--clock takes real or manual.');
  if (has('start-ms') && clock !== 'manual')
    throw new UsageError('--start-ms needs --clock manual.');
  if (has('dir') && kind !== 'server')
    throw new UsageError(
      '--dir applies only to a single server; respd cluster --dir keeps the data of a cluster.',
    );
  if (has('private') && directives.dir === undefined)
    throw new UsageError('--private needs --dir.');
  const isShared = directives.dir === undefined ? undefined : !has('private');
  if (isShared) prepareSharing(directives, has('appendonly'));

  const options = Object.entries({
    'http-port': has('ui') ? 'any' : undefined,
    // A reset must not empty a fixture that is being updated.
    'test-reset-keeps-loaded-data': isShared === false && writerOf(directives) ? true : undefined,
    ...directives,
    files: isShared === false || undefined,
    clock,
    startMs: list.number('start-ms', 0, Number.MAX_SAFE_INTEGER),
    dataFile: list.text('data-file'),
    tls: has('tls') || undefined,
    masters: list.number('masters', 1, MAX_NODES),
    replicas: list.number('replicas', 0, MAX_NODES),
    sentinels: list.text('sentinels') ? list.number('sentinels', 1, MAX_NODES) : undefined,
    name: list.text('name'),
    synchronous: has('synchronous') || undefined,
  }).filter(([, value]) => value !== undefined);
  return {
    plan: {
      kind,
      options: Object.fromEntries(options),
      hasCommand: true,
      dataFileRuns: dataFileRunsOf(list),
      isShared,
    },
    addressesFile: list.text('addresses-file'),
    exitsWithParent: has('exit-with-parent'),
    providesRedisServer: has('redis-server'),
    variables: list.all
      .filter(([name]) => name === 'env')
      .flatMap(([, ...values]) => values.map((value) => value.split(/=(.*)/s, 2))),
    warnings,
  };
}

function dataFileRunsOf(list: OptionList): Plan['dataFileRuns'] {
  const when = list.text('data-file-runs');
  if (when === undefined) return undefined;
  if (when !== 'always' && when !== 'once')
    throw new UsageError('--data-file-runs takes always or once.');
  if (list.text('data-file') === undefined)
    throw new UsageError('--data-file-runs needs --data-file.');
  return when;
}

/** A directive that cannot apply is an error as an option. In a file, which has other uses, it is skipped. */
function readDirectives(
  file: string | undefined,
  list: OptionList,
  isDeployment: boolean,
): { directives: CreateServerOptions; warnings: string[] } {
  const lines = list.all.filter(([name]) => !OWN.includes(name)).map(regroup);
  const { options, warnings } = givenDirectives(file, lines, OWN);
  const isOption = (name: string) => list.text(name) !== undefined;
  // A stock redis.conf has `dir ./`, which is no choice of a folder.
  if (isDeployment || options.dir === process.cwd()) options.dir = undefined;
  options.dir = list.text('dir') ?? options.dir;
  if (options.port === '0' && !isOption('port')) options.port = undefined;
  const drop = (name: keyof CreateServerOptions, reason: string) => {
    if (isOn(options[name]) && isOption(name)) throw new UsageError(`--${name} ${reason}.`);
    if (isOn(options[name])) warnings.push(`Ignoring ${name}, which ${reason}.`);
    options[name] = undefined;
  };
  for (const name of PROCESS_DIRECTIVES)
    drop(name, 'applies only to a server without test controls');
  if (options.dir === undefined) {
    for (const name of ['appendonly', 'save'] as const) drop(name, 'needs --dir');
    if (!isOption('dbfilename')) options.dbfilename = undefined;
  }
  options.logfile ||= undefined;
  return { directives: options, warnings };
}

/** @throws UsageError */
function prepareSharing(directives: CreateServerOptions, isAofOption: boolean): void {
  const { appendonly, dir } = directives;
  if (!isWritable(dir!))
    throw new UsageError(`${dir} is read-only. To load it as a fixture, add --private.`);
  // A redis.conf without an AOF relies on Redis's default save points.
  if (appendonly === 'no' && !isAofOption)
    directives.save ??= DIRECTIVES.save.default.map((p) => `${p.seconds} ${p.changes}`).join(' ');
}

/** A missing folder counts, because it is created. */
function isWritable(dir: string): boolean {
  try {
    accessSync(dir, constants.W_OK);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  }
}

/** A value may be one argument or several. */
function regroup([name, ...values]: Option): Option {
  if (name === 'user' || name === 'role') return [name, ...(values.join(' ').match(/\S+/g) ?? [])];
  return findDirective(name) && values.length > 1 ? [name, values.join(' ')] : [name, ...values];
}

function checkOption([name, ...values]: Option): void {
  if (FLAGS.includes(name)) {
    if (values.length > 0) throw new UsageError(`--${name} takes no value.`);
  } else if (values.length === 0 && OWN.includes(name) && name !== 'sentinels')
    throw new UsageError(`--${name} needs a value.`);
  if (name === 'env' && !values.every((value) => /^[^=]+=/.test(value)))
    throw new UsageError("--env takes NAME=VALUE, as in: --env 'CACHE_URL={url}/1'");
}
