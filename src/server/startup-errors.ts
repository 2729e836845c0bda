/**
 * The errors of a server that cannot start, other than ConfigError. They are part of the public API. This file
 * imports nothing, because the handles to other threads rebuild these errors without loading the server.
 */

/** The server cannot listen on an address, for example because the port is in use. */
export class ListenError extends Error {
  /** The system's error code, such as 'EADDRINUSE' or 'EACCES', or 'LISTEN_FAILED' if there is none. */
  readonly code: string;
  /** The address, or the path of the Unix socket. */
  readonly address: string;
  /** The problem, without the address. */
  readonly reason: string;
  /** What the address is for. 'cluster' is the cluster bus, and 'synchronous' is `synchronous-port`. */
  readonly kind: 'tcp' | 'tls' | 'unix' | 'cluster' | 'synchronous' | 'http';
  readonly host: string | undefined;
  readonly port: number | undefined;

  constructor(
    address: string,
    reason: string,
    kind: ListenError['kind'],
    { cause, host, port }: { cause?: unknown; host?: string | undefined; port?: number } = {},
  ) {
    super(`Failed listening on ${address}: ${reason}`, { cause });
    this.name = 'ListenError';
    this.code = (cause as NodeJS.ErrnoException | undefined)?.code ?? 'LISTEN_FAILED';
    this.address = address;
    this.reason = reason;
    this.kind = kind;
    this.host = host;
    this.port = port;
  }
}

/** A certificate, a key or another TLS setting cannot be used. The message gives the cause. */
export class TlsConfigError extends Error {
  override readonly name = 'TlsConfigError';
  readonly code = 'BAD_TLS_CONFIG';
}

/** The data cannot be loaded, so the server cannot start. */
export class LoadError extends Error {
  override readonly name = 'LoadError';
  readonly code = 'LOAD_FAILED';
  /** The final message for the server log. The details have already been logged. */
  readonly lastWords: string | undefined;

  constructor(reason: string, lastWords: string | undefined) {
    super(reason);
    this.lastWords = lastWords;
  }
}
