/**
 * The definitions of search, for the cluster to keep equal on all masters (server/api/cluster/definitions.ts).
 *
 *     index NAME        the schema and the synonyms, in the RDB format
 *     alias NAME        the name of its index
 *     dictionary NAME   its words, as JSON
 */
import { createHash } from 'node:crypto';
import type { Args } from '../../../resp/args.js';
import type { Clock } from '../../../server/api/clock.js';
import type { DefinitionStore, Removal } from '../../../server/api/cluster/definitions.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { Definition } from '../schema.js';
import { Synonyms, WordSet } from '../words.js';
import { alterCommands } from './propagation.js';
import { deserializeDefinition, restoreRequest } from './rdb-aux.js';
import type { Search } from './search.js';

type Kind = 'index' | 'alias' | 'dictionary';
type Request = (string | Uint8Array)[];

const bytes = (text: string) => Buffer.from(text, 'latin1');
const text = (content: Uint8Array) => Buffer.from(content).toString('latin1');

export class SearchDefinitions implements DefinitionStore {
  private readonly digests = new WeakMap<object, { revision: string; digest: string }>();

  constructor(
    private readonly search: Search,
    private readonly clock: Clock,
  ) {}

  names(): string[] {
    const { dictionaries, indexes } = this.search;
    const aliases = [...indexes.values()].flatMap(({ definition }) => [...definition.aliases]);
    return [
      ...[...indexes.keys()].map((name) => `index ${name}`),
      ...aliases.map((name) => `alias ${name}`),
      ...[...dictionaries.keys()].map((name) => `dictionary ${name}`),
    ];
  }

  digest(name: string): string {
    const [kind, own] = parse(name);
    const compute = () => createHash('sha1').update(this.content(name, true)).digest('base64url');
    if (kind === 'alias') return this.aliased(own) === undefined ? '' : compute();
    const source =
      kind === 'index'
        ? this.search.indexes.get(own)?.definition
        : this.search.dictionaries.get(own);
    if (source === undefined) return '';
    // An index only gains fields and synonyms.
    const revision =
      source instanceof WordSet
        ? String(source.changes)
        : `${source.fields.length} ${source.synonyms.bytes}`;
    if (this.digests.get(source)?.revision !== revision)
      this.digests.set(source, { revision, digest: compute() });
    return this.digests.get(source)!.digest;
  }

  /** @param isForDigest leaves out SKIPINITIALSCAN, as the digests in nodes.conf do */
  content(name: string, isForDigest = false): Uint8Array {
    const [kind, own] = parse(name);
    if (kind === 'alias') return bytes(this.aliased(own)!.name);
    if (kind === 'dictionary')
      return bytes(JSON.stringify([...this.search.dictionaries.get(own)!].sort()));
    const { definition } = this.search.indexes.get(own)!;
    const synonyms = new Synonyms();
    for (const word of [...definition.synonyms.keys()].sort())
      synonyms.join(word, [...definition.synonyms.get(word)!].sort());
    return serialized(isForDigest ? { ...definition, skipsScan: false } : definition, synonyms);
  }

  commandsToSet(name: string, content: Uint8Array): Request[] {
    const [kind, own] = parse(name);
    if (kind === 'index') return this.commandsForIndex(own, content);
    if (kind === 'alias') return [['FT.ALIASUPDATE', bytes(own), content]];
    const wanted = new Set<string>(JSON.parse(text(content)));
    const present = this.search.dictionaries.get(own) ?? new Set<string>();
    const change = (command: string, from: Set<string>, without: Set<string>) => {
      const words = [...from].filter((word) => !without.has(word));
      return words.length === 0 ? [] : [[command, own, ...words].map(bytes)];
    };
    return [...change('FT.DICTADD', wanted, present), ...change('FT.DICTDEL', present, wanted)];
  }

  commandsToRemove(name: string, deletesKeys: boolean): Request[] {
    const [kind, own] = parse(name);
    if (kind === 'dictionary') return this.commandsToSet(name, bytes('[]'));
    if (kind === 'alias') return [['FT._ALIASDELIFX', bytes(own)]];
    return [['FT._DROPINDEXIFX', bytes(own), deletesKeys ? 'DD' : '_FORCEKEEPDOCS']];
  }

  rivalOf(name: string): string | undefined {
    const [kind, own] = parse(name);
    return kind === 'dictionary' ? undefined : `${kind === 'index' ? 'alias' : 'index'} ${own}`;
  }

  hasKeys(name: string): boolean {
    return parse(name)[0] === 'index' && this.search.db.size > 0;
  }

  removals(): Removal[] {
    const { dictionaries, indexes } = this.search;
    return [
      ...[...indexes].map(([name, { definition }]) => ({
        request: ['FT.DROPINDEX', bytes(name)],
        prefixes: definition.prefixes,
      })),
      ...[...dictionaries.keys()].map((name) => ({
        request: ['FT.DICTDEL', bytes(name), ''],
        prefixes: [],
      })),
    ];
  }

  usedBy(fullName: string, args: Args): string[] {
    const { dictionaries } = this.search;
    if (!/^_?ft\./.test(fullName)) return [];
    const first = args.text(1);
    if (fullName.includes('dict')) return dictionaries.has(first) ? [`dictionary ${first}`] : [];
    const index = this.search.find(first)?.definition.name;
    const names = index === undefined ? [] : [`index ${index}`];
    if (index !== undefined && index !== first) names.push(`alias ${first}`);
    for (let i = 3; fullName === 'ft.spellcheck' && i < args.count; i++)
      if (dictionaries.has(args.text(i))) names.push(`dictionary ${args.text(i)}`);
    return names;
  }

  idleMs(name: string): number | undefined {
    const index = this.temporary(name);
    return index && this.clock.monotonicNow() - index.usedMs;
  }

  noteUse(name: string, idleMs: number): void {
    const index = this.temporary(name);
    if (index) index.usedMs = Math.max(index.usedMs, this.clock.monotonicNow() - idleMs);
  }

  isExpired(name: string): boolean {
    const index = this.temporary(name);
    return index !== undefined && this.idleMs(name)! > index.definition.temporaryMs;
  }

  private temporary(name: string): SearchIndex | undefined {
    const [kind, own] = parse(name);
    const index = kind === 'index' ? this.search.indexes.get(own) : undefined;
    return index?.definition.temporaryMs ? index : undefined;
  }

  private aliased(alias: string): Definition | undefined {
    return this.search.indexes.has(alias) ? undefined : this.search.find(alias)?.definition;
  }

  /** The index is rebuilt unless it only lacks synonyms or, with SKIPINITIALSCAN, fields: it would lose its documents. */
  private commandsForIndex(name: string, content: Uint8Array): Request[] {
    const [restore, keyword, version] = restoreRequest(new Definition(name));
    const create = [restore, keyword, version, content];
    const wanted = deserializeDefinition(content, Number(version));
    const present = this.search.indexes.get(name)?.definition;
    // An index wins against an alias that another master has added under its name.
    if (present === undefined)
      return this.aliased(name) ? [['FT._ALIASDELIFX', bytes(name)], create] : [create];
    const { skipsScan } = wanted;
    const added = skipsScan ? wanted.fields.slice(present.fields.length) : [];
    const extended = { ...present, skipsScan, fields: [...present.fields, ...added] };
    const canExtend =
      Buffer.compare(serialized(extended, wanted.synonyms), content) === 0 &&
      [...present.synonyms].every(([word, groups]) =>
        [...groups].every((group) => wanted.synonyms.get(word)?.has(group)),
      );
    if (canExtend) {
      const updates = [...wanted.synonyms.byGroup()].map(([group, words]) => [
        'FT.SYNUPDATE',
        name,
        group,
        'SKIPINITIALSCAN',
        ...words,
      ]);
      return [...alterCommands(name, added, true), ...updates].map((words) => words.map(bytes));
    }
    return [
      ...this.commandsToRemove(`index ${name}`, false),
      create,
      ...[...present.aliases].map((alias) => ['FT.ALIASUPDATE', alias, name].map(bytes)),
    ];
  }
}

function parse(name: string): [Kind, string] {
  const space = name.indexOf(' ');
  return [name.slice(0, space) as Kind, name.slice(space + 1)];
}

/** An index with these synonyms, and without aliases. */
function serialized(definition: Definition, synonyms: Synonyms): Uint8Array {
  const stopWords = definition.stopWords && new Set([...definition.stopWords].sort());
  const canonical = { ...definition, aliases: new WordSet(), stopWords, synonyms };
  return restoreRequest(canonical).at(-1) as Uint8Array;
}
