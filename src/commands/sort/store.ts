/** SORT … STORE: stores the result as a list. */

import { maxNodeBytes, maxNodeCount } from '../../datastructs/quicklist/limits.js';
import { NodeView } from '../../datastructs/quicklist/nodes.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind } from '../../keyspace/kinds.js';
import { ListEnd, newQuicklist } from '../../keyspace/list/list.js';
import type { Call } from '../../server/api/call.js';
import { deleteDestination } from '../delete-destination.js';
import { propagateBlessing } from '../propagate-elements.js';
import type { ByteTable } from './byte-table.js';

const ELEMENTS_PER_PUSH = 1024;

type Quicklist = ReturnType<typeof newQuicklist>;

/**
 * Replaces the key of argument `i` with a list of the elements, or deletes it if there are none.
 */
export function storeList(call: Call, i: number, elements: ByteTable): void {
  if (elements.count === 0) {
    deleteDestination(call, i);
    return;
  }
  putList(call, i, elements);
  call.changed(i, EventClass.List, 'sortstore');
  call.dirty += elements.count - 1;
}

/** Propagates the stored list instead of the command. */
export function propagateList(call: Call, i: number, { buf, count, lens, offs }: ByteTable): void {
  const key = call.args.view(i);
  call.propagateAs('DEL', key);
  for (let start = 0; start < count; start += ELEMENTS_PER_PUSH) {
    const request: (string | Uint8Array)[] = ['RPUSH', key];
    for (let k = start; k < Math.min(start + ELEMENTS_PER_PUSH, count); k++)
      request.push(buf.subarray(offs[k]!, offs[k]! + lens[k]!));
    call.propagateRequest(request);
  }
  propagateBlessing(call, i);
}

function putList(call: Call, i: number, elements: ByteTable): void {
  const { db } = call;
  const quicklist = newQuicklist(db);
  for (let k = 0; k < elements.count; k++) {
    quicklist.push(ListEnd.Tail, elements.buf, elements.offs[k]!, elements.lens[k]!);
  }
  if (!fitsListpack(quicklist, db.limits.listMaxListpackSize)) {
    call.putObject(i, Kind.ListQuicklist, quicklist);
    return;
  }
  const { buf, off, len } = new NodeView().attach(quicklist.nodes, quicklist.nodes.head).range;
  const listpack = buf.slice(off, off + len);
  db.discarded.add(quicklist.dispose());
  call.putRaw(i, Kind.ListListpack, listpack, 0, len);
}

/** Whether the list is a single node that fits the limits of the listpack encoding. */
function fitsListpack({ nodes, count }: Quicklist, fill: number): boolean {
  return (
    nodes.length === 1 &&
    !nodes.isPlain(nodes.head) &&
    nodes.bytes(nodes.head) <= maxNodeBytes(fill) &&
    count <= maxNodeCount(fill)
  );
}
