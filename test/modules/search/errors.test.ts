/** Malformed definitions, queries and pipelines are errors that name the cause. */
import { describeReplies, type Row } from '../../support/module-type.js';

const query = (text: string, error: RegExp): Row => [`FT.SEARCH idx '${text}' DIALECT 2`, error];

describeReplies('errors of search', [
  'FT.CREATE idx SCHEMA t TEXT n NUMERIC',
  'HSET doc t a n 1',
  ['FT.CREATE other ON HASH PREFIX 1 p SCHEMA', /^-.*Fields arguments are missing/],
  ['FT.CREATE other ON JSON SCHEMA $[ AS a TEXT', /^-.*Invalid JSONPath '\$\[' in attribute 'a'/],
  ['FT.ALTER idx ADD x TEXT', /^-.*Expected SCHEMA/],
  query('@n:{a}', /^-.*TAG/),
  query('ismissing(@t)', /^-.*'ismissing' requires defining the field with 'INDEXMISSING'/),
  query('*=>[KNN 1 @n $v]', /^-.*Expected a VECTOR field/),
  query('word=>{$weight: -1}', /^-.*Invalid value \(-1\) for `weight`/),
  query('word=>{$inorder: maybe}', /^-.*Invalid value \(maybe\) for `inorder`/),
  query('word=>{$color: red}', /^-.*Invalid attribute color/),
  ['FT.AGGREGATE idx * GROUPBY 1 @n LOAD 1 @t', /^-.*LOAD cannot be applied after/],
  ['FT.AGGREGATE idx * GROUPBY 1 @n REDUCE MODE 0', /^-.*No such reducer/],
  ['FT.AGGREGATE idx * GROUPBY 1 @n REDUCE COUNT 0 AS n', /^-.*`n` specified more than once/],
  'SELECT 1',
  ['FT.CREATE other SCHEMA t TEXT', /^-.*Cannot create index on db != 0/],
  ['FT.DROPINDEX idx DD', /^-.*Cannot delete documents from db != 0/],
  'SELECT 0',
  ['EXISTS doc', ':1'],
]);
