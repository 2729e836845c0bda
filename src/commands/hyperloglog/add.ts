/**
 * PFADD and PFMERGE: the commands that modify a HyperLogLog.
 *
 * Both invalidate the cached cardinality, and both emit the `pfadd` keyspace event.
 */
import {
  emptyRegisters,
  forgetCount,
  isDense,
  mergeInto,
  Outcome,
} from '../../datastructs/hyperloglog/hyperloglog.js';
import { EventClass } from '../../keyspace/event-classes.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { allKeys, oneKey } from '../key-specs.js';
import { addEmpty, CORRUPTED, edit, openChecked, storeEdited } from './store.js';

export const pfadd: CommandSpec = {
  name: 'pfadd',
  summary: 'Adds elements to a HyperLogLog, creating it if needed.',
  since: '2.8.9',
  group: 'hyperloglog',
  complexity: 'O(1) per element.',
  arity: -2,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'insert'])],
  args: 'key [element]...',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const { args, reply } = call;
    const found = call.write(1);
    if (found !== 0) openChecked(call, found);
    const e = found !== 0 ? found : addEmpty(call, 1);
    const sparseMax = call.server.config.values['hll-sparse-max-bytes'];
    const hll = edit(call, e);
    let updates = found === 0 ? 1 : 0;
    let end = 2;
    for (; end < args.count; end++) {
      const outcome = hll.add(args.buf, args.off(end), args.len(end), sparseMax);
      if (outcome === Outcome.Corrupted) break;
      if (outcome === Outcome.Changed) updates++;
    }
    storeEdited(call, e);
    if (updates > 0) {
      forgetCount(call.db.buf, call.db.off);
      call.changed(1, EventClass.String, 'pfadd');
      call.dirty += updates - 1;
    }
    if (end === args.count) reply.int(updates > 0 ? 1 : 0);
    else {
      // The elements before the corruption stay, so replicas and the AOF need them too.
      if (updates > 0) call.propagateRequest(Array.from({ length: end }, (_, i) => args.view(i)));
      reply.error(CORRUPTED);
    }
  },
};

export const pfmerge: CommandSpec = {
  name: 'pfmerge',
  summary: 'Merges HyperLogLogs into one.',
  since: '2.8.9',
  group: 'hyperloglog',
  complexity: 'O(N) for N HyperLogLogs, with a large constant factor.',
  arity: -2,
  flags: ['write', 'denyoom'],
  keys: [oneKey(['RW', 'access', 'insert']), allKeys(['RO', 'access'], 2)],
  args: 'destkey:key [sourcekey:key]...',
  reply: 'OK',
  run(call: Call) {
    const { args, db } = call;
    const registers = emptyRegisters();
    let dense = false;
    for (let i = 1; i < args.count; i++) {
      const e = call.read(i);
      if (e === 0) continue;
      openChecked(call, e);
      dense ||= isDense(db.buf, db.off);
      if (!mergeInto(registers, db.buf, db.off, db.len)) throw CORRUPTED;
    }
    const found = call.write(1);
    raise(call, found !== 0 ? found : addEmpty(call, 1), registers, dense);
    forgetCount(db.buf, db.off);
    call.changed(1, EventClass.String, 'pfadd');
    call.reply.ok();
  },
};

/**
 * Merges `registers` into an entry's HyperLogLog, converting it to dense if asked, and opens it.
 */
function raise(call: Call, e: number, registers: Uint8Array, dense: boolean): void {
  const sparseMax = call.server.config.values['hll-sparse-max-bytes'];
  const hll = edit(call, e);
  if (dense && !hll.toDense()) throw CORRUPTED;
  hll.raiseTo(registers, sparseMax);
  storeEdited(call, e);
}
