/**
 * Packs hashes, sets and sorted sets of some hundred members. Unpacking one takes as long as a simple
 * command, so a database does this only once it has many (packed-values.ts).
 */
import { Dict } from '../../datastructs/dict.js';
import type { SipHasher } from '../../datastructs/hashing/siphash.js';
import type { Arena } from '../../datastructs/memory/arena.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import { SkipList } from '../../datastructs/skiplist/skiplist.js';
import type { DictCollection } from '../dict-collection.js';
import { HashTable } from '../hash/hash-table.js';
import { DictSet } from '../set/dict-set.js';
import { ZsetSkiplist } from '../zset/zset-skiplist.js';
import { PACKED_MAX_BYTES, Packer } from './packer.js';

class DictPacker extends Packer<DictCollection> {
  constructor(private readonly make: (dict: Dict, hasher: SipHasher) => DictCollection) {
    super();
  }

  pack({ dict }: DictCollection, out: RecordWriter): boolean {
    return packDict(dict, 0, out);
  }

  unpack(input: RecordReader, arena: Arena, hasher: SipHasher): DictCollection {
    return this.make(Dict.unpack(input, arena), hasher);
  }
}

class ZsetPacker extends Packer<ZsetSkiplist> {
  pack({ dict, list }: ZsetSkiplist, out: RecordWriter): boolean {
    if (!packDict(dict, list.bytes, out)) return false;
    list.pack(out);
    return true;
  }

  unpack(input: RecordReader, arena: Arena, hasher: SipHasher): ZsetSkiplist {
    const dict = Dict.unpack(input, arena);
    return new ZsetSkiplist(dict, SkipList.unpack(input, dict), hasher);
  }
}

function packDict(dict: Dict, otherBytes: number, out: RecordWriter): boolean {
  if (dict.blockBytes + dict.tableBytes + otherBytes > PACKED_MAX_BYTES) return false;
  dict.pack(out);
  return true;
}

export const HASH_PACKER: Packer = new DictPacker((dict, hasher) => new HashTable(dict, hasher));
export const SET_PACKER: Packer = new DictPacker((dict, hasher) => new DictSet(dict, hasher));
export const ZSET_PACKER: Packer = new ZsetPacker();
