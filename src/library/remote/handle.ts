/**
 * The implementation of `TestServer`: the client of the control channel (protocol.ts). It loads no server code
 * and uses no timers. It looks up the server on each use, so it can be imported before the setup has run.
 */
import { connect } from 'node:net';
import {
  CONTROL_HOST,
  currentDescriptor,
  parse,
  type Request,
  type Response,
  serialize,
} from './protocol.js';
import type { TestFault, TestServer } from './types.js';

const ERROR_CLASSES: Record<string, ErrorConstructor> = { TypeError, RangeError };

/** Each request waits for the previous one, so that calls without `await` keep their order. */
let previous: Promise<unknown> = Promise.resolve();

export const handle: TestServer = {
  get url() {
    return currentDescriptor().url;
  },
  get port() {
    return currentDescriptor().port;
  },
  get tlsPort() {
    return currentDescriptor().tlsPort;
  },
  get httpPort() {
    return currentDescriptor().httpPort;
  },
  get caFile() {
    return currentDescriptor().caFile;
  },
  reset: () => request('reset'),
  flush: () => request('flush'),
  advance: (ms) => request('advance', ms),
  keys: (...args) => request('keys', ...args),
  call: (...args) => request('call', ...args),
  callWith: (...args) => request('callWith', ...args),
  snapshot: () => request('snapshot'),
  restore: (snapshot) => request('restore', snapshot),
  async record() {
    const id = await request('record');
    return { commands: () => request('commands', id) };
  },
  fail: (options) => inject('fail', options),
  hang: (options) => inject('hang', options),
  delay: (options) => inject('delay', options),
  waitFor: (counts) => request('waitFor', counts),
  kill: () => request('kill'),
  restart: (options) => request('restart', options),
  pause: () => request('pause'),
  resume: () => request('resume'),
  dropConnections: () => request('dropConnections'),
};

async function inject(method: string, options: unknown): Promise<TestFault> {
  const id = await request(method, options);
  const end = () => request<void>('end', id);
  return { end, [Symbol.asyncDispose]: end };
}

async function request<Result>(...message: Request): Promise<Result> {
  const { controlPort, secret } = currentDescriptor();
  const data = secret + serialize(message);
  const response = previous.then(() => exchange(controlPort, data));
  // A later call may be the one that fulfills the condition of `waitFor`.
  if (message[0] !== 'waitFor') previous = response;
  const { result, error } = await response;
  if (error === undefined) return result as Result;
  const { name, message: text, ...details } = error;
  throw Object.assign(new (ERROR_CLASSES[name] ?? Error)(text), { name }, details);
}

/** Never rejects: a failure of the connection becomes an error response. */
function exchange(port: number, data: string): Promise<Response> {
  return new Promise((resolve) => {
    let json = '';
    let failure: string | undefined;
    connect(port, CONTROL_HOST)
      .setEncoding('utf8')
      .on('data', (chunk) => {
        json += chunk;
      })
      .on('error', ({ message }) => {
        failure = message;
      })
      .on('close', () => {
        try {
          resolve(parse<Response>(json));
        } catch {
          const message = `The server of the respd setup is not reachable (${failure ?? 'no response'}). The test run that started it may have ended.`;
          resolve({ error: { name: 'Error', message } });
        }
      })
      .end(data);
  });
}
