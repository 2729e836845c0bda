/** Reads the YAML files of redis-benchmarks-specification, and summarizes their results for the manual. */
import { parse } from 'yaml';
import { table } from './report.mjs';

const MAX_LOADED_KEYS = 3_000_000;
/** Replaces a time limit for loading, so that both servers get the same data. */
const LOAD_REQUESTS = '1000';
const MEMTIER_DEFAULTS = { clients: 50, threads: 4 };
const WORST_ROWS = 3;

/**
 * @typedef {object} Workload
 * @property {string[][]} settings CONFIG SET commands
 * @property {string[] | undefined} preload memtier's arguments to load the data
 * @property {string[][]} commands sent after that
 * @property {string[]} args memtier's arguments for one thread with all clients, without a duration
 * @property {number} clients
 * @property {number} pipeline
 */
/** @typedef {{ name: string, pipeline: number, ratio: number, warmUpRatio: number }} Row */

/** Splits a line by a shell's rules for quoting, and expands nothing. @param {string} line */
export function shellWords(line) {
  const quoted = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/gs;
  const words = line.match(new RegExp(`(?:${quoted.source}|\\S)+`, 'gs')) ?? [];
  return words.map((word) =>
    word.replace(
      quoted,
      (_, single, double, escaped) => single ?? escaped ?? double.replace(/\\(["\\])/g, '$1'),
    ),
  );
}

/**
 * Separates the options whose names match from memtier's other arguments. The last value counts.
 * @param {string[]} args
 * @param {RegExp} names
 * @returns {{ value: string | undefined, rest: string[] }}
 */
function extract(args, names) {
  const rest = [];
  let value;
  for (let i = 0; i < args.length; i++) {
    const [name, attached] = args[i].split('=');
    if (names.test(name)) value = attached ?? args[++i];
    else rest.push(args[i]);
  }
  return { value, rest };
}

/** @param {string} line */
function preloadArguments(line) {
  const { value, rest } = extract(shellWords(line), /^--test-time$/);
  return value === undefined ? rest : [...rest, '-n', LOAD_REQUESTS];
}

/** @param {string} text @returns {Workload | { skipped: string }} */
export function parseWorkload(text) {
  // This schema keeps each value as it is written.
  const {
    dbconfig: db,
    clientconfig: client,
    'redis-topologies': topologies,
  } = parse(text, { schema: 'failsafe' });
  if (client?.tool !== 'memtier_benchmark') return { skipped: 'it needs other load generators' };
  if (!topologies.includes('oss-standalone')) return { skipped: 'it needs several servers' };
  if (db.dataset !== undefined) return { skipped: 'it needs a download' };
  if (Number(db.check?.keyspacelen) > MAX_LOADED_KEYS) return { skipped: 'it has too many keys' };
  const perThread = extract(shellWords(client.arguments), /^(-c|--clients)$/);
  const threads = extract(perThread.rest, /^(-t|--threads)$/);
  const { rest } = extract(threads.rest, /^(-n|--requests|--test-time|--run-count)$/);
  const clients =
    Number(perThread.value ?? MEMTIER_DEFAULTS.clients) *
    Number(threads.value ?? MEMTIER_DEFAULTS.threads);
  const commands = [db.init_commands ?? []]
    .flat()
    .map((command) => (Array.isArray(command) ? command : shellWords(command)));
  return {
    settings: Object.entries(db['configuration-parameters'])
      .filter(([name]) => name !== 'save')
      .map((setting) => ['CONFIG', 'SET', ...setting]),
    preload: db.preload_tool && preloadArguments(db.preload_tool.arguments),
    commands: db.init_lua === undefined ? commands : [...commands, ['EVAL', db.init_lua, '0']],
    args: [...rest, '--randomize', '-t', '1', '-c', String(clients)],
    clients,
    pipeline: Number(extract(rest, /^--pipeline$/).value ?? 1),
  };
}

/** The geometric means, and the worst workloads. @param {Row[]} rows */
export function summaryTable(rows) {
  /** @param {string} title @param {Row[]} some @param {'ratio' | 'warmUpRatio'} field */
  const mean = (title, some, field = 'ratio') => {
    const logSum = some.reduce((sum, row) => sum + Math.log(row[field]), 0);
    return some.length === 0
      ? []
      : [[`${title} (${some.length})`, Math.exp(logSum / some.length).toFixed(2)]];
  };
  const worst = rows.toSorted((a, b) => b.ratio - a.ratio).slice(0, WORST_ROWS);
  return table(
    ['Workloads', 'CPU ratio'],
    [
      ...mean('All', rows),
      ...mean(
        'Without pipelining',
        rows.filter(({ pipeline }) => pipeline === 1),
      ),
      ...mean(
        'With pipelining',
        rows.filter(({ pipeline }) => pipeline > 1),
      ),
      ...mean('All, during the warm-up', rows, 'warmUpRatio'),
      ...worst.map(({ name, ratio }) => [`\`${name}\``, ratio.toFixed(2)]),
    ],
  );
}
