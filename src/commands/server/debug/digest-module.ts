/** What a value of a module's type adds to a digest: a hash of the parts that it writes. */

import { createHash } from 'node:crypto';
import type { Work } from '../../../datastructs/work.js';
import { atOnce } from '../../../datastructs/work.js';
import type { ModuleValue } from '../../../keyspace/module/module-value.js';

export function moduleHash(value: ModuleValue): Buffer {
  const hash = createHash('sha1').update(value.typeName);
  const number = (n: number | bigint) => void hash.update(`${n},`);
  const string = (bytes: Uint8Array) => void hash.update(`${bytes.length}:`).update(bytes);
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
  return hash.digest();
}
