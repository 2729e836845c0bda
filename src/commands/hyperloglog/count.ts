/**
 * PFCOUNT. The cardinality of one key is cached in its string; that of a union of keys is computed
 * on every call.
 *
 * Filling the cache modifies the string, so this read command counts as a change and is propagated.
 */
import {
  cacheCount,
  cachedCount,
  count,
  countRegisters,
  emptyRegisters,
  hasCount,
  mergeInto,
} from '../../datastructs/hyperloglog/hyperloglog.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { allKeys } from '../key-specs.js';
import { CORRUPTED, openChecked, openRaw } from './store.js';

export const pfcount: CommandSpec = {
  name: 'pfcount',
  summary: 'Estimates the number of distinct elements in the union of HyperLogLogs.',
  since: '2.8.9',
  group: 'hyperloglog',
  complexity: 'O(N) for N keys, with a large constant factor; O(1) if there is only one.',
  arity: -2,
  flags: ['readonly', 'may_replicate'],
  keys: [
    {
      ...allKeys(['RW', 'access']),
      notes: 'RW because the estimate is cached in the value, and that change is replicated',
    },
  ],
  args: 'key...',
  reply: 'integer',
  run(call: Call) {
    if (call.args.count > 2) countUnion(call);
    else countOne(call);
  },
};

function countUnion(call: Call): void {
  const { args, db } = call;
  const registers = emptyRegisters();
  for (let i = 1; i < args.count; i++) {
    const e = call.read(i);
    if (e === 0) continue;
    openChecked(call, e);
    if (!mergeInto(registers, db.buf, db.off, db.len)) throw CORRUPTED;
  }
  call.reply.int64(BigInt(countRegisters(registers)));
}

function countOne(call: Call): void {
  const { db, reply } = call;
  const e = call.forChange(call.read(1));
  if (e === 0) {
    reply.int(0);
    return;
  }
  openRaw(call, e);
  if (hasCount(db.buf, db.off)) {
    const cached = cachedCount(db.buf, db.off);
    if (typeof cached === 'number') reply.int(cached);
    else reply.int64(cached);
    return;
  }
  const counted = count(db.buf, db.off, db.len);
  if (Number.isNaN(counted)) throw CORRUPTED;
  cacheCount(db.buf, db.off, counted);
  call.changedWithoutEvent(1);
  reply.int64(BigInt(counted));
}
