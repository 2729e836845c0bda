/** Parses the arguments of `respd run`, and of a server with `--test-controls`. */
import { idleDirectives, isOn } from '../../library/own-options.js';
import type { Plan } from '../../library/remote/descriptor.js';
import { DIRECTIVES, findDirective } from '../../server/config/directives/index.js';
import { nearest } from '../../server/config/guesses.js';
import { OptionList } from '../option-list.js';
import { UsageError } from '../usage-error.js';

export const RUN_HELP = `Usage: respd run [OPTION ...] -- COMMAND [ARGUMENT ...]
       respd --test-controls [OPTION ...]

Starts a server on a free port of 127.0.0.1, runs COMMAND with REDIS_URL, REDIS_HOST and
REDIS_PORT set, and exits with its status. The second form listens on port 6379 until Ctrl-C.
Both have the command RESPD, for the clock, faults and resets: send RESPD HELP.

  --port N                 a fixed port; further nodes count up from it
  --dir DIRECTORY          keep the data in DIRECTORY, and share the server with all other
                           commands that name it; without it, nothing is persisted
  --data-file FILE         run the commands in FILE first; RESPD RESET returns to that data
  --clock manual           time stands still until RESPD ADVANCE
  --start-ms N             the Unix time in milliseconds at which a manual clock starts
  --ui                     serve the web UI on a free port, and print its address
  --cluster                a cluster (--masters 3, --replicas 1); sets REDIS_CLUSTER_NODES
  --sentinels [3]          Sentinels with a master (--replicas 2, --name mymaster);
                           sets REDIS_SENTINELS and REDIS_SENTINEL_NAME
  --tls                    serve TLS with a temporary certificate; sets RESPD_CA_FILE
  --loglevel LEVEL         print the server log on standard error
  --addresses-file FILE    write the addresses as JSON; - is standard output
  --exit-with-parent       act as on SIGTERM when the program that started respd ends

Any other option is a directive of redis.conf, such as --maxmemory 100mb.

Examples:
       respd run --dir .respd --ui -- npm run dev
       respd run --clock manual -- pytest
       respd run --cluster -- go test ./...
`;

const FLAGS = ['ui', 'cluster', 'tls', 'exit-with-parent', 'test-controls'];
const OF_DEPLOYMENTS: Readonly<Record<string, readonly Plan['kind'][]>> = {
  masters: ['cluster'],
  replicas: ['cluster', 'sentinels'],
  name: ['sentinels'],
};
const OWN = [
  ...FLAGS,
  ...Object.keys(OF_DEPLOYMENTS),
  ...['sentinels', 'data-file', 'clock', 'start-ms', 'addresses-file', 'user'],
];
const MAX_NODES = 100;

export interface RunOptions {
  readonly plan: Plan;
  readonly addressesFile: string | undefined;
  readonly exitsWithParent: boolean;
}

/** @param args the arguments before `--` @throws UsageError */
export function parseRunOptions(args: readonly string[]): RunOptions {
  const list = new OptionList(args, 'respd run');
  const has = (name: string) => list.text(name) !== undefined;
  for (const [name, ...values] of list.all) checkOption(name, values);
  if (has('cluster') && has('sentinels')) throw new UsageError('Choose --cluster or --sentinels.');
  const kind = (['cluster', 'sentinels'] as const).find(has) ?? 'server';
  for (const [name, kinds] of Object.entries(OF_DEPLOYMENTS)) {
    if (has(name) && !kinds.includes(kind))
      throw new UsageError(`--${name} needs --${kinds.join(' or --')}.`);
  }
  const clock = list.text('clock');
  if (clock !== undefined && clock !== 'real' && clock !== 'manual')
    throw new UsageError('--clock takes real or manual.');
  if (has('start-ms') && clock !== 'manual')
    throw new UsageError('--start-ms needs --clock manual.');
  const writer = ['appendonly', 'save'].find((name) => isOn(list.text(name)));
  if (writer !== undefined && !has('dir')) throw new UsageError(`--${writer} needs --dir.`);
  if (has('dir') && kind !== 'server')
    throw new UsageError(
      '--dir applies only to a single server; respd cluster --dir keeps the data of a cluster.',
    );

  const users = list.all
    .filter(([name]) => name === 'user')
    .map((words) => words.slice(1).join(' '));
  const directives = list.all.filter(([name]) => !OWN.includes(name));
  const options = Object.entries({
    'http-port': has('ui') ? 'any' : undefined,
    ...Object.fromEntries(directives.map(([name, ...values]) => [name, values.join(' ')])),
    clock,
    startMs: list.number('start-ms', 0, Number.MAX_SAFE_INTEGER),
    dataFile: list.text('data-file'),
    tls: has('tls') || undefined,
    user: has('user') ? users : undefined,
    masters: list.number('masters', 1, MAX_NODES),
    replicas: list.number('replicas', 0, MAX_NODES),
    sentinels: list.text('sentinels') ? list.number('sentinels', 1, MAX_NODES) : undefined,
    name: list.text('name'),
  }).filter(([, value]) => value !== undefined);
  return {
    plan: { kind, options: Object.fromEntries(options), hasCommand: true },
    addressesFile: list.text('addresses-file'),
    exitsWithParent: has('exit-with-parent'),
  };
}

function checkOption(name: string, values: readonly string[]): void {
  if (!OWN.includes(name) && findDirective(name) === undefined) {
    const meant = nearest(name, [...OWN, ...Object.keys(DIRECTIVES)]);
    throw new UsageError(`There is no option --${name}.${meant ? ` Write: --${meant}` : ''}`);
  }
  if (idleDirectives({ [name]: values.join(' ') }).length > 0)
    throw new UsageError(`--${name} applies only to a server without test controls.`);
  if (FLAGS.includes(name)) {
    if (values.length > 0) throw new UsageError(`--${name} takes no value.`);
  } else if (values.length === 0 && name !== 'sentinels' && name !== 'save')
    throw new UsageError(`--${name} needs a value.`);
}
