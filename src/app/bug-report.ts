/**
 * The crash report that a server writes to the server log. It has Redis's form, because tools and
 * people search for its headings:
 *
 *     === REDIS BUG REPORT START: Cut & paste starting from here ===
 *     the cause, the stack trace, INFO, the client list, the current client
 *     === REDIS BUG REPORT END. Make sure to include from START to END. ===
 *
 * The process may be in a broken state, so a section that throws is skipped.
 */
import os from 'node:os';
import { stackOf } from '../platform/stack-trace.js';
import { REDIS_VERSION, RESPD_VERSION } from '../platform/version.js';
import type { Args } from '../resp/args.js';
import type { ClientApi, ClientRegistry } from '../server/api/client.js';
import type { Log } from '../server/api/log.js';
import type { CrashCause, InfoApi } from '../server/api/server.js';
import { quoteBytes } from '../text/quote.js';

/** Arguments are truncated to this many bytes. */
const SHOWN_ARGUMENT = 128;
/** The most stack frames that are shown. */
const STACK_LINES = 50;

export interface BugReportParts {
  readonly log: Log;
  readonly info: InfoApi;
  readonly clients: ClientRegistry;
  /** `crash-log-enabled`: whether the report has more than the cause. */
  readonly detailed: boolean;
  /** `hide-user-data-from-log`: whether command arguments are omitted. */
  readonly hidesData: boolean;
  /** The client whose command ran last, and the command. */
  readonly current: { readonly client: ClientApi | undefined; readonly args: Args };
}

/** Writes the report. The caller ends the process. */
export function writeBugReport(cause: CrashCause, parts: BugReportParts): void {
  const { log } = parts;
  log.warning('=== REDIS BUG REPORT START: Cut & paste starting from here ===');
  for (const line of explain(cause)) log.warning(line);
  log.warning(`respd ${RESPD_VERSION}, Node.js ${process.version}, ${process.platform}`);
  if (parts.detailed) {
    chapter(log, 'STACK TRACE', () => stackTrace(cause));
    chapter(log, 'INFO OUTPUT', () => parts.info.render(['all']));
    chapter(log, 'CLIENT LIST OUTPUT', () => [...parts.clients.all()].map(clientLine).join('\n'));
    chapter(log, 'CURRENT CLIENT INFO', () => currentClient(parts));
  }
  log.warning('=== REDIS BUG REPORT END. Make sure to include from START to END. ===');
}

function chapter(log: Log, title: string, text: () => string): void {
  log.warning(`------ ${title} ------`);
  try {
    for (const line of text().split(/\r?\n/)) if (line !== '') log.warning(line);
  } catch (error) {
    log.warning(`(unavailable: ${(error as Error).message})`);
  }
}

function explain(cause: CrashCause): string[] {
  switch (cause.kind) {
    case 'signal': {
      const number = os.constants.signals[cause.signal];
      return [`Redis ${REDIS_VERSION} crashed by signal: ${number}, si_code: 0`];
    }
    case 'exception':
      return [`respd crashed with an uncaught exception: ${cause.error.message}`];
    case 'panic':
      return [
        '------------------------------------------------',
        '!!! Software Failure. Press left mouse button to continue',
        `Guru Meditation: ${cause.message}`,
      ];
    case 'assertion':
      return ['=== ASSERTION FAILED ===', `==> '${cause.expression}' is not true`];
    case 'out of memory':
      return [`Out Of Memory allocating ${cause.bytes} bytes!`];
  }
}

function stackTrace(cause: CrashCause): string {
  if (cause.kind === 'exception') return stackOf(cause.error);
  const limit = Error.stackTraceLimit;
  // An assignment would throw under --frozen-intrinsics.
  Reflect.set(Error, 'stackTraceLimit', STACK_LINES);
  const stack = stackOf(new Error('stack'));
  Reflect.set(Error, 'stackTraceLimit', limit);
  return stack.slice(stack.indexOf('\n') + 1);
}

function clientLine(client: ClientApi): string {
  return (
    `id=${client.id} addr=${client.addr} laddr=${client.laddr} fd=${client.transport.descriptor} ` +
    `name=${client.name} db=${client.db.index} qbuf=${client.queryBufferBytes} ` +
    `oll=${client.output.chunks} tot-mem=${client.memoryBytes} cmd=${client.lastCommand} ` +
    `user=${client.user.name} resp=${client.resp}`
  );
}

function currentClient({ current: { client, args }, hidesData }: BugReportParts): string {
  if (client === undefined) return '';
  const lines = [clientLine(client), `argc: '${args.count}'`];
  if (hidesData) return lines.join('\n');
  for (let i = 0; i < args.count; i++) {
    lines.push(`argv[${i}]: '${quoteBytes(args.view(i).subarray(0, SHOWN_ARGUMENT))}'`);
    // What follows may be a password.
    if (args.is(i, 'AUTH')) break;
  }
  return lines.join('\n');
}
