/** DUMP: serializes a value for RESTORE, on this or another server. */
import { returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';

export const dump: CommandSpec = {
  name: 'dump',
  summary: "Serializes a key's value in the format that RESTORE reads.",
  since: '2.6.0',
  group: 'generic',
  complexity: 'O(N*M) for a value of N elements with M bytes each on average.',
  arity: 2,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key',
  tips: ['nondeterministic_output'],
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const e = call.read(1);
    if (e === 0) {
      call.reply.nil();
      return;
    }
    const payload = call.server.payloads.serialize(call.db, e);
    call.reply.bulk(payload, 0, payload.length);
    returnBuffer(payload);
  },
};
