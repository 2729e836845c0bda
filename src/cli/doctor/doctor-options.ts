/** The arguments of `respd doctor`. The client parses those for the connection. */
import { CHECK_IDS } from '../../doctor/examine.js';
import type { ClientOptions } from '../client/client-options.js';
import { connectionArguments, connectionOptions, takeValue } from '../client/connection-options.js';
import { UsageError } from '../usage-error.js';

export const DOCTOR_USAGE = `Usage: respd doctor [HOST:PORT | URL] [OPTION ...]

Checks a server of respd, Redis or Valkey, and the cluster nodes, replicas and Sentinels that it
names. It only reads. The same login is sent to all of them.

  --json                   print the report as JSON
  --single                 connect to no other node
  --follow-loopback        through a tunnel, also connect to the loopback addresses that nodes name
  --ignore CHECK,...       leave out these checks
  --sentinel-user NAME     the login of the Sentinels, if it differs. The address is then that of a
  --sentinel-pass PASSWORD Sentinel. The password is also read from RESPD_SENTINEL_AUTH.
  -t SECONDS               how long each node may take (default: 5)

The connection options are those of respd cli --help: -u, -h, -p, -s, -a, --user, --tls and so on.

Exit status: 0 no warning, 1 warning, 2 critical, 3 a node could not be checked.
`;

export interface DoctorOptions {
  readonly client: ClientOptions;
  readonly isSingle: boolean;
  readonly followsLoopback: boolean;
  readonly ignored: readonly string[];
  readonly sentinelLogin: Pick<ClientOptions, 'user' | 'password'> | undefined;
}

const TIMEOUT_MS = 5000;

/** @throws UsageError */
export function parseDoctorOptions(args: readonly string[], env: NodeJS.ProcessEnv): DoctorOptions {
  const rest = [...args];
  const forClient: string[] = [];
  const ignored: string[] = [];
  let [isSingle, user, password] = [false, '', env['RESPD_SENTINEL_AUTH']];
  let followsLoopback = false;
  while (rest.length > 0) {
    const arg = rest.shift()!;
    if (arg === '--single') isSingle = true;
    else if (arg === '--follow-loopback') followsLoopback = true;
    else if (arg === '--ignore') ignored.push(...takeValue(arg, rest).split(/\s*,\s*/));
    else if (arg === '--sentinel-user') user = takeValue(arg, rest);
    else if (arg === '--sentinel-pass') password = takeValue(arg, rest);
    else if (arg === '--json') forClient.push(arg);
    else forClient.push(...connectionArguments(arg, rest, 'respd doctor'));
  }
  const unknown = ignored.find((id) => !CHECK_IDS.includes(id));
  if (unknown !== undefined)
    throw new UsageError(
      `There is no check "${unknown}". The checks are: ${CHECK_IDS.join(', ')}.`,
    );
  const client = connectionOptions(forClient, env);
  // A URL may name a database, which a Sentinel would refuse to select.
  Object.assign(client, {
    db: 0,
    connectTimeoutMs: client.connectTimeoutMs || TIMEOUT_MS,
  });
  const sentinelLogin = user === '' && password === undefined ? undefined : { user, password };
  return { client, isSingle, followsLoopback, ignored, sentinelLogin };
}
