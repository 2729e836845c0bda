/** Starts servers with a small heap, and fills them. */
import { expect } from 'vitest';
import { distFile } from '../support/dist.js';
import { infoNumber } from '../support/info.js';
import { type RespClient, text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';
import type { HeapLoad } from './heap-loads.js';

export const REFUSAL = /OOM .*--max-old-space-size/;
export const REMEDY = /NODE_OPTIONS=--max-old-space-size=\d+/;
export const BATCH_ITEMS = 200;
/** A load that keeps nothing on the heap must fail before it fills the machine. */
const LOAD_MAX_BYTES = 2e9;

/** With `--expose-gc`, so that MEMORY PURGE collects. */
export function withHeap(heapMb: number, dir: string, ...args: string[]): ServerProcess {
  const node = [process.execPath, `--max-old-space-size=${heapMb}`, '--expose-gc'];
  return ServerProcess.other([...node, distFile('main.js')], dir, '--save', '', ...args);
}

export async function info(client: RespClient, field: string): Promise<number> {
  return infoNumber(await text(client, 'INFO'), field);
}

/** Adds a batch of items. @returns the errors */
async function add(client: RespClient, load: HeapLoad, from: number): Promise<string[]> {
  const items = Array.from({ length: BATCH_ITEMS }, (_, i) => load.item(from + i));
  const replies = await client.pipeline(items.flat());
  return replies.flatMap(({ reply }) => (reply.kind === 'error' ? [reply.text] : []));
}

/** Other errors than OOM may come: a key can be evicted between two requests of its item. */
export async function addAll(client: RespClient, load: HeapLoad, from: number, to: number) {
  for (let i = from; i < to; i += BATCH_ITEMS) {
    expect((await add(client, load, i)).join()).not.toMatch(/OOM/);
  }
}

/** @returns how many items were added before the OOM error */
export async function addUntilRefused(
  connect: () => Promise<RespClient>,
  load: HeapLoad,
): Promise<number> {
  let client = await connect();
  await client.pipeline(load.setup);
  const itemBytes = load.item(0).join().length;
  for (let items = 0; ; items += BATCH_ITEMS) {
    expect(items * itemBytes).toBeLessThan(LOAD_MAX_BYTES);
    if (load.needsManyConnections) client = await connect();
    const [error] = await add(client, load, items);
    if (error === undefined) continue;
    expect(error).toMatch(REFUSAL);
    return items;
  }
}
