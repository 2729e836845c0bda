/**
 * The rows of `growth`. Each makes its requests for any count of one thing: a repeated argument of
 * a declared command, or something that a server holds.
 */
import {
  familiesOf,
  fillRequests,
  numberedKey,
  OWN_KEY,
  requestOf,
  withNested,
} from './data-cases.mjs';

/**
 * @typedef {object} Load
 * @property {string[][]} fill builds the data
 * @property {string[][][]} others for each other client, the requests that it sends once
 * @property {string[][]} [before] restores what `timed` changes
 * @property {string[][]} timed
 * @property {number} times how often `timed` repeats the operation
 * @typedef {{ title: string, inputGrows: boolean, loadOf: (count: number) => Load }} GrowthCase
 */

export const KEYLESS_GROUPS = ['pubsub', 'scripting', 'server', 'connection'];
/** The value of each of many keys. */
const SMALL = { count: 4, bytes: 20 };
/** Redis accepts 10,000 clients by default. */
const CLIENTS_SHARE = 0.5;
const REPEATS = 500;

/** @template T @param {number} length @param {(i: number) => T} make */
const listOf = (length, make) => Array.from({ length }, (_, i) => make(i));

/** @param {import('./data-cases.mjs').Declaration} command @returns {GrowthCase[]} */
export function argumentCases(command) {
  const [family = 'keys'] = familiesOf(command);
  const all = command.args.flatMap(withNested);
  const lists = all.filter(({ flags }) => flags.includes('multiple'));
  const keys = lists.find(({ type }) => type === 'key');
  const streams = all.find(({ token }) => token === 'STREAMS')?.args;
  return (streams?.slice(0, 1) ?? lists).map((arg) => {
    // Each key needs its ID or its weight.
    const repeated = streams ?? (keys && arg.token === 'WEIGHTS' ? [keys, arg] : [arg]);
    const key = repeated.flatMap(withNested).find(({ type }) => type === 'key');
    return {
      title: `${command.group}: ${command.name.toUpperCase().replace('|', ' ')} ${arg.name}...`,
      inputGrows: true,
      loadOf(count) {
        const size = { ...SMALL, count };
        const fill = fillRequests(
          key && family === 'keys' ? 'string' : family,
          key || family === 'keys' ? SMALL : size,
        );
        const copies = key ? listOf(count, (i) => ['COPY', 'a', numberedKey(i), 'REPLACE']) : [];
        return {
          fill: [...fill, ...copies],
          others: [],
          before: [
            ['DEL', 'to'],
            ['COPY', 'a', OWN_KEY, 'REPLACE'],
            ...(key?.isChanged ? copies : []),
          ],
          timed: [requestOf(command, family, size, 'few', repeated), ['RESET']],
          times: 1,
        };
      },
    };
  });
}

const library = (/** @type {string} */ name) =>
  `#!lua\tname=${name}\nredis.register_function('${name}',function()return(1)end)`;

/**
 * What a server holds many of. `each` creates one, with its number for `%`. A second client sends
 * all of these, or with `isClient` one client each.
 * Commas with a space separate requests.
 * @type {Record<string, { first?: string, each: string, isClient?: boolean, timed: string[] }>}
 */
const HELD = {
  clients: {
    each: 'PING',
    isClient: true,
    timed: ['GET k', 'INFO clients', 'CLIENT LIST ID 1', 'CLIENT UNBLOCK 1', 'ACL SETUSER u on'],
  },
  subscribers: {
    each: 'SUBSCRIBE c',
    isClient: true,
    timed: ['SUBSCRIBE c, UNSUBSCRIBE c', 'PUBSUB NUMSUB c'],
  },
  'blocked clients': { each: 'BLPOP k% 0', isClient: true, timed: ['RPUSH k v, BLPOP k 0'] },
  'watching clients': { each: 'WATCH k', isClient: true, timed: ['WATCH k, UNWATCH'] },
  'tracking clients': {
    each: 'CLIENT TRACKING ON BCAST PREFIX p%:',
    isClient: true,
    timed: ['SET k v', 'CLIENT TRACKING ON, CLIENT TRACKING OFF'],
  },
  channels: { each: 'SUBSCRIBE c%', timed: ['SUBSCRIBE c, UNSUBSCRIBE c', 'PUBLISH c m'] },
  'shard channels': { each: 'SSUBSCRIBE c%', timed: ['SSUBSCRIBE c, SUNSUBSCRIBE c'] },
  patterns: { each: 'PSUBSCRIBE c%*', timed: ['PSUBSCRIBE c*, PUNSUBSCRIBE c*', 'PUBLISH c m'] },
  'watched keys': { each: 'WATCH k%', timed: ['WATCH k, UNWATCH', 'SET k v'] },
  'tracked keys': {
    each: 'CLIENT TRACKING ON, GET k%',
    timed: ['CLIENT TRACKING ON, GET k, SET k v'],
  },
  users: {
    each: 'ACL SETUSER u% on nopass +@all',
    timed: ['ACL SETUSER u, ACL DELUSER u', 'AUTH u0 p'],
  },
  scripts: {
    each: 'SCRIPT LOAD return(%)',
    timed: ['EVAL return(0) 0', 'EVAL return(-%) 0, EVAL return(%.5) 0'],
  },
  libraries: {
    each: `FUNCTION LOAD ${library('f%')}`,
    timed: ['FCALL f0 0', `FUNCTION LOAD REPLACE ${library('f')}`],
  },
  consumers: {
    first: 'XGROUP CREATE s g 0 MKSTREAM',
    each: 'XGROUP CREATECONSUMER s g c%',
    timed: [
      'XADD s * f v, XREADGROUP GROUP g c STREAMS s >, XGROUP DELCONSUMER s g c',
      'XINFO GROUPS s',
    ],
  },
  groups: {
    each: 'XGROUP CREATE s g% 0 MKSTREAM',
    timed: ['XADD s MAXLEN 9 * f v', 'XGROUP CREATE s g 0, XGROUP DESTROY s g'],
  },
  producers: { each: 'XADD s IDMP p% m * f v', timed: ['XADD s IDMP p m% * f v'] },
  series: {
    each: 'TS.CREATE t% LABELS id % kind a',
    timed: [
      'TS.CREATE t LABELS id t kind a, DEL t',
      'TS.ALTER t0 LABELS id 0 kind a',
      'TS.MGET FILTER id=0',
    ],
  },
  suggestions: { each: 'FT.SUGADD s word% 1', timed: ['FT.SUGADD s word 1 INCR'] },
};

/** @param {string} line @param {number} n */
const requestsOf = (line, n) =>
  line.split(', ').map((request) => request.replaceAll('%', `${n}`).split(' '));

/** @type {GrowthCase[]} */
export const HELD_CASES = Object.entries(HELD).flatMap(([what, { first, each, isClient, timed }]) =>
  timed.map((line) => ({
    title: `beside ${what}: ${line.split(' #')[0]}`,
    inputGrows: false,
    loadOf(count) {
      const all = listOf(isClient ? CLIENTS_SHARE * count : count, (i) => requestsOf(each, i));
      return {
        fill: [['FLUSHALL'], ...(first ? requestsOf(first, 0) : [])],
        others: isClient ? all : [all.flat()],
        timed: listOf(REPEATS, (i) => requestsOf(line, i)).flat(),
        times: REPEATS,
      };
    },
  })),
);
