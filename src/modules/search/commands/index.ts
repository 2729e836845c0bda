/**
 * The declarations of the FT.* commands. An index name is not a key, so only FT.SUG*, FT.ADD and
 * FT.DEL have key specs.
 */

import { declareCommands, type ShortDeclaration } from '../../../commands/declare/declare.js';
import { oneKey } from '../../../commands/key-specs.js';
import { onDemand } from '../../../platform/on-demand.js';
import { searchHandlers } from './handlers.js';

type Kind = Omit<ShortDeclaration, 'syntax' | 'arity' | 'summary'>;

const complexity = 'O(N) for N arguments or items returned.';
const ADDS: Kind = { flags: ['write', 'denyoom'], reply: 'OK', complexity };
const REMOVES: Kind = { ...ADDS, flags: ['write'] };
const READS: Kind = { flags: ['readonly'], reply: 'any', complexity };
const SEARCHES: Kind = {
  ...READS,
  complexity: 'O(N) for N candidate documents or terms.',
};
const CONFIGURES: Kind = { ...READS, flags: ['admin', 'noscript'] };
const DOCUMENT_KEY = [oneKey(['RW', 'access', 'update'], 2)];
const COMMON = '[TIMEOUT timeout:int] [PARAMS count:int (name value)...]';
const DIALECT = '[DIALECT dialect:int]';
const FORMAT = '[FORMAT (STRING|EXPAND)]';
const CURSOR = '[WITHCURSOR [COUNT size:int] [MAXIDLE ms:int]]';
const LIMIT = '[LIMIT offset:int num:int]';
const FIELDS = '(field [AS alias] (TEXT|TAG|NUMERIC|GEO|GEOSHAPE|VECTOR) [option]...)...';
const STEPS =
  '[LOAD count field...] [GROUPBY count:int property... [REDUCE function count:int [arg]... [AS name]]...]... ' +
  `[SORTBY count:int (property [ASC|DESC])... [MAX num:int]] [APPLY expression AS name]... [FILTER filter]... ${LIMIT}`;

function command(kind: Kind, arity: number, syntax: string, summary: string): ShortDeclaration {
  return { ...kind, arity, syntax, summary };
}

/**
 * The command, and its variant with a `_` prefix, which Redis writes to its replicas and its AOF.
 */
function replicated(plain: ShortDeclaration): ShortDeclaration[] {
  return [plain, { ...plain, syntax: `_${plain.syntax}` }];
}

/** The command, and its idempotent variant (IFNX or IFX). */
function repeatable(suffix: string, plain: ShortDeclaration): ShortDeclaration[] {
  const syntax = `FT._${plain.syntax.slice('FT.'.length).replace(' ', `${suffix} `)}`;
  return [
    plain,
    ...replicated({
      ...plain,
      syntax,
      summary: `${plain.summary} Succeeds without effect if that is already done.`,
    }),
  ];
}

export const searchCommands = declareCommands(
  {
    module: { name: 'search', version: 80400 },
    category: 'search',
    handlers: () => onDemand(searchHandlers),
  },
  [
    ...repeatable(
      'IFNX',
      command(
        ADDS,
        -5,
        'FT.CREATE index [ON (HASH|JSON)] [PREFIX count:int prefix...] [FILTER filter] [LANGUAGE language] ' +
          '[LANGUAGE_FIELD language_field] [SCORE score:double] [SCORE_FIELD score_field] [PAYLOAD_FIELD payload_field] ' +
          '[MAXTEXTFIELDS] [TEMPORARY seconds:int] [NOOFFSETS] [NOHL] [NOFIELDS] [NOFREQS] ' +
          `[STOPWORDS count:int [word]...] [SKIPINITIALSCAN] [INDEXALL (ENABLE|DISABLE)] SCHEMA ${FIELDS}`,
        'Creates an index over hashes or JSON documents.',
      ),
    ),
    ...repeatable(
      'IFNX',
      command(
        ADDS,
        -5,
        `FT.ALTER index [SKIPINITIALSCAN] SCHEMA ADD ${FIELDS}`,
        'Adds fields to an index.',
      ),
    ),
    ...repeatable(
      'IFX',
      command(
        {
          ...REMOVES,
          categories: ['dangerous'],
          complexity: 'O(1); with DD, O(N) for N documents.',
        },
        -2,
        'FT.DROPINDEX index [DD]',
        'Drops an index; DD also deletes its documents.',
      ),
    ),
    ...repeatable(
      'IFX',
      command(
        {
          ...REMOVES,
          categories: ['dangerous'],
          complexity: 'O(N) for N documents; with KEEPDOCS, O(1).',
        },
        -2,
        'FT.DROP index [KEEPDOCS]',
        'Drops an index and, without KEEPDOCS, deletes its documents.',
      ),
    ),
    ...repeatable(
      'IFNX',
      command(ADDS, 3, 'FT.ALIASADD alias index', 'Adds an alias for an index.'),
    ),
    ...repeatable('IFX', command(REMOVES, 2, 'FT.ALIASDEL alias', 'Removes an alias.')),
    ...[
      command(
        { ...ADDS, categories: ['dangerous'], since: '8.4.0' },
        4,
        'FT._RESTOREIFNX SCHEMA version:int definition',
        'Internal: creates an index that a slot migration has sent, unless it exists.',
      ),
      command(ADDS, 3, 'FT.ALIASUPDATE alias index', 'Adds an alias, or moves it to this index.'),
      command(
        { ...ADDS, traits: ['KeepsArguments'] },
        -4,
        'FT.SYNUPDATE index group [SKIPINITIALSCAN] term...',
        'Adds terms to a synonym group.',
      ),
      command(
        { ...ADDS, reply: 'integer', traits: ['KeepsArguments'] },
        -3,
        'FT.DICTADD dict term...',
        'Adds terms to a spellcheck dictionary.',
      ),
      command(
        { ...REMOVES, reply: 'integer' },
        -3,
        'FT.DICTDEL dict term...',
        'Removes terms from a spellcheck dictionary.',
      ),
    ].flatMap(replicated),
    command(
      { ...READS, since: '8.10.0' },
      2,
      'FT.ALIASLIST index',
      'Returns the aliases of an index.',
    ),
    command(
      { ...READS, categories: ['admin'] },
      1,
      'FT._LIST',
      'Returns the names of all indexes.',
    ),
    command(READS, 2, 'FT.INFO index', 'Returns the schema and statistics of an index.'),
    command(
      {
        ...ADDS,
        reply: 'any',
        keys: DOCUMENT_KEY,
        deprecated: { since: '2.0.0', replacedBy: '`HSET`' },
      },
      -4,
      'FT.ADD index key score:double [REPLACE] [PARTIAL] [NOCREATE] [IF condition] [LANGUAGE language] ' +
        '[PAYLOAD payload] FIELDS (field value)...',
      'Stores a document as a hash.',
    ),
    command(
      {
        ...REMOVES,
        reply: 'integer',
        keys: DOCUMENT_KEY,
        deprecated: { since: '2.0.0', replacedBy: '`DEL`' },
      },
      -3,
      'FT.DEL index key [DD]',
      'Deletes the key of a document.',
    ),
    command(READS, -3, 'FT.MGET index id...', 'Returns the fields of indexed documents.'),
    command(READS, 2, 'FT.SYNDUMP index', 'Returns all synonyms with their groups.'),
    command(READS, 2, 'FT.DICTDUMP dict', 'Returns the terms in a spellcheck dictionary.'),
    command(
      { ...READS, categories: ['dangerous'] },
      3,
      'FT.TAGVALS index field',
      'Returns the distinct values of a TAG field.',
    ),
    command(
      SEARCHES,
      -3,
      'FT.SEARCH index query [NOCONTENT] [VERBATIM] [NOSTOPWORDS] [WITHSCORES] [EXPLAINSCORE] [WITHPAYLOADS] ' +
        '[WITHSORTKEYS] [FILTER field min max]... [GEOFILTER field lon lat radius unit]... [INKEYS count:int id...] ' +
        '[INFIELDS count:int field...] [RETURN count:int (field [AS name])...] ' +
        '[SUMMARIZE [FIELDS count:int field...] [FRAGS num:int] [LEN size:int] [SEPARATOR separator]] ' +
        '[HIGHLIGHT [FIELDS count:int field...] [TAGS open close]] [SLOP slop:int] [INORDER] [LANGUAGE language] ' +
        `[EXPANDER expander] [SCORER scorer] [PAYLOAD payload] [SORTBY field [ASC|DESC]] ${LIMIT} ${FORMAT} ${COMMON} ${DIALECT}`,
      'Returns the documents that match a query.',
    ),
    command(
      { ...SEARCHES, traits: ['GrowsHeap'] },
      -3,
      `FT.AGGREGATE index query [VERBATIM] [ADDSCORES] [WITHCOUNT] [WITHSORTKEYS] ${STEPS} ` +
        `${CURSOR} [SCORER scorer] ${FORMAT} ${COMMON} ${DIALECT}`,
      'Runs a pipeline of grouping, computing and sorting steps over the results of a query.',
    ),
    command(
      { ...SEARCHES, traits: ['GrowsHeap'], since: '8.4.0' },
      -7,
      'FT.HYBRID index (SEARCH query [SCORER scorer] [YIELD_SCORE_AS name]) ' +
        '(VSIM field vector [(KNN|RANGE) count:int arg...] [FILTER filter] [YIELD_SCORE_AS name]) ' +
        `[COMBINE (RRF|LINEAR) count:int [arg]...] ${STEPS} [NOSORT] ${CURSOR} ${COMMON}`,
      'Ranks documents by combining a text search with a vector search.',
    ),
    command(
      SEARCHES,
      -5,
      'FT.PROFILE index (SEARCH|AGGREGATE|HYBRID) [LIMITED] QUERY arg...',
      'Runs a query and returns its results with timings.',
    ),
    command(READS, -3, `FT.EXPLAIN index query ${DIALECT}`, 'Returns the parsed form of a query.'),
    command(
      READS,
      -3,
      `FT.EXPLAINCLI index query ${DIALECT}`,
      'Like FT.EXPLAIN, as an array of lines.',
    ),
    command(
      SEARCHES,
      -3,
      `FT.SPELLCHECK index query [DISTANCE distance:int] [TERMS (INCLUDE|EXCLUDE) dict]... [PARAMS count:int (name value)...] ${DIALECT}`,
      'Suggests corrections for misspelled query terms.',
    ),
    command(
      { ...ADDS, reply: 'integer' },
      -4,
      'FT.SUGADD key string score:double [INCR] [PAYLOAD payload]',
      'Adds a string to an autocomplete dictionary.',
    ),
    command(
      { ...REMOVES, reply: 'integer' },
      3,
      'FT.SUGDEL key string',
      'Removes a string from an autocomplete dictionary.',
    ),
    command(
      { ...READS, reply: 'integer', complexity: 'O(1)' },
      2,
      'FT.SUGLEN key',
      'Counts the strings in an autocomplete dictionary.',
    ),
    command(
      SEARCHES,
      -3,
      'FT.SUGGET key prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [MAX max:int]',
      'Returns the best autocomplete suggestions for a prefix.',
    ),
    {
      ...command(
        { ...READS, flags: [] },
        -2,
        'FT.CURSOR',
        'Reads and deletes FT.AGGREGATE cursors.',
      ),
      // A cursor exists only on the node that created it.
      tips: ['request_policy:special'],
      subcommands: [
        command(
          READS,
          -4,
          'READ index cursor:int [COUNT size:int]',
          'Returns the next batch of rows from a cursor.',
        ),
        command(READS, 4, 'DEL index cursor:int', 'Deletes a cursor.'),
      ],
    },
    {
      ...command({ ...READS, flags: [] }, -2, 'FT.CONFIG', 'Reads and changes search options.'),
      subcommands: [
        command(CONFIGURES, 3, 'GET option', 'Returns the values of search options.'),
        command(CONFIGURES, 4, 'SET option value', 'Sets a search option.'),
        command(CONFIGURES, 3, 'HELP option', 'Describes search options.'),
      ],
    },
  ],
);
