/**
 * The commands that create, alter and drop indexes, aliases and synonyms. They write no reply, because in a
 * cluster the other masters must follow first (changes.ts).
 */

import { atOnce } from '../../../datastructs/work.js';
import { EventClass } from '../../../keyspace/events.js';
import { keySlot } from '../../../keyspace/key-slot.js';
import type { Args } from '../../../resp/args.js';
import { SYNTAX_ERROR } from '../../../resp/errors.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { entryOf } from '../indexing/source.js';
import { searchOf } from '../part.js';
import { deserializeDefinition } from '../rdb-aux.js';
import type { Definition } from '../schema.js';
import { folded } from '../text/words.js';
import { checkAccess, indexAt } from './access.js';
import { parseDefinition, parseFields } from './schema.js';
import { Tokens } from './tokens.js';

function changed(call: Call): void {
  call.dirty++;
  searchOf(call).account();
}

export function create(call: Call): void {
  const search = searchOf(call);
  if (call.db.index !== 0) throw new ReplyError('Cannot create index on db != 0');
  if (search.find(call.args.text(1)) !== undefined) throw new ReplyError('Index already exists');
  const { definition, scans } = parseDefinition(Tokens.of(call.args, 1));
  checkAccess(call, definition);
  const index = search.create(definition);
  if (scans && search.db.size > 0) search.rescan(index);
  changed(call);
}

/** Creates an index from its serialized definition, unless the index exists. */
export function restoreIndex(call: Call): void {
  const search = searchOf(call);
  if (!call.args.is(1, 'SCHEMA')) throw SYNTAX_ERROR;
  const definition = definitionAt(call.args, 2);
  if (search.find(definition.name) !== undefined) return;
  checkAccess(call, definition);
  search.rescan(search.create(definition));
  changed(call);
}

/** @param i the argument index of the encoding version, which the serialized definition follows */
export function definitionAt(args: Args, i: number): Definition {
  const version = args.int(i);
  try {
    return deserializeDefinition(args.view(i + 1), version);
  } catch (error) {
    const reason = error instanceof Error ? error.message : 'it is truncated';
    throw new ReplyError(`ERR Failed to deserialize schema: ${reason}`);
  }
}

export function alter(call: Call, knownFields: 'refused' | 'skipped'): void {
  const index = indexAt(call);
  const tokens = Tokens.of(call.args, 2);
  const scans = !tokens.take('SKIPINITIALSCAN');
  tokens.expect('SCHEMA');
  tokens.expect('ADD');
  const fields = parseFields(tokens, index.definition);
  index.addFields(fields.filter(({ name }) => knownFields === 'refused' || !index.field(name)));
  if (scans) searchOf(call).rescan(index);
  changed(call);
}

/** Parses FT.DROPINDEX. @returns whether it deletes the documents */
export function parseDropIndex(call: Call, index: SearchIndex): boolean {
  let deletes = index.definition.temporaryMs > 0;
  dropOption(call)
    .options({ DD: () => (deletes = true), _FORCEKEEPDOCS: () => (deletes = false) })
    .end();
  return deletes;
}

/** Like `parseDropIndex`, for FT.DROP, which deletes the documents by default. */
export function parseDrop(call: Call, index: SearchIndex): boolean {
  const tokens = dropOption(call);
  const keeps = tokens.take('KEEPDOCS')
    ? index.definition.temporaryMs === 0
    : tokens.take('_FORCEKEEPDOCS');
  // Some clients send an empty string in place of KEEPDOCS.
  if (tokens.all[0] !== '') tokens.end();
  return !keeps;
}

function dropOption({ args }: Call): Tokens {
  if (args.count > 3)
    throw new ReplyError(
      `ERR wrong number of arguments for '${args.text(0).toLowerCase()}' command`,
    );
  return Tokens.of(args, 2);
}

export function drop(call: Call, parse: typeof parseDrop): void {
  const index = indexAt(call, 1, () => 'Unknown Index name');
  const { definition } = index;
  const keys = parse(call, index) ? documentsOf(call, index) : [];
  searchOf(call).drop(index);
  // A replica's index may lag or differ, so the deletions are propagated as explicit DELs.
  call.propagateAs('FT._DROPINDEXIFX', Buffer.from(definition.name, 'latin1'), '_FORCEKEEPDOCS');
  for (const name of keys) {
    const e = entryOf(call.db, name);
    if (e === 0) continue;
    const key = call.db.keyName(e);
    if (isAnotherShards(call, key)) continue;
    call.db.remove(e);
    call.dirty++;
    call.changedKey(call.db, key, EventClass.Generic, 'del');
    call.propagateAs('DEL', key);
  }
  changed(call);
}

/** During an atomic slot migration the source deletes the key, and forwards that to the target. */
function isAnotherShards({ isReplayed, server }: Call, key: Uint8Array): boolean {
  const { cluster, config } = server;
  if (!cluster || isReplayed || config.values['cluster-query-scope'] === 'node') return false;
  const slot = keySlot(key, 0, key.length);
  return cluster.reports.hasOwner(slot) && !cluster.reports.serves(slot);
}

function documentsOf(call: Call, index: SearchIndex): Iterable<string> {
  if (call.db.index !== 0) throw new ReplyError('Cannot delete documents from db != 0');
  atOnce(searchOf(call).catchUp(index));
  return index.docs.keys();
}

export function setAlias(call: Call, knownAlias: 'refused' | 'moved'): void {
  const search = searchOf(call);
  const alias = call.args.text(1);
  const index = indexAt(call, 2, () => 'Unknown index name (or name is an alias itself)');
  if (search.indexes.has(alias))
    throw new ReplyError('Alias conflicts with an existing index name');
  if (search.find(alias) !== undefined) {
    if (knownAlias === 'refused') throw new ReplyError('Alias already exists');
    indexAt(call).definition.aliases.delete(alias);
  }
  index.definition.aliases.add(alias);
  changed(call);
}

export function deleteAlias(call: Call): void {
  const missing = 'Alias does not exist';
  if (!indexAt(call, 1, () => missing).definition.aliases.delete(call.args.text(1)))
    throw new ReplyError(missing);
  changed(call);
}

export function updateSynonyms(call: Call): void {
  const { synonyms } = indexAt(call).definition;
  const tokens = Tokens.of(call.args, 2);
  const group = tokens.text();
  // Synonyms are expanded at query time, so no scan is ever needed.
  tokens.take('SKIPINITIALSCAN');
  for (const word of tokens.each(() => folded(tokens.text()))) synonyms.join(word, [group]);
  changed(call);
}
