/**
 * FT.CURSOR READ and DEL on a node that may be part of a cluster. Cluster clients send them to any node, so a
 * node forwards them to the owner that the cursor's ID names. The owner in turn sends them to the shards, to
 * read or release their parts of the cursor (row-feed.ts).
 */
import type { Handler } from '../../../commands/declare/declare.js';
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import { isCursorOf } from '../aggregate/cursor-ids.js';
import type { Batch } from '../aggregate/cursors.js';
import { Budget } from '../budget.js';
import { cannotBlock, uncountedIndexAt } from '../execution/access.js';
import { batchReply, parseRead, readBatch, takeCursor } from '../execution/cursor.js';
import { inSlices, type ReplyTree } from '../execution/reply-tree.js';
import { revived } from '../value.js';
import { type CursorRequest, continueCursor } from './shard-rows.js';

/** A forwarded command returns items to the node that the client has asked. */
type Forwarded = (call: Call) => Work<readonly unknown[]>;
type SentRow = readonly [properties: Batch['rows'][number], sortKey: string | null | undefined];

/** Runs `forwarded` for a node that has forwarded the command, and `handler` for a client. */
function served(forwarded: Forwarded, handler: Handler): Handler {
  return (call) => {
    const fanOut = call.server.cluster?.fanOut;
    if (fanOut?.role !== 'shard') return handler(call);
    const part = (shardRequest: CursorRequest | 'forwarded') =>
      shardRequest === 'forwarded'
        ? forwarded(call)
        : continueCursor(call, uncountedIndexAt(call, 2).definition, shardRequest);
    return call.server.longReads.run(fanOut.serve(part));
  };
}

/** @returns the ID of the node that has the cursor; undefined for this node, or if there is no such node */
function ownerOf({ client, server }: Call, id: number): string | undefined {
  const reports = server.cluster?.reports;
  if (reports === undefined || isCursorOf(reports.myId, id)) return undefined;
  const nodes = reports.shards(client).flatMap((shard) => shard.nodes);
  return nodes.find((node) => isCursorOf(node.id, id))?.id;
}

function* forward(call: Call, owner: string, forwarded: Forwarded): Work<readonly unknown[]> {
  const [{ items }] = yield* call.server.cluster!.fanOut.gather(
    () => forwarded(call),
    (shards) => shards.ask<unknown>('forwarded'),
    // The owner applies the query's timeouts.
    { cannotBlock: cannotBlock(call), graceMs: Infinity, nodeIds: [owner], forwards: true },
  );
  return items;
}

/** @returns the batch without its rows, and then the rows */
function* readForwarded(call: Call): Work<unknown[]> {
  const { rows, sortKeys, ...rest } = yield* readBatch(call);
  const sent = rows.map((row, i): SentRow => [row, sortKeys?.[i]]);
  return [{ ...rest, rows: [], sortKeys: sortKeys && [] } satisfies Batch as unknown].concat(sent);
}

function* read(call: Call): Work<ReplyTree> {
  const budget = new Budget(call.server.clock);
  const owner = call.server.cluster && ownerOf(call, parseRead(call).id);
  if (owner === undefined) return yield* batchReply(call, yield* readBatch(call), budget);
  const items = yield* forward(call, owner, readForwarded);
  const batch = items[0] as Batch;
  for (const [properties, sortKey] of items.slice(1) as SentRow[]) {
    batch.rows.push(revived(properties) as typeof properties);
    batch.sortKeys?.push(sortKey ?? null);
    if (budget.spend(2 * properties.size)) yield;
  }
  return yield* batchReply(call, batch, budget);
}

function* deleteOwn(call: Call): Work<never[]> {
  const { feed } = takeCursor(call, call.args.int(3));
  if (feed) yield* feed.release();
  return [];
}

function* remove(call: Call): Work {
  const owner = ownerOf(call, call.args.int(3));
  yield* owner === undefined ? deleteOwn(call) : forward(call, owner, deleteOwn);
  call.reply.ok();
}

export const readAnyCursor = served(readForwarded, inSlices(read));
export const deleteAnyCursor = served(deleteOwn, (call) => call.server.longReads.run(remove(call)));
