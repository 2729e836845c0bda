/** Arithmetic and functions of JSONPath on floats, non-ASCII strings and lists of values. */
import { describeReplies, type Row } from '../../support/module-type.js';

const yields = (path: string, json: string): Row => [`JSON.GET k '${path}'`, JSON.stringify(json)];

describeReplies('JSONPath', [
  `JSON.SET k $ '{"x":7.5,"y":2,"s":"añ€","a":[1,2],"o":[{"p":1,"q":2},{"p":3}]}'`,
  yields('$.x + $.y', '[9.5]'),
  yields('$.x - $.y', '[5.5]'),
  yields('$.x * $.y', '[15.0]'),
  yields('$.x % $.y', '[1.5]'),
  yields('$.s.length()', '[3]'),
  yields('$.y.length()', '[]'),
  yields('$.s.concat($.y)', '[]'),
  yields('$.a.index($.s)', '[]'),
  yields('$.a.append($.missing)', '[]'),
  yields('$.a.append($.o[*].p)', '[1,2,[1,3]]'),
  yields('$.o[?(@.keys() size 2)].p', '[1]'),
  yields('$.o[?(@.keys() subsetof ["p"])].p', '[3]'),
]);
