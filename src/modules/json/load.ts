/** Loads documents from RDB files and DUMP payloads, in every encoding that RedisJSON has used. */
import type { ModuleLoad, ModuleReader } from '../../keyspace/module/module-value.js';
import { JsonDocument, TEXT_VERSION } from './document.js';
import { CborReader } from './load-cbor.js';
import { JsonBuilder } from './value/builder.js';
import { ARRAY, OBJECT } from './value/item.js';
import { Json, NO_BYTES } from './value/json.js';
import { JsonError } from './value/limits.js';
import { JsonParser } from './value/parse.js';
import { JSON_NULL, jsonBoolean } from './value/scalars.js';

/** The tag that begins each node in encoding version 0. */
const Node = {
  Null: 1,
  String: 2,
  Double: 4,
  Integer: 8,
  Boolean: 16,
  Object: 32,
  Array: 64,
  Member: 128,
} as const;

const READERS = new Map<number, (input: ModuleReader) => Json>([
  [0, (input) => packed((out) => readNode(input, out))],
  [2, readTextAndIndex],
  [TEXT_VERSION, readText],
  [4, (input) => packed((out) => new CborReader(input.string(), out).read())],
]);

export const loadJson: ModuleLoad = (input, version, db) => {
  try {
    const root = READERS.get(version)?.(input);
    return root && new JsonDocument(db.arena, root);
  } catch (error) {
    throw error instanceof JsonError ? input.fault(error.message) : error;
  }
};

function readText(input: ModuleReader): Json {
  return new JsonParser(input.view()).parse();
}

/** Version 2 may add two names for an early kind of index, which no Redis uses any more. */
function readTextAndIndex(input: ModuleReader): Json {
  const root = readText(input);
  if (input.unsigned() !== 0) {
    input.string();
    input.string();
  }
  return root;
}

function packed(write: (out: JsonBuilder) => void): Json {
  const out = new JsonBuilder(NO_BYTES);
  write(out);
  return Json.at(out.bytes, 0);
}

function readNode(input: ModuleReader, out: JsonBuilder): void {
  const node = input.unsigned();
  if (node === Node.Null) out.value(JSON_NULL);
  else if (node === Node.String) out.string(input.string());
  else if (node === Node.Double) out.number(input.double());
  else if (node === Node.Integer) out.number(input.signedExact());
  else if (node === Node.Boolean) out.value(jsonBoolean(input.string().toString() === '1'));
  else if (node === Node.Array || node === Node.Object) {
    out.container(node === Node.Array ? ARRAY : OBJECT, () => {
      for (let left = input.unsigned(); left > 0; left--) {
        if (node === Node.Object) {
          if (input.unsigned() !== Node.Member) throw input.fault('a member has no name');
          out.string(input.string());
        }
        readNode(input, out);
      }
    });
  } else throw input.fault(`unknown node type ${node}`);
}
