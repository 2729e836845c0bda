/** Cases for the commands of modules. The syntax is explained in ../workload.ts. */
import { SCHEMA } from '../fixtures.js';

const JSON_DOCUMENTS = `
JSON.SET @json $.o.y %n
JSON.SET @json $ [%n]
JSON.MSET @json $.n 0.%n @new $ {}
JSON.MERGE @json $.o '{"x":null,"y":%n}'
JSON.DEL @json $.a[1]
JSON.FORGET @json $
JSON.CLEAR @json $.a
JSON.NUMINCRBY @json $.n 0.1
JSON.NUMMULTBY @json $.a[*] 3
JSON.NUMPOWBY @json $.n 2
JSON.STRAPPEND @json $.s '"%n"'
JSON.TOGGLE @json $.b
JSON.ARRAPPEND @json $.pad %n
JSON.ARRINSERT @json $.a 1 %n
JSON.ARRPOP @json $.pad
JSON.ARRTRIM @json $.a 1 2
JSON.ARRTRIM @json $.* -2 -1
JSON.CLEAR @json $.*
`;

/** They need `json-auto-create-deep-paths`. */
export const DEEP_PATH_CASES = `
JSON.SET @json $.p.q.r %n
JSON.SET @new $.p.q %n
JSON.MSET @json $..p.q %n @new $.p.q []
JSON.MERGE @json $.o.p.q '{"y":%n}'
JSON.NUMINCRBY @json $.p.n 0.1
JSON.STRAPPEND @json $.*.p.s '"%n"'
JSON.ARRAPPEND @json $.p.a %n
JSON.ARRINSERT @json $.p.a 0 %n
`;

const SKETCHES = `
BF.RESERVE @new 0.01 2; BF.MADD @new a b c d e f g
BF.ADD @bloom a%n
BF.ADD @new a%n
BF.MADD @bloom a%n b c d e f g h i j k l
BF.INSERT @bloom ITEMS a%n b
BF.INSERT @new ERROR 0.1 ITEMS a%n b
BF.LOADCHUNK @new 1 %bloomHeader
CF.RESERVE @new 8; CF.INSERT @new ITEMS a b c d e f g h i j
CF.ADD @cuckoo a%n
CF.ADD @new a%n
CF.ADDNX @cuckoo a%n
CF.INSERT @cuckoo ITEMS a%n b c d e f g h i j k l m n o p q r s t u v w x y z
CF.INSERTNX @new CAPACITY 8 ITEMS a%n b c d e f g h
CF.DEL @cuckoo m3
CF.COMPACT @cuckoo
CF.LOADCHUNK @new 1 %cuckooHeader
CMS.INITBYDIM @new 10 2
CMS.INITBYPROB @new 0.1 0.1
CMS.INITBYDIM @new 10 2 CELL_SIZE 1
CMS.INCRBY @cms a %n
CMS.INCRBY @widecms a %n0 a -3 b 9007199254740993
CMS.MERGE @cms 2 @cms @cms2 WEIGHTS 1 2
TOPK.RESERVE @new 3
TOPK.ADD @topk a%n b c d e f g a a a b b
TOPK.INCRBY @topk a %n0 b 70
TDIGEST.CREATE @new
TDIGEST.RESET @tdigest
TDIGEST.ADD @tdigest %n 0.%n; TDIGEST.QUANTILE @tdigest 0.5; TDIGEST.ADD @tdigest %n0 %n00
TDIGEST.MERGE @tdigest 1 @tdigest2
TDIGEST.CDF @tdigest 5; TDIGEST.MERGE @new 2 @tdigest @tdigest2
`;

const TIME_SERIES = `
TS.CREATE @new LABELS made by-create
TS.ALTER @series RETENTION 100 LABELS made by-alter
TS.ADD @series * %n
TS.ADD @new * %n
TS.ADD @series 30 %n ON_DUPLICATE SUM
TS.ADD @source 100%n00 %n
TS.ADD @source 15 %n
TS.MADD @series 15 1 @source 200000 2
TS.INCRBY @source %n
TS.DECRBY @new 0.%n
TS.DEL @source 10 150
TS.CREATERULE @series @series2 AGGREGATION twa 100; TS.MADD @series 100050 1 @series 100070 4
TS.DELETERULE @source @source:avg
DEL @source:avg; TS.ADD @source 100300 1
`;

const VECTOR_SETS = `
VADD @vectors VALUES 4 0.%n 1 0 0.5 a%n
VADD @vectors VALUES 4 0.%n 1 0 0.5 m3
VADD @new REDUCE 2 VALUES 4 0.%n 1 0 0.5 a; VADD @new REDUCE 2 VALUES 4 1 0.%n 0 0.5 b
VREM @vectors m4
VSETATTR @vectors m5 '{"n":%n}'
`;

/** Commands on indexes, by the names that clients use and those that a Redis master sends. */
const INDEXES: readonly (readonly [names: string, args: string])[] = [
  ['FT.CREATE FT._CREATEIFNX _FT._CREATEIFNX', `@new PREFIX 1 @hash SCHEMA f1 AS n NUMERIC`],
  ['FT.CREATE', `@new TEMPORARY 9000000 PREFIX 1 temporary: ${SCHEMA}`],
  ['FT.CREATE', '@new ON JSON PREFIX 1 @json SCHEMA $.n AS n NUMERIC; JSON.SET @json $.n %n'],
  ['FT._RESTOREIFNX _FT._RESTOREIFNX', 'SCHEMA 25 %definition'],
  ['FT.ALTER FT._ALTERIFNX _FT._ALTERIFNX', '@index SCHEMA ADD more NUMERIC'],
  ['FT.DROPINDEX FT._DROPINDEXIFX _FT._DROPINDEXIFX', '@index DD'],
  ['FT.DROPINDEX', '@index'],
  ['FT.DROP FT._DROPIFX _FT._DROPIFX', '@index'],
  ['FT.DROP', '@index KEEPDOCS'],
  ['FT.ALIASADD FT._ALIASADDIFNX _FT._ALIASADDIFNX', '@new @index'],
  ['FT.ALIASUPDATE _FT.ALIASUPDATE', '@index:alias @index2'],
  ['FT.ALIASDEL FT._ALIASDELIFX _FT._ALIASDELIFX', '@index:alias'],
  ['FT.SYNUPDATE _FT.SYNUPDATE', '@index colours dog'],
  ['FT.DICTADD _FT.DICTADD', 'words @new'],
  ['FT.DICTDEL _FT.DICTDEL', 'words @word'],
  ['FT.ADD', '@index @new 1 FIELDS f1 %n'],
  ['FT.ADD', '@index @hash 1 REPLACE FIELDS f1 %n'],
  ['FT.ADD', '@index @hash 1 REPLACE PARTIAL FIELDS f1 %n'],
  ['FT.DEL', '@index @hash'],
  ['FT.SUGADD', '@suggestions word3 %n INCR'],
  ['FT.SUGDEL', '@suggestions word4'],
];

const SEARCH = INDEXES.flatMap(([names, args]) =>
  names.split(' ').map((name) => `${name} ${args}\n`),
).join('');

export const MODULE_CASES = [JSON_DOCUMENTS, SKETCHES, TIME_SERIES, VECTOR_SETS, SEARCH].join('');
