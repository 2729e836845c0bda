/**
 * The filters of CLIENT LIST and CLIENT KILL. A client must match all of them; `NOT-` negates one.
 */
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { ClientApi } from '../../server/api/client.js';
import { clientCapabilities, clientFlags } from '../../server/api/client-info.js';
import { untilNul } from '../../text/c-string.js';
import { clientTypeArg, isOfType } from './client-type.js';

type Test = (client: ClientApi) => boolean;
/** Builds a predicate from the filter value in argument `i`. */
type Filter = (call: Call, i: number) => Test;

const INVALID_ID = new ReplyError('ERR client-id should be greater than 0');

const FILTERS: Readonly<Record<string, Filter>> = {
  TYPE({ args }, i) {
    const type = clientTypeArg(args, i);
    return (client) => isOfType(client, type);
  },
  USER({ args, server }, i) {
    const user = server.acl.user(args.text(i));
    if (user === undefined) throw new ReplyError(`ERR No such user '${untilNul(args.text(i))}'`);
    return (client) => client.user === user;
  },
  DB({ args, keyspace: { databases } }, i) {
    const outside = new ReplyError(`ERR DB number should be between 0 and ${databases.length - 1}`);
    const index = args.int(i, noInteger('DB'));
    if (index < 0 || index >= databases.length) throw outside;
    return (client) => client.db.index === index;
  },
  ADDR: sameText((client) => client.addr),
  LADDR: sameText((client) => client.laddr),
  IP: sameText((client) => client.addr.replace(/^\[|]?:\d+$/g, '')),
  NAME: sameText((client) => client.name),
  'LIB-NAME': sameText((client) => client.libName),
  'LIB-VER': sameText((client) => client.libVer),
  FLAGS: allLetters('flags', /^[OSMPxbtRBdcuAUreTIiEN]*$/, clientFlags),
  CAPA: allLetters('capa', /^r*$/, clientCapabilities),
};

/** These filters have no `NOT-` form. */
const AGES: Readonly<Record<string, Filter>> = {
  MAXAGE: longAgo('maxage', (client) => client.createdMs),
  IDLE: longAgo('idle', (client) => client.lastInteractionMs),
};

const WORDS = [
  ...['ID', ...Object.keys(FILTERS)].flatMap((word) => [word, `NOT-${word}`]),
  ...Object.keys(AGES),
  'SKIPME',
];

/** Valkey added these to CLIENT LIST before the others. */
const EARLY_WORDS = ['USER', 'ADDR', 'LADDR', 'SKIPME', 'MAXAGE'];

/** For COMMAND DOCS: all filters except those that the command declares itself. */
export function filterArgs(declared: readonly string[]): string[] {
  return WORDS.filter((token) => !declared.includes(token)).map(
    (token) =>
      `[${token} ${token.toLowerCase()}]@valkey-${EARLY_WORDS.includes(token) ? '8.1.0' : '9.0.0'}`,
  );
}

/** Whether the argument is the name of a filter. */
export function isFilterWord(word: string): boolean {
  return WORDS.includes(word.toUpperCase());
}

/** The clients that pass the filters from argument 2 on. @throws ReplyError */
export function filteredClients(
  call: Call,
  { skipsCaller }: { skipsCaller: boolean },
): ClientApi[] {
  const { args } = call;
  // If a filter is given twice, the last one wins.
  const tests = new Map<string, Test>();
  for (let i = 3; i <= args.count; i += 2) {
    const word = WORDS.find((one) => args.is(i - 1, one));
    if (word === undefined || i === args.count) throw SYNTAX_ERROR;
    const plain = word.replace(/^NOT-/, '');
    let test: Test;
    if (word === 'SKIPME') {
      skipsCaller = args.is(i, 'YES');
      if (!skipsCaller && !args.is(i, 'NO')) throw SYNTAX_ERROR;
      continue;
    }
    if (plain === 'ID') {
      const ids = new Set([idArg(call, i)]);
      while (i + 1 < args.count && /^-?\d+$/.test(args.text(i + 1))) ids.add(idArg(call, ++i));
      test = (client) => ids.has(client.id);
    } else test = (FILTERS[plain] ?? AGES[word])!(call, i);
    tests.set(word, word === plain ? test : (client) => !test(client));
  }
  if (skipsCaller) tests.set('SKIPME', (client) => client !== call.client);
  const all = [...tests.values()];
  return [...call.server.clients.all()].filter((client) => all.every((test) => test(client)));
}

function idArg({ args }: Call, i: number): number {
  return args.intWithin(i, 1, Number.MAX_VALUE, INVALID_ID, INVALID_ID);
}

function sameText(textOf: (client: ClientApi) => string): Filter {
  return ({ args }, i) => {
    const text = args.text(i);
    return (client) => textOf(client) === text;
  };
}

function allLetters(name: string, known: RegExp, lettersOf: (flags: number) => string): Filter {
  return ({ args }, i) => {
    const text = args.text(i);
    if (!known.test(text)) {
      throw new ReplyError(`ERR Unknown ${name} found in the provided filter: ${untilNul(text)}`);
    }
    const letters = [...new Set(text)];
    return (client) => letters.every((letter) => lettersOf(client.flags).includes(letter));
  };
}

function longAgo(name: string, msOf: (client: ClientApi) => number): Filter {
  return ({ args, server }, i) => {
    const seconds = args.int(i, noInteger(name));
    if (seconds <= 0) throw new ReplyError(`ERR ${name} should be greater than 0`);
    return (client) => server.clock.monotonicMs - msOf(client) >= seconds * 1000;
  };
}

function noInteger(name: string): ReplyError {
  return new ReplyError(`ERR ${name} is not an integer or out of range`);
}
