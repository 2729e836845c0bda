/** The interface of the client's tools. */
import type { Socket } from 'node:net';
import type { Link } from '../../../server/network/link.js';
import type { ClientOptions } from '../client-options.js';
import type { Stdio } from '../stdio.js';

export interface ToolContext {
  /** Connected and authenticated. A tool that reconnects replaces it, and `socket`. */
  link: Link;
  socket: Socket;
  readonly options: ClientOptions;
  readonly stdio: Stdio;
}

/** @returns the exit status @throws UsageError, CommandError */
export type Tool = (context: ToolContext) => Promise<number>;
