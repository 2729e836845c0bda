/**
 * The handlers of the commands that change definitions. In a cluster, each runs on every master
 * (server/api/cluster/definitions.ts).
 */
import type { Handler } from '../../../commands/declare/declare.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { type DefinitionChange, replyToChange } from '../../../server/api/cluster/definitions.js';
import { searchOf } from '../part.js';
import type { Definition } from '../schema.js';
import { cannotBlock, checkAccess } from './access.js';
import {
  alter,
  create,
  definitionAt,
  deleteAlias,
  drop,
  parseDrop,
  parseDropIndex,
  restoreIndex,
  setAlias,
  updateSynonyms,
} from './manage.js';
import { parseDefinition } from './schema.js';
import { Tokens } from './tokens.js';
import { changeDictionary } from './vocabulary.js';

/** A `DefinitionChange` that is not bound to a call yet. */
interface Change extends Pick<DefinitionChange, 'kind'> {
  authorize(call: Call): void;
  deletesKeys?(call: Call): boolean;
  run(call: Call): number | undefined;
}

/** Finds an index that a command affects, for the ACL check. */
type Subject = (call: Call) => Definition | undefined;

function named(i: number): Subject {
  return (call) => searchOf(call).find(call.args.text(i))?.definition;
}

/** Malformed arguments are left to the command itself, which reports its errors in another order. */
function given(parse: (call: Call) => Definition): Subject {
  return (call) => {
    try {
      return parse(call);
    } catch (error) {
      if (error instanceof ReplyError) return undefined;
      throw error;
    }
  };
}

function editing(run: (call: Call) => void, ...subjects: Subject[]): Change {
  return {
    kind: 'edits',
    run: (call) => void run(call),
    authorize(call) {
      for (const definition of subjects.flatMap((subject) => subject(call) ?? []))
        checkAccess(call, definition);
    },
  };
}

function dropping(parse: typeof parseDrop): Change {
  return {
    ...editing((call) => drop(call, parse), named(1)),
    kind: 'removes',
    deletesKeys(call) {
      const index = searchOf(call).find(call.args.text(1));
      return index !== undefined && parse(call, index);
    },
  };
}

function ofDictionary(change: 'add' | 'delete'): Change {
  return { kind: 'edits', authorize() {}, run: (call) => changeDictionary(call, change) };
}

/** The IFX or IFNX variant: it has no effect unless the name in argument 1 is in this state. */
function onlyIf(state: 'known' | 'new', change: Change): Change {
  const applies = (call: Call) => (named(1)(call) !== undefined) === (state === 'known');
  return {
    ...change,
    authorize: (call) => (applies(call) ? change.authorize(call) : undefined),
    run: (call) => (applies(call) ? change.run(call) : undefined),
  };
}

const CREATE = editing(
  create,
  given(({ args }) => parseDefinition(Tokens.of(args, 1)).definition),
);
const ADD_ALIAS = editing((call) => setAlias(call, 'refused'), named(2));
const DELETE_ALIAS: Change = { ...editing(deleteAlias, named(1)), kind: 'removes' };

const changes: Record<string, Change> = {
  'ft.create': CREATE,
  'ft._createifnx': onlyIf('new', CREATE),
  'ft._restoreifnx': editing(
    restoreIndex,
    given(({ args }) => definitionAt(args, 2)),
  ),
  'ft.alter': editing((call) => alter(call, 'refused'), named(1)),
  'ft._alterifnx': editing((call) => alter(call, 'skipped'), named(1)),
  'ft.dropindex': dropping(parseDropIndex),
  'ft._dropindexifx': onlyIf('known', dropping(parseDropIndex)),
  'ft.drop': dropping(parseDrop),
  'ft._dropifx': onlyIf('known', dropping(parseDrop)),
  'ft.aliasadd': ADD_ALIAS,
  'ft._aliasaddifnx': onlyIf('new', ADD_ALIAS),
  'ft.aliasupdate': {
    ...editing((call) => setAlias(call, 'moved'), named(2), named(1)),
    kind: 'replaces',
  },
  'ft.aliasdel': DELETE_ALIAS,
  'ft._aliasdelifx': onlyIf('known', DELETE_ALIAS),
  'ft.synupdate': editing(updateSynonyms, named(1)),
  'ft.dictadd': ofDictionary('add'),
  'ft.dictdel': ofDictionary('delete'),
};

function handlerOf(change: Change): Handler {
  return (call) => {
    const { cluster } = call.server;
    if (cluster === undefined) return replyToChange(call.reply, change.run(call));
    const bound = {
      kind: change.kind,
      authorize: () => change.authorize(call),
      deletesKeys: () => change.deletesKeys?.(call) ?? false,
      run: () => change.run(call),
    };
    return cluster.definitions.change(bound, cannotBlock(call));
  };
}

export const changeHandlers = Object.fromEntries(
  Object.entries(changes).map(([name, change]) => [name, handlerOf(change)]),
);
