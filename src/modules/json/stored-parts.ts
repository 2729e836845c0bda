/**
 * Keeps the parts of big values (value/json.ts) in arena blocks.
 *
 * A write builds its new parts in borrowed buffers, and they move to the arena when it stores its
 * result. Versions of a document share parts, so references are counted: a part is freed when
 * neither the document nor a running read has a version that contains it. A stored part never
 * moves. Compaction makes a new version instead.
 */

import type { Arena } from '../../datastructs/memory/arena.js';
import { returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import { Big, Json, Part } from './value/json.js';
import { detach } from './value/rewriter.js';

/** Adds a reference. */
export function retain(big: Big): void {
  if (big.references++ > 0) return;
  for (const part of big.parts)
    if (part.references++ === 0 && part.big !== undefined) retain(part.big);
}

/** Drops a reference. Parts outside the arena are left to the garbage collector. */
export function release(big: Big, arena: Arena): void {
  if (big.blockBytes === 0 || --big.references > 0) return;
  for (const part of big.parts) {
    if (--part.references > 0) continue;
    if (part.address !== 0) arena.free(part.address, part.bytes.length);
    if (part.big !== undefined) release(part.big, arena);
  }
}

/** An equal value whose new parts are in the arena. `root` is unusable afterwards. */
export function placed(root: Big, arena: Arena): Big {
  // A value that was assigned to several matches occurs several times.
  const borrowed = new Set<Uint8Array>();
  const visit = (big: Big): Big => {
    if (big.references > 0) return big;
    const parts = big.parts.map((part) => {
      if (part.references > 0) return part;
      borrowed.add(part.bytes);
      return copyPart(part, part.big && visit(part.big), part.end > 0 ? arena : undefined);
    });
    return new Big(big.type, parts);
  };
  const result = visit(root);
  for (const bytes of borrowed) returnBuffer(bytes);
  return result;
}

/** An equal value, with the chosen blocks copied to `target`. */
export function relocated(big: Big, target: Arena, isChosen: (address: number) => boolean): Big {
  if (big.blockBytes === 0) return big;
  const parts = big.parts.map((part) => {
    const child = part.big && relocated(part.big, target, isChosen);
    if (child === part.big && (part.address === 0 || !isChosen(part.address))) return part;
    return copyPart(part, child, part.address === 0 ? undefined : target);
  });
  return parts.every((part, i) => part === big.parts[i]) ? big : new Big(big.type, parts);
}

/** Like `detach`, for a value that must outlast its removal from the document. */
export function copyOut(value: Json): Json {
  return value.big === undefined ? detach(value) : Json.of(withoutBlocks(value.big));
}

function withoutBlocks(value: Big): Big {
  if (value.blockBytes === 0 && value.references > 0) return value;
  const copies = value.parts.map(({ big, bytes, count, end }) =>
    new Part(new Uint8Array(bytes), 0, end, count, big && withoutBlocks(big)).own(),
  );
  return new Big(value.type, copies);
}

/** @param arena receives a copy of the bytes; without it, they are shared */
function copyPart({ bytes, count, end }: Part, big: Big | undefined, arena?: Arena): Part {
  if (arena === undefined) return new Part(bytes, 0, end, count, big).own();
  const address = arena.alloc(bytes.length);
  const copy = new Part(arena.view(address, bytes.length), 0, end, count, big).own();
  copy.bytes.set(bytes);
  copy.address = address;
  return copy;
}
