/** The subcommands of RESPD for the clock, data, faults, outages and the lifetime of a server. */

import type { EmbeddedServer } from '../../library/embedded-server.js';
import { checkedCall } from '../../library/helpers/checked-call.js';
import { testVariables } from '../remote/descriptor.js';
import { type Control, NODE } from './control.js';

const MATCH = '[COMMAND name] [KEY pattern] [TIMES count]';

const DATA: readonly Control[] = [
  {
    syntax: 'ADVANCE milliseconds:double',
    summary: 'Moves the clock forward.',
    parse({ controller, cursor }) {
      const ms = cursor.double();
      return () => controller.target.advance(ms);
    },
  },
  {
    syntax: 'RESET',
    summary:
      'Ends all faults and outages, takes back the jumps of a running clock, and returns to the initial data.',
    parse: (request) => () => request.controller.reset(),
  },
  {
    syntax: 'FLUSH',
    summary: 'Deletes the keys of all databases, and all search indexes.',
    parse: (request) => () => request.controller.target.flush(),
  },
  {
    syntax: 'SNAPSHOT name',
    summary: 'Keeps a copy of the data in memory. Returns its Unix time in milliseconds.',
    parse({ controller, cursor }) {
      const name = cursor.text();
      return () => {
        const copy = controller.target.snapshot();
        controller.snapshots.set(name, copy);
        return copy.takenMs;
      };
    },
  },
  {
    syntax: 'RESTORE name',
    summary: 'Replaces all data with that of a snapshot.',
    parse({ controller, cursor }) {
      const copy = controller.snapshots.get(cursor.text());
      if (copy === undefined) throw new TypeError('There is no such snapshot.');
      return () => controller.target.restore(copy);
    },
  },
  {
    syntax: `CALL ${NODE} db:int command [argument...]`,
    summary: 'Runs a command, unaffected by faults and ACLs.',
    needsControlPort: true,
    parse(request) {
      const { cursor, server } = request;
      const options = { db: cursor.int(), buffers: true, bigints: true };
      const words = request.rest(() => cursor.view());
      return () => checkedCall(server.direct, options, words);
    },
  },
  {
    syntax: `RECORD ${NODE}`,
    summary: 'Starts recording commands, and ends the previous recording. Returns an ID.',
    parse: (request) => () => request.controller.recordings.add(request.server.record()),
  },
  {
    syntax: 'RECORDED id:int',
    summary: 'Returns the commands of a recording.',
    parse({ controller, cursor }) {
      const id = cursor.int();
      return () => controller.recordings.find(id);
    },
  },
  {
    syntax: `WAITFOR ${NODE} [CONNECTED count:int] [BLOCKED count:int] [SUBSCRIBED count:int] [TIMEOUT milliseconds:int]`,
    summary: 'Waits until the server has at least these numbers of clients.',
    needsControlPort: true,
    parse(request) {
      const names = ['connected', 'blocked', 'subscribed', 'timeout'] as const;
      const { timeout, ...counts } = request.options([], names);
      return () => request.server.waitFor({ ...counts, timeoutMs: timeout });
    },
  },
];

const FAULTS: readonly Control[] = [
  {
    syntax: `FAIL ${NODE} ${MATCH} [ERROR message]`,
    summary: 'Makes the next matching commands fail. TIMES may be inf. Returns an ID.',
    parse(request) {
      const options = request.options(['command', 'key', 'error'], ['times']);
      return () => request.controller.inject(request.servers, (server) => server.fail(options));
    },
  },
  {
    syntax: `HANG ${NODE} ${MATCH}`,
    summary: 'Holds the next matching commands until the fault ends. Returns an ID.',
    parse(request) {
      const options = request.options(['command', 'key'], ['times']);
      return () => request.controller.inject(request.servers, (server) => server.hang(options));
    },
  },
  {
    syntax: `DELAY ${NODE} milliseconds:double ${MATCH}`,
    summary: 'Delays the replies to the next matching commands. Returns an ID.',
    parse(request) {
      const ms = request.cursor.double();
      const options = { ms, ...request.options(['command', 'key'], ['times']) };
      return () => request.controller.inject(request.servers, (server) => server.delay(options));
    },
  },
  {
    syntax: 'END [id:int]',
    summary: 'Ends one fault, or all.',
    parse({ controller, cursor }) {
      if (!cursor.hasNext) return () => controller.endFaults();
      const id = cursor.int();
      return () => controller.endFault(id);
    },
  },
];

/** @param flag an optional keyword; `act` is told whether it was given */
function outage(
  name: string,
  summary: string,
  act: (server: EmbeddedServer, hasFlag: boolean) => Promise<void>,
  flag?: string,
): Control {
  return {
    syntax: `${name} ${NODE}${flag ? ` [${flag}]` : ''}`,
    summary,
    needsControlPort: true,
    parse({ cursor, servers }) {
      const hasFlag = flag !== undefined && cursor.take(flag);
      return async () => void (await Promise.all(servers.map((server) => act(server, hasFlag))));
    },
  };
}

const OUTAGES: readonly Control[] = [
  outage('KILL', 'Closes all connections and ports, as a crash would.', (server) => server.kill()),
  outage(
    'RESTART',
    'Starts the server again on the same ports, with its data or EMPTY.',
    (server, isEmpty) => server.restart({ data: !isEmpty }),
    'EMPTY',
  ),
  outage('PAUSE', 'Freezes the server. Its connections stay open.', (server) => server.pause()),
  outage('RESUME', 'Resumes a paused server.', (server) => server.resume()),
  outage('DISCONNECT', 'Closes all connections.', (server) => server.dropConnections()),
];

const LIFETIME: readonly Control[] = [
  {
    syntax: 'CREATE',
    summary: 'Starts and holds another server with the same options. Returns its variables.',
    needsControlPort: true,
    parse: (request) => async () => {
      const variables = Object.entries(testVariables(await request.owner.create(request.client)));
      return new Map(variables.filter(([, value]) => value !== undefined));
    },
  },
  {
    syntax: 'HOLD',
    summary: 'Keeps a shared server running until this connection closes.',
    needsControlPort: true,
    parse: (request) => () => request.owner.hold(request.client),
  },
  {
    syntax: 'DRAIN',
    summary:
      'Waits up to 30 seconds for all clients to leave, unless another user holds the server.',
    needsControlPort: true,
    parse: (request) => () => request.owner.drain(request.client),
  },
  {
    syntax: 'DRAINED',
    summary: 'Returns 1 if DRAIN would reply at once, and otherwise 0.',
    needsControlPort: true,
    parse: (request) => () => request.owner.isDrained(request.client).then(Number),
  },
  {
    syntax: 'CONNECTIONS',
    summary: 'Returns the number of connections accepted so far.',
    needsControlPort: true,
    parse: (request) => () => request.owner.connections(),
  },
  {
    syntax: `UI ${NODE}`,
    summary: 'Opens the web UI, unless it is open. Returns its URL.',
    needsControlPort: true,
    parse:
      ({ server }) =>
      () =>
        server.openWebUi().then(() => server.webUrl),
  },
  {
    syntax: 'RELEASE',
    summary: 'Ends a HOLD. If it was the last, replies once the shared server has shut down.',
    needsControlPort: true,
    parse: (request) => () => request.owner.release(request.client),
  },
];

export const SERVER_CONTROLS = [...DATA, ...FAULTS, ...OUTAGES, ...LIFETIME];
