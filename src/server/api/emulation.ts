/** The server that `emulate` names, as the gate, scripts and commands see it (app/emulation). */

import type { ScriptFailure } from '../../lua/host/engine.js';
import type { Args } from '../../resp/args.js';
import type { Versions } from '../config/server-versions.js';
import type { EmulatedServer } from '../config/types/emulated-server.js';
import { type ClientApi, ClientGate } from './client.js';
import type { Command, CommandListing } from './command-table.js';

/** The LIB-NAME of the web UI's connections. */
export const WEB_LIBRARY = 'respd-web';

/** Whether it is the web UI of this server, or of another node. */
export function isWebUi({ gate, libName }: ClientApi): boolean {
  return (gate & ClientGate.Uncounted) !== 0 || libName === WEB_LIBRARY;
}

export interface ScriptDialect {
  /** As in `LuaEngineOptions`. */
  readonly isRedis6: boolean;
  /** Whether the scripts of EVAL are never evicted. */
  readonly keepsAll: boolean;
  /** Formats a number that is passed to a command, if the server does that differently. */
  readonly formatNumber: ((n: number) => string) | undefined;
  /** The reply for an uncaught error whose position is known. */
  errorOf(failure: ScriptFailure, name: string): string;
}

export interface EmulationApi {
  readonly scripts: ScriptDialect;
  readonly server: EmulatedServer;
  /** The commands and modules that the server has. */
  readonly commands: CommandListing;
  /** How its scripts' environment differs from respd's (`LuaEngineOptions.changes`). */
  readonly luaChanges: Readonly<Record<string, string | number | undefined>>;
  is(versions: Versions): boolean;
  /** False for a master, the AOF, the test controls and the web UI. */
  appliesTo(client: ClientApi): boolean;
  /** The error for an unknown command, or for an unknown subcommand of a known one. */
  unknown(args: Args): string;
  /** An error of the gate, in the server's words. */
  reworded(error: string, args: Args): string;
  /** The error with which the server rejects a request before it runs or queues it, if any. */
  refusal(client: ClientApi, command: Command, args: Args): string | undefined;
  /** The same for a request of a script. `command` is undefined if respd lacks it too. */
  scriptRefusal(client: ClientApi, command: Command | undefined, args: Args): string | undefined;
}
