/** GEOSEARCH and GEOSEARCHSTORE: members of a geo index within a circle, a box or a polygon. */
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import type { QueryForm } from './query.js';
import { search } from './search.js';
import { COUNT, MEMBERS_REPLY, WITH } from './specs.js';

const FROM = '(from: FROMMEMBER member|FROMLONLAT longitude:double latitude:double)';
const BY =
  '(by: (circle: (BYRADIUS radius:double) (unit: M|KM|FT|MI))|' +
  '(box: (BYBOX width:double) height:double (unit: M|KM|FT|MI))|' +
  '(polygon: BYPOLYGON num-vertices:int (vertices: longitude:double latitude:double)...)@valkey-9.0.0 ' +
  '{Cannot be combined with FROMMEMBER or FROMLONLAT.})';

const COMPLEXITY =
  'O(N+log(M)) for N members in the geohash cells that cover the shape and M members inside it.';

const SEARCH: QueryForm = {
  source: 1,
  options: 2,
  middle: 'options',
  storeOption: false,
  destination: 0,
};
const SEARCH_STORE: QueryForm = { ...SEARCH, source: 2, options: 3, destination: 1 };
const EVENT = 'geosearchstore';

export const geosearch: CommandSpec = {
  name: 'geosearch',
  summary: 'Finds the members of a geo index within a circle, a box or a polygon.',
  since: '6.2.0',
  group: 'geo',
  complexity: COMPLEXITY,
  arity: -7,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: `key ${FROM} ${BY} [order: ASC|DESC] ${COUNT} ${WITH}`,
  history: [['7.0.0', 'Takes units in uppercase.']],
  reply: MEMBERS_REPLY,
  run(call: Call) {
    search(call, SEARCH, EVENT);
  },
};

export const geosearchstore: CommandSpec = {
  name: 'geosearchstore',
  summary: 'Stores the members of a geo index within a circle, a box or a polygon.',
  since: '6.2.0',
  group: 'geo',
  complexity: COMPLEXITY,
  arity: -8,
  flags: ['write', 'denyoom'],
  keys: [oneKey(['OW', 'update']), oneKey(['RO', 'access'], 2)],
  args: `destination:key source:key ${FROM} ${BY} [order: ASC|DESC] ${COUNT} [STOREDIST]`,
  history: [['7.0.0', 'Takes units in uppercase.']],
  reply: 'integer',
  run(call: Call) {
    search(call, SEARCH_STORE, EVENT);
  },
};
