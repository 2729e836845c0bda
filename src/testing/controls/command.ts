/**
 * RESPD, the command of the test controls. A subcommand blocks its client and runs in a later turn, because
 * moving the clock or replacing the data is not possible inside a command.
 */
import { helpCommand } from '../../commands/server/help.js';
import { describeSubcommands } from '../../commands/usage.js';
import { nextTurn } from '../../library/until.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { Client } from '../../server/clients/client.js';
import { toLatin1 } from '../../server/config/config-text.js';
import { errorText } from '../remote/errors.js';
import { type Control, type ControlOwner, NODE, Request } from './control.js';
import { DEPLOYMENT_CONTROLS } from './deployment-controls.js';
import { SERVER_CONTROLS } from './server-controls.js';

const NEEDS_CONTROL_PORT = new ReplyError(
  'ERR This subcommand works only on the control port. Connect to RESPD_CONTROL_URL',
);
const COMMON = {
  since: '7.2.0',
  group: 'server',
  complexity: 'Depends on the subcommand.',
  arity: -2,
  reply: 'any',
} as const satisfies Partial<CommandSpec>;

export function controlCommand(owner: ControlOwner, isControlPort: boolean): CommandSpec {
  const subcommands = [...SERVER_CONTROLS, ...DEPLOYMENT_CONTROLS].map((control): CommandSpec => {
    const { needsControlPort, summary, syntax } = control;
    const name = syntax.split(' ', 1)[0]!;
    return {
      ...COMMON,
      name: name.toLowerCase(),
      summary: needsControlPort ? `${summary} Control port only.` : summary,
      args: syntax.slice(name.length + 1),
      flags: ['admin', 'noscript', 'loading', 'stale', 'no_multi', 'allow_busy'],
      traits: ['UsesConnection'],
      run(call: Call) {
        if (needsControlPort && !isControlPort) throw NEEDS_CONTROL_PORT;
        if (!call.canBlock)
          throw new ReplyError('ERR RESPD is not allowed where a command cannot block');
        void runLater(owner, control, call);
      },
    };
  });
  const help = helpCommand('RESPD', COMMON.since, [], () => describeSubcommands(subcommands));
  return {
    ...COMMON,
    name: 'respd',
    summary: 'Controls the clock, data and faults of a server for tests.',
    flags: [],
    traits: ['TestControl'],
    subcommands: [...subcommands, help],
  };
}

async function runLater(owner: ControlOwner, control: Control, call: Call): Promise<void> {
  const client = call.client as Client;
  const cursor = new ArgCursor(call.args.copy(), 2);
  client.block({ kind: 'async', isAnsweredFirst: true });
  await nextTurn();
  try {
    const act = control.parse(new Request(owner, client, cursor, control.syntax.includes(NODE)));
    if (cursor.hasNext) throw SYNTAX_ERROR;
    const result = await act();
    client.unblock((reply) => write(reply, result));
  } catch (error) {
    const text = error instanceof ReplyError ? error : toLatin1(errorText(error as Error));
    client.unblock((reply) => reply.error(text));
  }
}

function write(reply: ReplyWriter, value: unknown): void {
  if (value === undefined) reply.ok();
  else if (value === null) reply.nil();
  else if (typeof value === 'number') reply.int(value);
  else if (typeof value === 'bigint') reply.int64(value);
  else if (typeof value === 'string') reply.bulkUtf8(value);
  else if (Buffer.isBuffer(value)) reply.bulk(value, 0, value.length);
  else if (value instanceof Map) {
    reply.map(value.size);
    for (const item of [...value].flat()) write(reply, item);
  } else {
    reply.array((value as unknown[]).length);
    for (const item of value as unknown[]) write(reply, item);
  }
}
