/**
 * BACKUP: produces files that hold the dataset at a chosen instant (see
 * persistence/backup.ts).
 */
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { replyFields } from '../reply-fields.js';
import { describeSubcommands } from '../usage.js';
import { helpCommand } from './help.js';

const COMMON = { since: '8.10.0', group: 'server', complexity: 'O(1)', arity: 2 } as const;

function step(method: 'start' | 'seal' | 'abort' | 'cleanUp', summary: string): CommandSpec {
  return {
    ...COMMON,
    name: method.toLowerCase(),
    summary,
    flags: ['admin', 'noscript', 'no_async_loading'],
    reply: 'OK',
    run({ reply, server }: Call) {
      server.backup[method]();
      reply.ok();
    },
  };
}

const SUBCOMMANDS: readonly CommandSpec[] = [
  step('start', 'Starts a backup: takes a snapshot and records the writes that follow.'),
  step('seal', 'Completes the backup, so that it holds the dataset as of now.'),
  step('abort', 'Cancels a backup that is not sealed yet.'),
  step('cleanUp', 'Removes the files of a sealed backup.'),
  {
    ...COMMON,
    name: 'status',
    summary: 'Returns the state of the backup.',
    flags: ['admin', 'stale'],
    reply: { mapOf: 'any' },
    run({ reply, server }: Call) {
      const { error, sealedMs, startedMs, state } = server.backup;
      const seconds = (ms: number) => String(Math.floor(ms / 1000));
      replyFields(reply, {
        state,
        error,
        start_time: seconds(startedMs),
        end_time: seconds(sealedMs),
      });
    },
  },
  {
    ...COMMON,
    name: 'list',
    summary: 'Returns the paths of the backup files that are ready to be copied.',
    flags: ['admin', 'stale'],
    reply: { arrayOf: 'bulk' },
    run({ reply, server }: Call) {
      reply.bulkTexts(server.backup.files.map((path) => Buffer.from(path).toString('latin1')));
    },
  },
];

export const backup: CommandSpec = {
  ...COMMON,
  name: 'backup',
  summary: 'Takes an online backup.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [
    ...SUBCOMMANDS,
    helpCommand('BACKUP', COMMON.since, [], () => describeSubcommands(SUBCOMMANDS)),
  ],
};
