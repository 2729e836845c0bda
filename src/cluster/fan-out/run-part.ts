/** Runs a module's part on this shard, and reports whether slots have moved meanwhile. */
import type { Work } from '../../datastructs/work.js';
import { slotOfName } from '../../keyspace/key-slot.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ShardPart } from '../../server/api/cluster/fan-out.js';
import { usedDigests } from '../../server/api/cluster/used-definitions.js';
import type { Mode, ReplyMessage } from './messages.js';
import type { FanOutParts } from './parts.js';

const MOVING = 'is migrating slots';

export function* runPart<ShardRequest>(
  parts: FanOutParts,
  part: ShardPart<ShardRequest>,
  shardRequest: ShardRequest,
  mode: Mode,
): Work<ReplyMessage> {
  const { layout, view } = parts;
  const { digest, mayHaveCopies } = layout;
  const retryReason = retryReasonOf(parts, mode, digest, mayHaveCopies);
  if (retryReason !== undefined)
    return { report: { digest: '', obstacle: retryReason }, items: [] };
  const isForeign = (key: string) => !view.serves(slotOfName(key));
  const scope = {
    isForeign: mayHaveCopies ? isForeign : undefined,
  };
  let items: readonly unknown[] = [];
  let error: string | undefined;
  try {
    items = yield* part(shardRequest, scope);
  } catch (thrown) {
    if (!(thrown instanceof ReplyError)) throw thrown;
    error = thrown.text;
  }
  const report = {
    digest: digest === layout.digest ? digest : '',
    holders:
      mode === 'frozen' ? layout.holders.map(({ id, epoch }) => [id, epoch] as const) : undefined,
    obstacle: retryReasonOf(parts, mode, digest, mayHaveCopies),
    definitions: usedDigests(parts.call),
    error,
  };
  return { report, items };
}

/** The last two parameters are the layout's values at the start of the part. */
function retryReasonOf(
  { layout, view }: FanOutParts,
  mode: Mode,
  digest: string,
  hadCopies: boolean,
): string | undefined {
  if (mode === 'unchecked') return undefined;
  if (!view.myself.isMaster) return 'is no longer a master';
  if (view.disputed.length > 0) return 'claims slots that another master claims too';
  if (mode === 'steady') return digest === '' || digest !== layout.digest ? MOVING : undefined;
  return layout.mayHaveCopies && !hadCopies ? MOVING : undefined;
}
