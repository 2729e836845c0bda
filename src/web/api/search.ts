/**
 * The endpoints of the Search tab. The commands go to this server, which answers for the whole
 * cluster unless `cluster-query-scope` is `node`. The `index` parameter is in base64url.
 */

import { isUtf8 } from 'node:buffer';
import { performance } from 'node:perf_hooks';
import { pairs } from '../../resp/reply-text.js';
import { type Argument, CommandError, optional, type Reply } from '../../server/network/link.js';
import type { Shown } from '../contract/common.js';
import type { ReplyOf } from '../contract/routes.js';
import type { DocumentField, SchemaField } from '../contract/search.js';
import { HttpError } from '../http.js';
import { named, shownShort } from '../shown.js';
import type { ApiRequest, Query } from './endpoint.js';
import { fieldsOf, numberOf } from './types/reader.js';

const PAGE_DOCUMENTS = 20;
const FIELDS_SHOWN = 50;
const TIMEOUT_MS = 5000;
/** The options of a schema field that FT.INFO lists without a value. */
const FLAGS = new Set(
  'SORTABLE UNF NOSTEM NOINDEX CASESENSITIVE WITHSUFFIXTRIE INDEXEMPTY INDEXMISSING'.split(' '),
);
/** A JSON string, or an array of more than 16 numbers. */
const STRING_OR_VECTOR = /"(?:[^"\\]|\\.)*"?|\[(?:[-+.\deE]+,){16}[-+.\deE,]+\]?/g;
/** The part of a JSON document that is searched for vectors. The rest is never shown. */
const JSON_BYTES = 256 * 1024;

/** The names of the indexes. */
export async function searchIndexes({
  link,
  settings,
}: ApiRequest<'search-indexes'>): Promise<ReplyOf<'search-indexes'>> {
  const names = await link.command('FT._LIST').catch((error) => {
    if (error instanceof CommandError && error.code === 'NOPERM') return null;
    throw error;
  });
  return {
    indexes: (names as Buffer[] | null)?.sort(Buffer.compare).map(named) ?? null,
    scope: settings['cluster-query-scope'],
    allowsPartialResults: settings['cluster-query-partial-results'],
  };
}

export async function searchIndex({
  link,
  query,
}: ApiRequest<'search-index'>): Promise<ReplyOf<'search-index'>> {
  const info = fieldsOf(await link.command('FT.INFO', indexOf(query)));
  const definition = fieldsOf(info['index_definition']);
  const errors = fieldsOf(info['Index Errors']);
  const failures = numberOf(info['hash_indexing_failures']);
  return {
    name: shownShort(info['index_name'] as Buffer),
    keyType: String(definition['key_type']),
    prefixes: (definition['prefixes'] as Buffer[]).map(shownShort),
    filter: definition['filter'] ? shownShort(definition['filter'] as Buffer) : null,
    fields: (info['attributes'] as Reply[][]).map(schemaField),
    documents: numberOf(info['num_docs']),
    bytes: Math.round(numberOf(info['total_index_memory_sz_mb']) * 2 ** 20),
    isIndexing: numberOf(info['indexing']) !== 0,
    progress: numberOf(info['percent_indexed']),
    failures,
    lastFailure:
      failures === 0
        ? null
        : {
            error: shownShort(errors['last indexing error'] as Buffer),
            ...named(errors['last indexing error key'] as Buffer),
          },
  };
}

function schemaField(flat: Reply[]): SchemaField {
  const { attribute, identifier, type } = fieldsOf(flat.slice(0, 6));
  const rest = flat.slice(6).map(String);
  const options: string[][] = [];
  for (let i = 0; i < rest.length; i += options.at(-1)!.length)
    options.push(rest.slice(i, FLAGS.has(rest[i]!) ? i + 1 : i + 2));
  return {
    name: shownShort(attribute as Buffer),
    identifier: shownShort(identifier as Buffer),
    type: String(type),
    options,
  };
}

/**
 * A page of the results of `query`, from the offset in `cursor`. The optional `vector`, in
 * base64url, becomes the query parameter `$vector`. `sort` is a field, and `order` ASC or DESC.
 */
export async function search({ link, query }: ApiRequest<'search'>): Promise<ReplyOf<'search'>> {
  const index = indexOf(query);
  // A query would wait for the scan, and so would the session's requests for its progress.
  const { indexing } = fieldsOf(await optional(link.command('FT.INFO', index)));
  if (numberOf(indexing) !== 0)
    throw new HttpError(409, 'The index is still being built. Search again when it is complete.');
  const offset = Number(query.get('cursor') || 0);
  const options: Argument[] = ['LIMIT', offset, PAGE_DOCUMENTS, 'TIMEOUT', TIMEOUT_MS];
  const [sort, vector] = [query.get('sort'), query.get('vector')];
  if (sort) options.push('SORTBY', sort, query.get('order') === 'DESC' ? 'DESC' : 'ASC');
  if (vector) options.push('PARAMS', 2, 'vector', Buffer.from(vector, 'base64url'));
  const start = performance.now();
  const reply = await link.command(
    'FT.SEARCH',
    index,
    query.get('query') || '*',
    ...options,
    'DIALECT',
    2,
  );
  const ms = performance.now() - start;
  // With `search-on-timeout return`, a partial reply looks like a complete one.
  if (ms >= TIMEOUT_MS) throw new HttpError(504, `The query timed out after ${TIMEOUT_MS} ms.`);
  const [total, ...flat] = reply as [number, ...Reply[]];
  const documents = pairs(flat).map(([key, content]) => {
    const fields = (content ?? []) as Buffer[];
    return {
      ...named(key as Buffer),
      fields: pairs(fields.slice(0, 2 * FIELDS_SHOWN)).map(documentField),
      moreFields: Math.max(0, fields.length / 2 - FIELDS_SHOWN),
    };
  });
  const end = offset + PAGE_DOCUMENTS;
  return { total, offset, ms, documents, next: end < total ? String(end) : '' };
}

function documentField([name, value]: [Buffer, Buffer]): DocumentField {
  const field = { name: shownShort(name), bytes: value.length };
  if (String(name) === '$') return { ...field, value: withoutVectors(value) };
  return { ...field, value: isUtf8(value) && !value.includes(0) ? shownShort(value) : null };
}

function withoutVectors(json: Buffer): Shown {
  const text = json.toString('utf8', 0, JSON_BYTES).replace(STRING_OR_VECTOR, (token) => {
    if (token.startsWith('"')) return token;
    return token.endsWith(']') ? `[… ${token.split(',').length} numbers]` : '[…';
  });
  return shownShort(Buffer.from(json.length > JSON_BYTES ? `${text}…` : text));
}

function indexOf(query: Query<'index'>): Buffer {
  return Buffer.from(query.get('index') ?? '', 'base64url');
}
