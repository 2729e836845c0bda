/**
 * The handlers of the commands that change definitions. In a cluster, each runs on every master
 * (server/api/cluster/definitions.ts).
 */
import type { Handler } from '../../../commands/declare/declare.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { type DefinitionChange, replyToChange } from '../../../server/api/cluster/definitions.js';
import { searchOf } from '../engine/part.js';
import { cannotBlock, checkAccess } from '../execution/access.js';
import { Tokens } from '../execution/tokens.js';
import type { Definition } from '../schema.js';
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
import { changeDictionary } from './vocabulary.js';

/** A `DefinitionChange` that is not bound to a call yet. */
interface Change extends Pick<DefinitionChange, 'kind'> {
  authorize(call: Call): void;
  deletesKeys?(call: Call): boolean;
  run(call: Call): number | undefined;
}

/** Finds an index that a command affects, for the ACL check. */
type IndexLookup = (call: Call) => Definition | undefined;

function named(i: number): IndexLookup {
  return (call) => searchOf(call).find(call.args.text(i))?.definition;
}

/** Malformed arguments are left to the command itself, which reports its errors in another order. */
function given(parse: (call: Call) => Definition): IndexLookup {
  return (call) => {
    try {
      return parse(call);
    } catch (error) {
      if (error instanceof ReplyError) return undefined;
      throw error;
    }
  };
}

function editing(run: (call: Call) => void, ...lookups: IndexLookup[]): Change {
  return {
    kind: 'edits',
    run: (call) => void run(call),
    authorize(call) {
      for (const definition of lookups.flatMap((lookup) => lookup(call) ?? []))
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

type Condition = (call: Call) => boolean;

const isKnown: Condition = (call) => named(1)(call) !== undefined;
const isNew: Condition = (call) => !isKnown(call);
const isNewIndex: Condition = (call) => !searchOf(call).indexes.has(call.args.text(1));
const isDroppable: Condition = (call) =>
  isKnown(call) || searchOf(call).disabled.has(call.args.text(1));

/** The IFX or IFNX variant: it has no effect unless the name in argument 1 meets a condition. */
function onlyIf(applies: Condition, change: Change): Change {
  return {
    ...change,
    authorize: (call) => (applies(call) ? change.authorize(call) : undefined),
    run: (call) => (applies(call) ? change.run(call) : undefined),
  };
}

const CREATE = editing(
  create,
  given(({ args }) => parseDefinition(Tokens.of(args, 1))),
);
const ADD_ALIAS = editing((call) => setAlias(call, 'refused'), named(2));
const DELETE_ALIAS: Change = { ...editing(deleteAlias, named(1)), kind: 'removes' };

const changes: Record<string, Change> = {
  'ft.create': CREATE,
  'ft._createifnx': onlyIf(isNewIndex, CREATE),
  'ft._restoreifnx': editing(
    restoreIndex,
    given(({ args }) => definitionAt(args, 2)),
  ),
  'ft.alter': editing((call) => alter(call, 'refused'), named(1)),
  'ft._alterifnx': editing((call) => alter(call, 'skipped'), named(1)),
  'ft.dropindex': dropping(parseDropIndex),
  'ft._dropindexifx': onlyIf(isDroppable, dropping(parseDropIndex)),
  'ft.drop': dropping(parseDrop),
  'ft._dropifx': onlyIf(isDroppable, dropping(parseDrop)),
  'ft.aliasadd': ADD_ALIAS,
  'ft._aliasaddifnx': onlyIf(isNew, ADD_ALIAS),
  'ft.aliasupdate': {
    ...editing((call) => setAlias(call, 'moved'), named(2), named(1)),
    kind: 'replaces',
  },
  'ft.aliasdel': DELETE_ALIAS,
  'ft._aliasdelifx': onlyIf(isKnown, DELETE_ALIAS),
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
