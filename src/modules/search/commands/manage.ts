/**
 * The commands that create, alter and drop indexes, aliases and synonyms. They write no reply, because in a
 * cluster the other masters must follow first (changes.ts).
 */

import { atOnce } from '../../../datastructs/work.js';
import { EventClass } from '../../../keyspace/event-classes.js';
import { keySlot } from '../../../keyspace/key-slot.js';
import type { Args } from '../../../resp/args.js';
import { SYNTAX_ERROR } from '../../../resp/errors.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { searchOf } from '../engine/part.js';
import { alterCommands, createCommands, propagate } from '../engine/propagation.js';
import { deserializeDefinition } from '../engine/rdb-aux.js';
import { checkAccess, indexAt } from '../execution/access.js';
import { flavorOf } from '../execution/flavor.js';
import { Tokens } from '../execution/tokens.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { entryOf } from '../indexing/source.js';
import { Definition } from '../schema.js';
import { folded } from '../text/words.js';
import { parseDefinition, parseFields } from './schema.js';

/** @param commands what replicas and the AOF get */
function changed(call: Call, ...commands: string[][]): void {
  propagate(call, ...commands);
  call.dirty++;
  searchOf(call).account();
}

function dropCommand(name: string): string[] {
  return ['_FT._DROPINDEXIFX', name, '_FORCEKEEPDOCS'];
}

export function create(call: Call): void {
  if (call.db.index !== 0) throw new ReplyError('Cannot create index on db != 0');
  const definition = addIndex(call, call.args.text(1), () =>
    parseDefinition(Tokens.of(call.args, 1)),
  );
  changed(call, ...createCommands(definition));
}

/** Creates an index from its serialized definition, unless the index exists. */
export function restoreIndex(call: Call): void {
  const { args } = call;
  if (!args.is(1, 'SCHEMA')) throw SYNTAX_ERROR;
  const definition = definitionAt(args, 2);
  const { indexes } = searchOf(call);
  if (indexes.has(definition.name)) return;
  // An alias that is in use would lead to this index once its owner gives it up.
  for (const { definition: other } of definition.aliases.size > 0 ? indexes.values() : []) {
    if ([other.name, ...other.aliases].some((name) => definition.aliases.has(name)))
      checkAccess(call, other);
  }
  addIndex(call, definition.name, () => definition);
  changed(call, ['_FT._RESTOREIFNX', ...Tokens.of(args, 1).all]);
}

/** No client sees the error of a command from a master or the AOF, so its index is kept as a disabled one. */
function addIndex(call: Call, name: string, parse: () => Definition): Definition {
  const search = searchOf(call);
  if (search.find(name) !== undefined) throw new ReplyError(flavorOf(call).existingIndex(name));
  const replaces = search.disabled.has(name);
  if (replaces) checkDisabledAccess(call, name);
  let definition: Definition | undefined;
  try {
    definition = parse();
    checkAccess(call, definition);
    search.create(definition);
  } catch (error) {
    if (call.isReplayed) search.disable(name, definition, error);
    throw error;
  }
  if (replaces) propagate(call, dropCommand(name));
  return definition;
}

function checkDisabledAccess(call: Call, name: string): void {
  checkAccess(call, searchOf(call).disabled.get(name)?.definition ?? new Definition(name));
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
  const added = fields.filter(({ name }) => knownFields === 'refused' || !index.field(name));
  if (added.length === 0) return;
  index.addFields(added);
  if (scans) {
    index.definition.skipsScan = false;
    searchOf(call).rescan(index);
  }
  changed(call, ...alterCommands(index.definition.name, added, !scans));
}

/** Parses FT.DROPINDEX. @returns whether it deletes the documents */
export function parseDropIndex(call: Call, index?: SearchIndex): boolean {
  let deletes = Boolean(index?.definition.temporaryMs);
  dropOption(call)
    .options({ DD: () => (deletes = true), _FORCEKEEPDOCS: () => (deletes = false) })
    .end();
  return deletes;
}

/** Like `parseDropIndex`, for FT.DROP, which deletes the documents by default. */
export function parseDrop(call: Call, index?: SearchIndex): boolean {
  const tokens = dropOption(call);
  const keeps = tokens.take('KEEPDOCS')
    ? !index?.definition.temporaryMs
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
  const { disabled } = searchOf(call);
  const given = call.args.text(1);
  if (disabled.has(given) && !parse(call)) {
    checkDisabledAccess(call, given);
    disabled.delete(given);
    changed(call, dropCommand(given));
    return;
  }
  const index = indexAt(call, 1, () => 'Unknown Index name');
  const { definition } = index;
  const keys = parse(call, index) ? documentsOf(call, index) : [];
  searchOf(call).drop(index);
  // A replica's index may lag or differ, so the deletions are propagated as explicit DELs.
  propagate(call, dropCommand(definition.name));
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
  const command = knownAlias === 'refused' ? '_FT._ALIASADDIFNX' : '_FT.ALIASUPDATE';
  changed(call, [command, alias, index.definition.name]);
}

export function deleteAlias(call: Call): void {
  const missing = 'Alias does not exist';
  if (!indexAt(call, 1, () => missing).definition.aliases.delete(call.args.text(1)))
    throw new ReplyError(missing);
  changed(call, ['_FT._ALIASDELIFX', call.args.text(1)]);
}

export function updateSynonyms(call: Call): void {
  const { name, synonyms } = indexAt(call).definition;
  const tokens = Tokens.of(call.args, 2);
  const group = tokens.text();
  // Synonyms are expanded at query time, so no scan is ever needed.
  tokens.take('SKIPINITIALSCAN');
  for (const word of tokens.each(() => folded(tokens.text()))) synonyms.join(word, [group]);
  changed(call, ['_FT.SYNUPDATE', name, ...tokens.all]);
}
