/**
 * Generates deterministic AOFs that resemble those of real applications.
 *
 * An AOF that was never rewritten holds the commands in the order they were sent: sessions,
 * profiles, counters, queues, streams, and leaderboards with computed scores of 16 and 17 digits.
 * The files are written directly, without a server.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { seededNumbers } from './seeded.mjs';
import { encode } from './wire.mjs';

const LOG = 'appendonly.aof';
/** The AOF directory, relative to the server's `dir`. */
export const FOLDER = 'appendonlydir';
const INCREMENT = `${LOG}.1.incr.aof`;
/** Far enough ahead that no key expires, in Unix ms. */
const EXPIRES_AT_MS = 4_000_000_000_000;
/** Users, and therefore keys, per thousand commands. */
const USERS_PER_THOUSAND = 100;

/**
 * The kinds of AOF: a label for the report, a command generator, and whether MULTI and EXEC enclose
 * the commands.
 */
export const LOGS = /** @type {const} */ ([
  { what: 'mixed commands', commandOf: mixed, isTransaction: false },
  { what: 'mixed commands, one transaction', commandOf: mixed, isTransaction: true },
  { what: 'ZADD, scores of 16 to 17 digits', commandOf: scores, isTransaction: false },
  { what: 'ZADD, one transaction', commandOf: scores, isTransaction: true },
]);

/**
 * Writes an AOF and its manifest into a server's directory.
 * @param {string} dir
 * @param {typeof LOGS[number]} log
 * @param {number} count number of commands
 */
export function openAof(dir, { commandOf, isTransaction }, count) {
  const random = seededNumbers();
  const users = Math.ceil((count / 1000) * USERS_PER_THOUSAND);
  const commands = [encode(['SELECT', '0'])];
  if (isTransaction) commands.push(encode(['MULTI']));
  for (let i = 0; i < count; i++) {
    const user = Math.floor(random() * users);
    commands.push(encode(commandOf(i, user, random)));
  }
  if (isTransaction) commands.push(encode(['EXEC']));
  mkdirSync(join(dir, FOLDER));
  writeFileSync(join(dir, FOLDER, `${LOG}.manifest`), `file ${INCREMENT} seq 1 type i\n`);
  writeFileSync(join(dir, FOLDER, INCREMENT), commands.join(''));
}

/** @param {number} i @param {number} user @param {() => number} random @returns {string[]} */
function mixed(i, user, random) {
  const expiresAt = String(EXPIRES_AT_MS + i);
  switch (i % 13) {
    case 0:
      return ['SET', `session:${user}`, `{"id":${user},"seen":${i}}`, 'PXAT', expiresAt];
    case 1:
      return ['SET', `page:${user}`, 'x'.repeat(40 + (i % 60))];
    case 2:
      return [
        'HSET',
        `user:${user}`,
        'name',
        `name ${user}`,
        'visits',
        String(i),
        'mail',
        `${i}@x`,
      ];
    case 3:
      return scores(i, user, random);
    case 4:
      return ['ZADD', `board:${user % 1000}`, String(random() * 1000), `member:${i}`];
    case 5:
      return ['RPUSH', `queue:${user % 500}`, `job ${i}`, `job ${user}`];
    case 6:
      return ['LPOP', `queue:${user % 500}`];
    case 7:
      return ['SADD', `tags:${user % 5000}`, `tag:${i % 997}`, String(i)];
    case 8:
      return ['XADD', `events:${user % 100}`, `${i}-1`, 'user', String(user), 'action', 'login'];
    case 9:
      return ['INCR', `counter:${user}`];
    case 10:
      return ['PEXPIREAT', `counter:${user}`, expiresAt];
    case 11:
      return ['HINCRBY', `stats:${user % 100}`, `day:${i % 366}`, '1'];
    default:
      return ['DEL', `page:${user}`];
  }
}

/** @param {number} i @param {number} user @param {() => number} random @returns {string[]} */
function scores(i, user, random) {
  return ['ZADD', 'leaderboard', String(random() * 10 ** (i % 4)), `user:${user}`];
}
