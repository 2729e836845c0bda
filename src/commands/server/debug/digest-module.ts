/** What a value of a module's type adds to a digest: a hash of the parts that it writes. */

import { createHash } from 'node:crypto';
import type { Work } from '../../../datastructs/work.js';
import { atOnce } from '../../../datastructs/work.js';
import type { ModuleValue } from '../../../keyspace/module/module-value.js';

/** Numbers are hashed in batches of this many characters, because each call into OpenSSL is slow. */
const PENDING_MAX = 4096;

export function moduleHash(value: ModuleValue): Buffer {
  const hash = createHash('sha1').update(value.typeName);
  let pending = '';
  function number(n: number | bigint): void {
    pending += `${n},`;
    if (pending.length < PENDING_MAX) return;
    hash.update(pending);
    pending = '';
  }
  function string(bytes: Uint8Array): void {
    hash.update(`${pending}${bytes.length}:`).update(bytes);
    pending = '';
  }
  function* longString(bytes: Uint8Array): Work {
    yield string(bytes);
  }
  const numbers = { unsigned: number, signed: number, float: number, double: number };
  const steps = value.digest({
    ...numbers,
    string,
    longString,
    unread: longString,
    isAlone: true,
    isFull: false,
  });
  atOnce(steps);
  return hash.update(pending).digest();
}
