/**
 * Generates a request for every command that has a key, from the replies to COMMAND and COMMAND
 * DOCS.
 *
 * A request has all required arguments, and the optional ones that determine the amount of work.
 * Its *reach* is `few` (one member, or a short range in the middle) or `all` (every member, or the
 * whole range). The keys `a` and `b` hold values that share half of their elements, and `to`
 * receives results. A command that modifies its value gets OWN_KEY, which the caller must first
 * make a copy of `a`.
 */
import { DATA_SETS, member, OWN_FAMILY, TYPES } from './data-sets.mjs';

/**
 * @typedef {import('./data-sets.mjs').Size} Size
 * @typedef {import('./data-sets.mjs').Place} Place
 * @typedef {{ name: string, type: string, token?: string, flags: string[], isChanged: boolean,
 *   args: Argument[] }} Argument
 * @typedef {{ name: string, group: string, complexity: string, args: Argument[] }} Declaration
 */

export const OWN_KEY = 'own';
/** Elements in a short range. */
const FEW = 5;
const DESTINATION = /^(dest|dst|newkey)/;

/** @type {import('./data-sets.mjs').Words} */
const USUAL_WORDS = {
  start: (p) => p.first,
  stop: (p) => p.last,
  index: (p) => (p.first + p.last) >> 1,
  count: (p) => p.last - p.first + 1,
  score: (p) => p.at,
  cursor: () => 0,
  seconds: () => 100_000,
  milliseconds: () => 100_000_000,
  'unix-time-seconds': () => 4e9,
  'unix-time-milliseconds': () => 4e12,
};

/**
 * @param {any[]} flat alternating names and values
 * @returns {Record<string, any>}
 */
function fieldsOf(flat) {
  return Object.fromEntries(flat.flatMap((name, i) => (i % 2 === 0 ? [[name, flat[i + 1]]] : [])));
}

/**
 * The commands and subcommands that operate on keys, except MIGRATE, which needs a second server.
 * @param {any} infos the reply to COMMAND
 * @param {any} docs the reply to COMMAND DOCS
 * @param {string[]} [keylessGroups] groups whose commands without keys are included
 * @returns {Declaration[]}
 */
export function declarationsOf(infos, docs, keylessGroups = []) {
  const byName = fieldsOf(docs);
  return infos.flatMap((/** @type {any[]} */ [name, , flags, , , , , , specs, subcommands]) => {
    const doc = fieldsOf(byName[name] ?? []);
    if (subcommands.length > 0)
      return declarationsOf(subcommands, doc.subcommands ?? [], keylessGroups);
    if (specs.length === 0 && !keylessGroups.includes(doc.group)) return [];
    if (flags.includes('admin') || name === 'migrate') return [];
    /** @param {any[]} flat @returns {Argument} */
    const argumentOf = (flat) => {
      const arg = fieldsOf(flat);
      const isRead = fieldsOf(specs[arg.key_spec_index] ?? []).flags?.includes('RO');
      return {
        name: arg.name.toLowerCase(),
        type: arg.type,
        token: arg.token,
        flags: arg.flags ?? [],
        // XREADGROUP writes, though its keys are declared as read.
        isChanged: flags.includes('write') && (!isRead || specs.length === 1),
        args: (arg.arguments ?? []).map(argumentOf),
      };
    };
    const args = (doc.arguments ?? []).map(argumentOf);
    return [{ name, group: doc.group, complexity: doc.complexity ?? '', args }];
  });
}

/** The data sets that a command works on; there may be none. @param {Declaration} command */
export function familiesOf({ name, group }) {
  const family =
    OWN_FAMILY[name] ?? (name.includes('.') ? name.split('.')[0].toLowerCase() : group);
  if (family === 'generic' || family === 'server') return TYPES;
  return family in DATA_SETS ? [family] : [];
}

/** `HGETALL`, `XINFO STREAM`, `DUMP of a list` @param {Declaration} command @param {string} family */
export function titleOf(command, family) {
  const name = command.name.toUpperCase().replace('|', ' ');
  return familiesOf(command).length > 1 ? `${name} of a ${family}` : name;
}

/**
 * Requests that replace all data with the data set of a family.
 * @param {string} family
 * @param {Size} size
 */
export function fillRequests(family, size) {
  const from = (/** @type {number} */ n) => Array.from({ length: size.count }, (_, i) => n + i);
  const { fill } = DATA_SETS[family];
  return [['FLUSHALL'], ...fill('a', from(0), size), ...fill('b', from(size.count >> 1), size)];
}

/**
 * Matches the description of a complexity variable that depends on the request, not on the value.
 */
const OF_REQUEST =
  /asked for|specified fields|returned|named|being set|popped|to (be )?remove|those|samples|length of the (part|value)|number of (provided )?keys/;

/**
 * Whether the documented complexity lets a request for few elements take time proportional to the
 * value's size.
 * @param {string} complexity such as `O(log(N)+M) where N is … and M of those returned`
 */
export function growsWithValue(complexity) {
  if (/^O\(1\) (for|per) /.test(complexity)) return false;
  const terms = complexity.replace(/log ?(\(\w\)|\w)/g, '1').match(/O\([^)]*\)/g);
  if (terms === null) return true;
  return (terms.join('').match(/[A-NP-Z]/g) ?? []).some((variable) => {
    const meaning = new RegExp(` ${variable} (.*?)( [A-Z] |$)`).exec(complexity)?.[1] ?? '';
    return !OF_REQUEST.test(meaning);
  });
}

/** An argument and all that it contains. @param {Argument} arg @returns {Argument[]} */
export const withNested = (arg) => [arg, ...arg.args.flatMap(withNested)];

/** One of the keys of a repeated argument. @param {number} i */
export const numberedKey = (i) => `key:${i}`;

/**
 * @param {Declaration} command @param {string} family @param {Size} size @param {'few' | 'all'} reach
 * @param {Argument[]} [repeated] arguments to give `size.count` times, even if they are optional
 * @returns {string[]}
 */
export function requestOf(command, family, size, reach, repeated = []) {
  const middle = size.count >> 1;
  const range =
    reach === 'all'
      ? { first: 0, last: size.count - 1, bytes: size.bytes }
      : { first: middle, last: middle + FEW - 1, bytes: FEW };
  const words = { ...USUAL_WORDS, ...DATA_SETS[family].words };
  let keysRead = 0;
  const isWanted = (/** @type {Argument} */ arg) =>
    withNested(arg).some((a) => repeated.includes(a));
  const manyKeys = repeated.flatMap(withNested);

  /**
   * How many times an argument is repeated.
   * @param {Argument} arg
   * @param {Argument} [parent]
   */
  const timesOf = (arg, parent) => {
    if (isWanted(arg)) return repeated.includes(arg) ? size.count : 1;
    const isMany = arg.flags.includes('multiple');
    const saysHowMuch = isMany
      ? !arg.token && arg.args.length === 0
      : arg.name === 'count' && arg.token !== 'LIMIT';
    if (arg.flags.includes('optional') && !saysHowMuch) return 0;
    if (!isMany || parent?.token === 'STREAMS') return 1;
    if (family !== 'keys' && [arg, ...arg.args].some(({ type }) => type === 'key')) {
      return arg.isChanged ? 1 : 2;
    }
    return reach === 'all' ? size.count : 1;
  };

  /** @param {Argument} arg @param {number | undefined} repeat @returns {string[]} */
  const wordsOf = (arg, repeat) => {
    const at = repeat === undefined ? middle : range.first + repeat;
    if (arg.type === 'pure-token') return [];
    if (arg.type === 'oneof') return spell([arg.args.find(isWanted) ?? arg.args[0]], arg, repeat);
    if (arg.type === 'block') return spell(arg.args, arg, repeat);
    if (arg.type === 'key') {
      if (manyKeys.includes(arg)) return [numberedKey(repeat ?? 0)];
      if (family === 'keys' && repeat !== undefined) return [member(at)];
      if (DESTINATION.test(arg.name)) return ['to'];
      return [arg.isChanged ? OWN_KEY : 'ab'[keysRead++ % 2]];
    }
    const word = words[arg.name]?.({ ...range, at, command: command.name });
    return [String(word ?? (arg.type === 'string' ? member(at) : 1))];
  };

  /** @param {Argument[]} args @param {Argument} [parent] @param {number} [repeat] @returns {string[]} */
  const spell = (args, parent, repeat) =>
    args.flatMap((arg, i) => {
      const times = timesOf(arg, parent);
      if (times === 0) return [];
      const token = arg.token ? [arg.token] : [];
      const counted = arg.name.startsWith('num') ? args[i + 1] : undefined;
      if (counted !== undefined) return [...token, String(timesOf(counted, parent))];
      if (!arg.flags.includes('multiple')) return [...token, ...wordsOf(arg, repeat)];
      const tokenAt = (/** @type {number} */ n) =>
        n === 0 || arg.flags.includes('multiple_token') ? token : [];
      return Array.from({ length: times }, (_, n) => [...tokenAt(n), ...wordsOf(arg, n)]).flat();
    });

  // Redis runs each VSIM in a new thread, and the CPU time of a thread that has ended is not counted.
  const options = command.name.toLowerCase() === 'vsim' ? ['NOTHREAD'] : [];
  return [...command.name.split('|'), ...spell(command.args), ...options];
}

/**
 * Parses an entry of `more` in data-sets.mjs.
 * @param {string} line
 */
export function spelledCase(line) {
  const words = line.split(' ');
  if (!words[0].endsWith(':')) return { title: line, request: words };
  return { title: words[0].slice(0, -1), request: words.slice(1) };
}
