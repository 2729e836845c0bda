/** A seeded shuffle, in JavaScript because a preload of Node.js 20 uses it too. */
import { createHash } from 'node:crypto';

export function shuffled(names, seed) {
  const rank = (name) => createHash('sha1').update(`${seed} ${name}`).digest().readUInt32BE();
  return names.toSorted((a, b) => rank(a) - rank(b));
}
