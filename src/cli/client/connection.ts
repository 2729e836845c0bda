/** Opens the client's connections: TCP, TLS or a Unix socket, and then AUTH, SELECT and HELLO. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { connect, isIP, type Socket } from 'node:net';
import { join } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { readAfterBrokenPipe } from '../../platform/sockets.js';
import { type Argument, CommandError, Link } from '../../server/network/link.js';
import { systemErrorText } from '../../text/system-error.js';
import type { ClientOptions } from './client-options.js';

const KEEPALIVE_MS = 15_000;
export const MAX_REDIRECTIONS = 16;

/** The commands that set up a new connection, by lower-case name. */
export type Handshake = Map<string, readonly Argument[]>;

/** A connection could not be established. */
export class ConnectError extends CommandError {
  /** @param report the message in redis-cli's wording */
  constructor(
    cause: Error & { readonly code?: string },
    readonly report: string,
  ) {
    super(`CLOSED ${cause.message || cause.code}`);
  }
}

/** The server has refused a command of the handshake. */
export class HandshakeError extends CommandError {
  readonly report: string;
  readonly isOfSelect: boolean;

  constructor({ message }: Error, [name, first]: readonly Argument[]) {
    super(message);
    this.isOfSelect = /^select$/i.test(String(name));
    // Never show the password.
    const command = /^auth$/i.test(String(name)) ? 'AUTH' : `${name} ${first}`;
    this.report = `${command} failed: ${message}`;
  }
}

export function addressOf({ host, path, port }: ClientOptions): string {
  return path || `${host}:${port}`;
}

/** The message that redis-cli prints for an error of a connection or a command. */
export function reportOf(error: CommandError): string {
  if (error instanceof ConnectError || error instanceof HandshakeError) return error.report;
  if (error.code !== 'CLOSED') return `Error: ${error.message}`;
  const reason = error.message.slice('CLOSED '.length).trim();
  if (reason === 'the connection has ended') return 'Error: Server closed the connection';
  const code = /\bE[A-Z]+\b/.exec(reason)?.[0];
  return `Error: ${systemErrorText({ code, message: reason })}`;
}

export function handshakeOf(options: ClientOptions): Handshake {
  const { clientName, db, password, user } = options;
  const handshake: Handshake = new Map();
  const logsIn =
    options.program === 'respd cli' ? Boolean(password || user) : password !== undefined;
  if (logsIn) handshake.set('auth', ['AUTH', ...(user === '' ? [] : [user]), password ?? '']);
  if (db !== 0) handshake.set('select', ['SELECT', db]);
  if ((options.protocol ?? (options.format?.endsWith('json') ? 3 : 2)) === 3)
    handshake.set('hello', ['HELLO', 3]);
  if (clientName !== '') handshake.set('client', ['CLIENT', 'SETNAME', clientName]);
  return handshake;
}

/** @throws HandshakeError at the first refusal; CommandError if the connection ends */
export async function shakeHands(
  link: Pick<Link, 'command' | 'isOpen'>,
  handshake: Handshake,
): Promise<void> {
  // The other commands may need the authentication that AUTH or HELLO provides.
  for (const name of ['auth', 'hello', 'select', 'client']) {
    const words = handshake.get(name);
    if (words === undefined) continue;
    await link.command(...words).catch((error: Error) => {
      throw link.isOpen ? new HandshakeError(error, words) : error;
    });
  }
}

/**
 * Connects and sends the handshake.
 * @param onLink receives the link while it is still connecting, so that it can be closed early
 * @throws CommandError
 */
export async function openConnection(
  options: ClientOptions,
  onLink?: (link: Link) => void,
): Promise<{ link: Link; socket: Socket }> {
  const connection = await dial(options, (socket) => {
    const link = new Link(socket);
    onLink?.(link);
    return { link, socket };
  });
  try {
    await shakeHands(connection.link, handshakeOf(options));
  } catch (error) {
    connection.link.close();
    throw error;
  }
  return connection;
}

/**
 * @param wrap receives the socket while it is still connecting
 * @returns the result of `wrap`, once the socket is connected
 * @throws ConnectError
 */
export async function dial<T>(options: ClientOptions, wrap: (socket: Socket) => T): Promise<T> {
  const { connectTimeoutMs, path, port } = options;
  const server = options.program === 'valkey-cli' ? 'Valkey' : 'Redis';
  const usesTls = options.usesTls && path === '';
  const host = await preferredAddress(options);
  let isNegotiating = usesTls;
  try {
    const socket = usesTls
      ? process.getBuiltinModule('node:tls').connect({ host, port, ...tlsOptions(options) })
      : connect(path === '' ? { host, port } : { path });
    isNegotiating = false;
    socket.setNoDelay(true).setKeepAlive(true, KEEPALIVE_MS).setTimeout(connectTimeoutMs);
    readAfterBrokenPipe(socket);
    const wrapped = wrap(socket);
    await new Promise((resolve, reject) => {
      socket.once('connect', () => {
        isNegotiating = usesTls;
      });
      socket.once(usesTls ? 'secureConnect' : 'connect', resolve);
      socket.once('timeout', () => socket.destroy(new Error('Connection timed out')));
      socket.once('error', reject);
      socket.once('close', () => reject(new Error('the connection has ended')));
    });
    socket.setTimeout(0);
    return wrapped;
  } catch (error) {
    const prefix = isNegotiating
      ? 'Could not negotiate a TLS connection'
      : `Could not connect to ${server} at ${addressOf(options)}`;
    throw new ConnectError(error as Error, `${prefix}: ${systemErrorText(error).trim()}`);
  }
}

/** Applies -4 or -6. A host without such an address is resolved as usual. */
async function preferredAddress({ family, host }: ClientOptions): Promise<string> {
  if (family === undefined) return host;
  const { lookup } = process.getBuiltinModule('node:dns/promises');
  return (await lookup(host, family).catch(() => undefined))?.address ?? host;
}

function tlsOptions(options: ClientOptions): ConnectionOptions {
  const { caDirectory, caFile, certFile, host, keyFile } = options;
  const read = (file: string) => (file === '' ? undefined : readFileSync(file));
  const authorities = (caDirectory === '' ? [] : readdirSync(caDirectory))
    .map((name) => join(caDirectory, name))
    .filter((file) => /\.(\d+|pem|crt)$/.test(file) && statSync(file).isFile())
    .concat(caFile || []);
  return {
    ca: caFile || caDirectory ? authorities.map((file) => readFileSync(file)) : undefined,
    cert: read(certFile),
    key: read(keyFile),
    servername: options.serverName || (isIP(host) === 0 ? host : undefined),
    ciphers: [options.cipherSuites, options.ciphers].filter(Boolean).join(':') || undefined,
    rejectUnauthorized: !options.isInsecure,
    // redis-cli verifies the certificate chain but not the host name. Health checks rely on that
    // when they connect to 127.0.0.1.
    ...(options.program !== 'respd cli' && { checkServerIdentity: () => undefined }),
  };
}
