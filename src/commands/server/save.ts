/** SAVE, BGSAVE and LASTSAVE: writing the RDB file. */
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';

const SAVE_FAILED = new ReplyError('ERR');
const SAVING_ALREADY = new ReplyError('ERR Background save already in progress');
const NOT_SAVING = new ReplyError(
  'ERR Background saving is currently not in progress or scheduled',
);
const REWRITING = new ReplyError(
  "ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order " +
    'to schedule a BGSAVE whenever possible.',
);

export const save: CommandSpec = {
  name: 'save',
  summary: 'Writes the RDB file, blocking all clients until it is done.',
  since: '1.0.0',
  group: 'server',
  complexity: 'O(N), with N the number of keys saved.',
  arity: 1,
  flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
  reply: 'OK',
  run({ reply, server }: Call) {
    if (server.persistence.isSaving) throw SAVING_ALREADY;
    if (!server.persistence.save()) throw SAVE_FAILED;
    reply.ok();
  },
};

export const bgsave: CommandSpec = {
  name: 'bgsave',
  summary: 'Writes a point-in-time snapshot to the RDB file in the background.',
  since: '1.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: -1,
  flags: ['admin', 'noscript', 'no_async_loading'],
  args: '[operation: SCHEDULE@3.2.2|CANCEL@valkey-8.1.0]',
  history: [
    ['3.2.2', 'Takes `SCHEDULE`.'],
    ['8.1.0', 'Takes `CANCEL`, as in Valkey.'],
  ],
  reply: {
    oneOf: [
      { const: 'Background saving started' },
      { const: 'Background saving scheduled' },
      { const: 'Background saving cancelled' },
      { const: 'Scheduled background saving cancelled' },
    ],
  },
  run({ args, canBlock, reply, server }: Call) {
    if (args.count === 2 && args.is(1, 'CANCEL')) {
      const cancelled = server.persistence.cancelSave();
      if (cancelled === undefined) throw NOT_SAVING;
      reply.status(
        cancelled === 'running'
          ? 'Background saving cancelled'
          : 'Scheduled background saving cancelled',
      );
      return;
    }
    const waits = args.count === 2 && args.is(1, 'SCHEDULE');
    if (args.count > 1 && !waits) throw SYNTAX_ERROR;
    switch (server.persistence.saveInBackground(waits, !canBlock)) {
      case 'started':
        reply.status('Background saving started');
        return;
      case 'scheduled':
        reply.status('Background saving scheduled');
        return;
      case 'saving already':
        throw SAVING_ALREADY;
      case 'rewriting':
        throw REWRITING;
      case 'failed':
        throw SAVE_FAILED;
    }
  },
};

export const lastsave: CommandSpec = {
  name: 'lastsave',
  summary: 'Returns the Unix time at which the RDB file was last saved.',
  since: '1.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 1,
  flags: ['loading', 'stale', 'fast'],
  categories: ['admin', 'dangerous'],
  tips: ['nondeterministic_output'],
  reply: 'integer',
  run({ reply, server }: Call) {
    reply.int(Math.floor(server.persistence.lastSaveMs / 1000));
  },
};
