/** Nested commands: the outer command resumes with its state intact. */
import { expect, test } from 'vitest';
import { Keyspace } from '../../../src/keyspace/keyspace.js';
import { Args } from '../../../src/resp/args.js';
import { ReplyWriter } from '../../../src/resp/reply-writer.js';
import { Call } from '../../../src/server/api/call.js';
import type { ClientApi } from '../../../src/server/api/client.js';
import type { Command } from '../../../src/server/api/command-table.js';
import type { ServerApi } from '../../../src/server/api/server.js';

/** Fields that all commands share, as opposed to the state of the running command. */
const SHARED = ['accessRule', 'dirty', 'keyspace', 'propagating', 'rewritten', 'server'];

test.each(['is done', 'fails'])(
  'the call state is restored after a nested command that %s',
  (end) => {
    const keyspace = new Keyspace({ databases: 2, random: () => 0.5 });
    const call = new Call({} as ServerApi, keyspace, new ReplyWriter());
    Object.assign(call, {
      args: Args.from(['outer']),
      client: {} as ClientApi,
      command: {} as Command,
      db: keyspace.databases[0],
      rewritten: undefined,
    });
    const before = { ...call };
    const nest = () =>
      call.nested(() => {
        for (const name of Object.keys(call)) {
          if (!SHARED.includes(name)) Object.assign(call, { [name]: 'changed' });
        }
        if (end === 'fails') throw new Error('failed');
        return 7;
      });
    if (end === 'fails') expect(nest).toThrow('failed');
    else expect(nest()).toBe(7);
    expect({ ...call }).toEqual(before);
  },
);
