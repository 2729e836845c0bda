/**
 * MONITOR: sends a line for every command to the monitoring clients, in execution order.
 * Corresponds to Redis's replicationFeedMonitors.
 *
 *     1795265160.570440 [0 127.0.0.1:44362] "set" "k" "a \"word\"\n"
 *     seconds.micros     | the client        the request with C-style quoting, secrets redacted
 *                        the client's database after the command
 *
 * A command is reported after it has run, so EXEC appears after its queued commands. A blocking
 * command is reported when it blocks, and not again when it is served. Commands flagged `admin` are
 * not reported. Commands that run a script (`skip_monitor`) are reported before the script's own
 * commands.
 *
 * The gate bit is set only while there are monitors, so otherwise there is no overhead. As in
 * Redis, a monitor counts as a kind of replica and may not access the keyspace.
 */
import type { Args } from '../../resp/args.js';
import { quotedLength, writeQuoted } from '../../text/quote.js';
import { type ClientApi, ClientFlag, ClientGate } from '../api/client.js';
import { type Command, CommandBit } from '../api/command-table.js';
import type { MonitorsApi } from '../api/monitors.js';
import type { Client } from '../clients/client.js';
import type { ServerClock } from '../clock/clock.js';
import { type Gate, ServerGate } from '../execution/gate.js';
import type { Pushes } from '../execution/pushes.js';
import { REDACTED, redactedArgs } from './redacted-args.js';

const MONITOR_FLAGS = ClientFlag.Monitor | ClientFlag.Replica;
/** Monitors with one of these flags receive nothing. */
const SILENT = ClientFlag.ReplyOff | ClientFlag.CloseAfterReply;
const NOT_REPORTED = CommandBit.Admin | CommandBit.SkipMonitor;
/** The origin shown for commands called by a script, whatever its language. */
const SCRIPT = 'lua';
/** The suffix after a Unix socket's path in a client's address. */
const NO_PORT = ':0';
const SPACE = 32;
const LINE_END = Buffer.from('\r\n');

export class Monitors implements MonitorsApi {
  private readonly clients = new Set<Client>();

  constructor(
    private readonly gate: Gate,
    private readonly pushes: Pushes,
    private readonly clock: ServerClock,
  ) {}

  add(client: ClientApi): void {
    client.flags |= MONITOR_FLAGS;
    this.clients.add(client as Client);
    this.gate.set(ServerGate.Monitored, true);
  }

  remove(client: ClientApi): void {
    if (!this.clients.delete(client as Client)) return;
    client.flags &= ~MONITOR_FLAGS;
    if (this.clients.size === 0) this.gate.set(ServerGate.Monitored, false);
  }

  /** Reports a command that has run. @param isInScript whether the client's script called it */
  tell(client: ClientApi, command: Command, args: Args, isInScript: boolean): void {
    if ((command.bits & NOT_REPORTED) !== 0) return;
    this.send(client, isInScript ? SCRIPT : origin(client), command, args);
  }

  /** Reports a command that is about to run a script. */
  feedFromScript(client: ClientApi, command: Command, args: Args): void {
    this.send(client, origin(client), command, args);
  }

  private send(client: ClientApi, by: string, command: Command, args: Args): void {
    if (this.clients.size === 0) return;
    const line = this.line(client, by, command, args);
    // The web UI's monitors do not see the web UI's sessions. All other monitors do.
    const webUi = client.gate & ClientGate.Uncounted;
    for (const monitor of this.clients) {
      if ((monitor.flags & SILENT) === 0 && (monitor.gate & webUi) === 0)
        this.pushes.push(monitor, line);
    }
  }

  /** Built as a Buffer, because a large quoted value may exceed the maximum string length. */
  private line(client: ClientApi, by: string, command: Command, args: Args): Buffer {
    const redacted = redactedArgs(command, args);
    const shown = (i: number) => (redacted.includes(i) ? REDACTED : args.view(i));
    const head = `+${this.time()} [${client.db.index} ${by}]`;
    let length = head.length + LINE_END.length;
    for (let i = 0; i < args.count; i++) length += 1 + quotedLength(shown(i));
    const line = Buffer.allocUnsafe(length);
    let at = line.write(head, 'latin1');
    for (let i = 0; i < args.count; i++) {
      line[at] = SPACE;
      at = writeQuoted(shown(i), line, at + 1);
    }
    line.set(LINE_END, at);
    return line;
  }

  private time(): string {
    const micros = this.clock.unixMicros();
    const fraction = String(micros % 1_000_000).padStart(6, '0');
    return `${Math.floor(micros / 1_000_000)}.${fraction}`;
  }
}

/** The client's address, as MONITOR shows it. */
function origin({ addr, flags }: ClientApi): string {
  if ((flags & ClientFlag.UnixSocket) === 0) return addr;
  return `unix:${addr.endsWith(NO_PORT) ? addr.slice(0, -NO_PORT.length) : addr}`;
}
