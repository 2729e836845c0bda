/** MEMORY: memory usage of keys and of the server. */
import { SYNTAX_ERROR } from '../../resp/errors.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { DatabaseMemory, MemoryReport } from '../../server/api/server.js';
import { humanBytes } from '../../text/memory-units.js';
import { oneKey } from '../key-specs.js';
import { helpCommand } from './help.js';
import { describeCurve, diagnose } from './memory-doctor.js';

const OBSERVED = [
  'nondeterministic_output',
  'request_policy:all_shards',
  'response_policy:special',
] as const;

const usage: CommandSpec = {
  name: 'usage',
  summary: 'Returns how many bytes a key and its value occupy.',
  since: '4.0.0',
  group: 'server',
  complexity: 'O(1): every value keeps count of its own size.',
  arity: -3,
  flags: ['readonly'],
  keys: [oneKey(['RO'], 2)],
  args: 'key [SAMPLES count:int]',
  reply: { oneOf: ['integer', 'null'] },
  run({ args, db, reply }: Call) {
    // SAMPLES is validated but unused: values track their own size.
    for (let i = 3; i < args.count; i += 2) {
      if (!args.is(i, 'SAMPLES') || i + 1 === args.count) throw SYNTAX_ERROR;
      if (args.int(i + 1) < 0) throw SYNTAX_ERROR;
    }
    const e = db.find(args.buf, args.off(2), args.len(2), 0);
    if (e === 0) reply.nil();
    else {
      // The result must not depend on when the key was last used.
      db.content.packed.pack(e);
      reply.int(db.memoryBytes(e));
    }
  },
};

const stats: CommandSpec = {
  name: 'stats',
  summary: "Returns a breakdown of the server's memory usage.",
  since: '4.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 2,
  flags: [],
  tips: OBSERVED,
  reply: { mapOf: 'any' },
  run({ follows, server, reply }: Call) {
    const report = server.memory.report();
    const isShown = ([name]: Field) => follows.moreStatistics || !FIELDS_OF_REDIS_8.has(name);
    const linkBytes = server.cluster?.reports.linkBytes ?? 0;
    const before = fieldsBeforeDatabases(report, linkBytes, server.scripting.vmBytes).filter(
      isShown,
    );
    const after = fieldsAfterDatabases(report).filter(isShown);
    reply.map(before.length + report.databases.length + after.length);
    replyFields(reply, before);
    for (const db of report.databases) replyDatabase(reply, db);
    replyFields(reply, after);
  },
};

const doctor: CommandSpec = {
  name: 'doctor',
  summary: 'Diagnoses memory problems and gives advice in plain text.',
  since: '4.0.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 2,
  flags: [],
  tips: OBSERVED,
  reply: 'verbatim',
  run({ keyspace, server, reply }: Call) {
    const report = diagnose(server.memory.report(), server.clients.count);
    const curve = keyspace.hitRatio?.curve();
    reply.verbatim(curve ? `${report.trimEnd()}\n\n${describeCurve(curve)}` : report);
  },
};

const purge: CommandSpec = {
  name: 'purge',
  summary: 'Releases unused memory to the operating system.',
  since: '4.0.0',
  group: 'server',
  complexity: 'Grows with the amount of allocated memory.',
  arity: 2,
  flags: [],
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  reply: 'OK',
  run({ server, reply }: Call) {
    server.memory.purge();
    reply.ok();
  },
};

const mallocStats: CommandSpec = {
  name: 'malloc-stats',
  summary: "Shows the allocator's statistics.",
  since: '4.0.0',
  group: 'server',
  complexity: 'Grows with the amount of allocated memory.',
  arity: 2,
  flags: [],
  tips: OBSERVED,
  reply: 'verbatim',
  run({ keyspace, reply }: Call) {
    let text = 'Arena statistics, by database\n';
    for (const db of keyspace.databases) {
      const blocks = db.content.arenas.sum('blocks');
      if (blocks === 0) continue;
      text +=
        `db${db.index}: ${blocks} blocks, ${humanBytes(db.content.arenas.sum('usedBytes'))} of ` +
        `${humanBytes(db.content.arenas.sum('capacityBytes'))} in use, tables ${humanBytes(db.dict.tableBytes)}\n`;
    }
    reply.verbatim(text);
  },
};

export const memory: CommandSpec = {
  name: 'memory',
  summary: 'Reports and diagnoses memory usage.',
  since: '4.0.0',
  group: 'server',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [
    doctor,
    mallocStats,
    purge,
    stats,
    usage,
    helpCommand(
      'MEMORY',
      '4.0.0',
      [],
      [
        'DOCTOR',
        '    Diagnose memory problems and give advice.',
        'MALLOC-STATS',
        "    Return the allocator's own statistics.",
        'PURGE',
        '    Release unused memory to the operating system.',
        'STATS',
        '    Return a breakdown of memory usage.',
        'USAGE <key> [SAMPLES <count>]',
        '    Return how many bytes <key> and its value occupy. <count> is accepted',
        '    for compatibility: the result is always exact.',
      ],
    ),
  ],
};

/** A field of MEMORY STATS: an integer unless it is marked as a double. */
type Field = readonly [name: string, value: number, isDouble?: 'double'];

/** Shown from version 8.0 on. Those that are always 0 are kinds of memory that respd does not have. */
const FIELDS_OF_REDIS_8 = new Set([
  'replica.fullsync.buffer',
  'clients.normal.shared',
  'clients.normal.unshared',
  'script.VMs',
  'overhead.db.hashtable.lut',
  'overhead.db.hashtable.rehashing',
  'db.dict.rehashing.count',
  'allocator.muzzy',
]);

function fieldsBeforeDatabases(report: MemoryReport, linkBytes: number, vmBytes: number): Field[] {
  return [
    ['peak.allocated', report.peakBytes],
    ['total.allocated', report.usedBytes],
    ['startup.allocated', report.startupBytes],
    ['replication.backlog', report.backlogBytes],
    ['replica.fullsync.buffer', 0],
    ['clients.slaves', report.replicaBytes],
    ['clients.normal', report.clientBytes],
    ['clients.normal.shared', 0],
    ['clients.normal.unshared', 0],
    ['cluster.links', linkBytes],
    ['aof.buffer', report.aofBufferBytes],
    ['lua.caches', report.scriptBytes],
    ['functions.caches', report.functionBytes],
    ['script.VMs', vmBytes],
  ];
}

function fieldsAfterDatabases(report: MemoryReport): Field[] {
  const { allocatedBytes, activeBytes, buckets, residentBytes, usedBytes } = report;
  return [
    ['overhead.db.hashtable.lut', buckets.bytes],
    ['overhead.db.hashtable.rehashing', buckets.oldBytes],
    ['overhead.total', report.overheadBytes],
    ['db.dict.rehashing.count', buckets.oldTables],
    ['keys.count', report.keys],
    ['keys.bytes-per-key', report.bytesPerKey],
    ['dataset.bytes', report.datasetBytes],
    ['dataset.percentage', report.datasetPercent, 'double'],
    ['peak.percentage', report.peakPercent, 'double'],
    ['allocator.allocated', allocatedBytes],
    ['allocator.active', activeBytes],
    ['allocator.resident', activeBytes],
    ['allocator.muzzy', 0],
    ['allocator-fragmentation.ratio', activeBytes / Math.max(allocatedBytes, 1), 'double'],
    ['allocator-fragmentation.bytes', activeBytes - allocatedBytes],
    ['allocator-rss.ratio', 1, 'double'],
    ['allocator-rss.bytes', 0],
    ['rss-overhead.ratio', residentBytes / Math.max(activeBytes, 1), 'double'],
    ['rss-overhead.bytes', residentBytes - activeBytes],
    ['fragmentation', activeBytes / Math.max(usedBytes, 1), 'double'],
    ['fragmentation.bytes', activeBytes - usedBytes],
  ];
}

function replyFields(reply: ReplyWriter, fields: readonly Field[]): void {
  for (const [name, value, isDouble] of fields) {
    reply.bulkText(name);
    if (isDouble === 'double') reply.double(value);
    else reply.int(value);
  }
}

function replyDatabase(reply: ReplyWriter, db: DatabaseMemory): void {
  reply.bulkText(`db.${db.index}`);
  reply.map(3);
  replyFields(reply, [
    ['overhead.hashtable.main', db.mainTableBytes],
    ['overhead.hashtable.expires', db.expiresBytes],
    ['overhead.hashtable.slot-to-keys', 0],
  ]);
}
