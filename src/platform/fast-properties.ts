/**
 * V8 stores an object as a hash table if it is built from a literal with
 * getters. Each read then costs a lookup, even in optimized code. V8 gives it a fixed layout again
 * when it is used as a prototype.
 */
export function withFastProperties<T extends object>(object: T): T {
  for (const _name in Object.create(object)) break;
  return object;
}
