/**
 * With `emulate`, respd accepts and refuses what the real server does.
 *
 * The requests are generated from respd's own COMMAND DOCS: every command with each of its options,
 * in each position and in pairs. Each goes to the real server, to respd as that server, and to a
 * plain respd: alone, in a transaction and from a script. Wherever the emulation changes the
 * outcome, its error must be the real one.
 */
import { describe, expect, it } from 'vitest';
import {
  type DocArg,
  fillKeys,
  fillOf,
  permutedRequests,
} from '../differential/permutations/requests.js';
import { Opened } from '../support/opened.js';
import { redisRequirement, startRealRedis } from '../support/real-redis.js';
import {
  lacksSuccessors,
  RELEASES,
  type Successor,
  startSuccessor,
} from '../support/redis-8-valkey.js';
import { lacks } from '../support/requirements.js';
import { plain, type Reply, type RespClient } from '../support/resp-client.js';

const VARIABLES = Object.keys(RELEASES) as Successor[];
const PEERS = [
  ...VARIABLES.map((variable) => ({ emulate: RELEASES[variable], variable })),
  { emulate: 'Redis 7.0', variable: undefined },
];
/** These would end, redirect or stall the connection or the server. They are only queued. */
const NOT_RUN =
  /^(shutdown|p?sync|replconf|monitor|.?(un)?subscribe|replicaof|slaveof|failover|migrate|debug|pfselftest|auth|hello|select|bg|save|backup|module\|.*load|script\|debug|client\|(reply|pause|kill|tracking)|cluster\|(meet|reset))/;
/** These are never queued, or are respd's protocols between nodes. */
const NOT_SENT = /^(quit|reset|multi|exec|discard|cluster\|(peer|syncslots))$/;
/** What the declarations do not generate, and harmless requests for commands of NOT_RUN. */
const BY_HAND = [
  ...['nosuch', 'nosuch a b', 'CLIENT nosuch', 'EXEC NX k1', 'SHUTDOWN ABORT', 'BGSAVE CANCEL'],
  ...['XADD k1 5-* f v', 'XADD k1 NOMKSTREAM MAXLEN ~ 5 LIMIT 1 5-* f v', 'XADD k1 * f 5-*'],
  ...[
    'XREAD STREAMS k1 +',
    'XREAD STREAMS + 0',
    'SET NX GET',
    'SET k1 IFEQ',
    'SCAN 0 MATCH NOVALUES',
  ],
  ...[
    'GEODIST k1 KM M km',
    'GEOSEARCH k1 FROMLONLAT 1 1 BYBOX 1 1 km',
    'GEORADIUS k1 1 1 1 M',
    'GEODIST k1 a b KM',
    'GEOSEARCH k1 FROMLONLAT 1 1 BYBOX 1 1 Km',
    'GEOSEARCHSTORE k2 k1 FROMLONLAT 1 1 BYRADIUS 1 MI',
  ],
  ...['GEOSEARCH k1 BYPOLYGON 3 0 0 1 0 0 1', 'HSCAN k1 0 MATCH NOVALUES', 'XADD k1 * KEEPREF 1'],
  ...[
    'INFO server clients',
    'CONFIG GET hz port',
    'CONFIG SET hz 10 timeout 0',
    'CONFIG SET hz 10',
  ],
  ...['EVAL #!lua\nreturn 0', 'SCRIPT LOAD #!lua\nreturn', 'CLIENT LIST TYPE primary'],
  ...[
    'ID 9999',
    'ID 9999 9998',
    'TYPE primary',
    'MAXAGE 9999',
    'IDLE 9999',
    'NAME x',
    'LADDR x',
  ].map((filter) => `CLIENT KILL ${filter}`),
  ...[
    '(+get)',
    '%R~a',
    'clearselectors',
    'db=1',
    'alldbs',
    'resetroles',
    '-config|set',
    '+config|info',
    '+hsetex',
    '+@json',
    '+@array',
    '+@hash',
    '+delifeq',
  ].map((rule) => `ACL SETUSER u ${rule}`),
].map((line) => line.split(' '));
/** Differences that are no missing feature. */
const KNOWN = new RegExp(
  [
    // Rejected when they are queued by one server, and when they run by the other.
    '6.2 queued: (p?sync|save|shutdown|client reply)',
    'queued: (script debug|module )',
    // Malformed requests that the real server overlooks.
    '(6.2|7.0|7.2) \\w+: bit(count|pos) [^k]',
    '9.[01] \\w+: (client unblock 1 \\w+|cluster setslot 1 STABLE) ',
  ].join('|'),
);
const CALL = 'local r = redis.pcall(unpack(ARGV)) return type(r) == "table" and r.err and r or 1';

interface Doc {
  readonly group: string;
  readonly module?: string;
  readonly arguments?: DocArg[];
  readonly subcommands?: Record<string, Doc>;
}

type Context = (request: string[]) => string[][];

const CONTEXTS = {
  alone: (request) => [request],
  queued: (request) => [['MULTI'], request, ['DISCARD']],
  transaction: (request) => [['MULTI'], request, ['EXEC']],
  script: (request) => [['EVAL', CALL, '0', ...request]],
} satisfies Record<string, Context>;

describe.skipIf(lacksSuccessors(VARIABLES) || lacks(redisRequirement(['7.0']))).each(PEERS)(
  'emulate $emulate',
  ({ emulate, variable }) => {
    const opened = new Opened();

    async function start(isCluster = false): Promise<RespClient[]> {
      const args = isCluster ? ['--cluster-enabled', 'yes'] : [];
      const real = variable
        ? await startSuccessor(opened, variable, args)
        : await startRealRedis(args);
      opened.keep({ close: () => real.stop('SIGKILL') });
      const options = { 'cluster-enabled': isCluster, debugArena: false, log: { debug() {} } };
      const ours = [await opened.server({ ...options, emulate }), await opened.server(options)];
      return Promise.all([real, ...ours].map((server) => opened.client(server)));
    }

    it('lists the commands of the real server', async () => {
      const [real, ours] = await start();
      const namesOf = async (client: RespClient) => {
        const all = plain(await client.send('COMMAND'));
        const subcommands = emulate === 'Redis 6.2' ? [] : all.flatMap((one: unknown[]) => one[9]);
        return [...all, ...subcommands]
          .map(([name]) => name.toLowerCase())
          .filter((name) => !NOT_SENT.test(name) && !['host:', 'post', 'stralgo'].includes(name))
          .sort();
      };
      expect(await namesOf(ours)).toEqual(await namesOf(real));
    });

    it('gives scripts the same functions', async () => {
      const [real, ours] = await start();
      const script = `local names = {type(rawget(_G, 'server')), type(rawget(_G, 'os'))}
        for name in pairs(redis) do table.insert(names, name) end
        table.sort(names) return names`;
      expect(await ours.send('EVAL', script, 0)).toEqual(await real.send('EVAL', script, 0));
    });

    it.each([false, true])(
      'accepts and refuses the same requests (cluster: %s)',
      async (isCluster) => {
        const clients = await start(isCluster);
        const problems: string[] = [];
        let refused = 0;
        const compare = async (
          name: keyof typeof CONTEXTS,
          requests: string[][],
          fill: readonly string[],
        ) => {
          const [real, ours, union] = await Promise.all(
            clients.map((client) => errorsOf(client, CONTEXTS[name], requests, fill)),
          );
          for (const [i, request] of requests.entries()) {
            if (ours[i] !== union[i]) refused++;
            const line = `${name}: ${request.join(' ')}`;
            if (!isSame(real[i], ours[i], union[i]) && !KNOWN.test(`${emulate} ${line}`))
              problems.push(`${line} => [${ours[i]}] instead of [${real[i]}]`);
          }
        };
        for (const [name, doc] of await docsOf(clients[2])) {
          if (NOT_SENT.test(name) || (doc.group === 'cluster') !== isCluster) continue;
          // Units in upper case would hide the other options from Redis 6.2.
          const all = permutedRequests(name, doc.arguments ?? [], 1, 0, false).map((request) =>
            request.map((word) => word.replace(/^(K?M|FT|MI)$/, (unit) => unit.toLowerCase())),
          );
          const requests = doc.module && doc.module !== 'vectorset' ? all.slice(0, 1) : all;
          const fill = fillOf(name, doc.group);
          await compare(NOT_RUN.test(name) ? 'queued' : 'transaction', requests, fill);
          if (NOT_RUN.test(name)) continue;
          await compare('script', requests, fill);
          if (!/^(b[lrz]|wait|xread)/.test(name)) await compare('alone', requests, fill);
        }
        if (!isCluster) await compare('alone', BY_HAND, []);
        expect(problems.slice(0, 30)).toEqual([]);
        expect(refused).toBeGreaterThan(isCluster ? 5 : 1000);
      },
    );
  },
);

/** A request that no server accepts has several faults, so the errors need not name the same one. */
function isSame(real: string, ours: string, union: string): boolean {
  if (union !== '' && !/^unknown (Redis )?command/i.test(real))
    return (ours === '') === (real === '');
  return ours === real;
}

async function docsOf(client: RespClient): Promise<[string, Doc][]> {
  await client.send('HELLO', 3);
  const docs = Object.entries<Doc>(plain(await client.send('COMMAND', 'DOCS')));
  await client.send('HELLO', 2);
  return docs.flatMap(([name, doc]) => Object.entries(doc.subcommands ?? { [name]: doc }));
}

/** The errors that each request causes, joined; '' for none. */
async function errorsOf(
  client: RespClient,
  context: Context,
  requests: string[][],
  fill: readonly string[],
): Promise<string[]> {
  const setups = requests.map((one) => [
    ['DEL', 'k1', 'k2', 'k3', '1', '2'],
    ...fillKeys(fill, one),
  ]);
  const batches = requests.map(context);
  const replies = await client.pipeline(batches.flatMap((batch, i) => [...setups[i], ...batch]));
  return batches.map(({ length }, i) =>
    replies
      .splice(0, setups[i].length + length)
      .slice(-length)
      .flatMap(({ reply }) => errorsIn(reply))
      .join(' / '),
  );
}

/** Without the prefixes that servers give the errors of scripts. */
function errorsIn(reply: Reply): string[] {
  if (reply.kind === 'array') return reply.items.flatMap(errorsIn);
  return reply.kind === 'error'
    ? [reply.text.replace(/^(ERR |@user_script: 1: )+/, '').trim()]
    : [];
}
