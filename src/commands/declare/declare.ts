/**
 * Compact declarations for the commands of modules and arrays. Every server loads the declarations
 * at startup; the handlers are loaded lazily on first use.
 */
import type { Call } from '../../server/api/call.js';
import type {
  CommandDeclaration,
  CommandFlag,
  CommandSpec,
  KeySpec,
  ModuleName,
} from '../../server/api/command.js';
import type { CommandGroup } from '../../server/api/declaration.js';
import { oneKey } from '../key-specs.js';

export type Handler = (call: Call) => void;

export interface Family {
  /** Undefined for commands that are part of Redis's core, which set `group` instead. */
  readonly module?: ModuleName;
  readonly group?: CommandGroup;
  /** The ACL category. */
  readonly category: string;
  /** Whether a write needs no read access to its key, unless the command declares its `keys`. */
  readonly hasBlindWrites?: boolean;
  /** The handlers by lowercase command name: `json.get`, `ft.cursor|read`. */
  handlers(): Readonly<Record<string, Handler>>;
}

export interface ShortDeclaration
  extends Pick<CommandDeclaration, 'summary' | 'complexity' | 'arity' | 'reply'>,
    Partial<
      Pick<
        CommandDeclaration,
        'since' | 'traits' | 'categories' | 'tips' | 'getKeys' | 'deprecated'
      >
    > {
  /** The name and the arguments: see syntax.ts. */
  readonly syntax: string;
  readonly flags: readonly CommandFlag[];
  /** By default argument 1, if the syntax calls it `key`. */
  readonly keys?: readonly KeySpec[];
  readonly subcommands?: readonly ShortDeclaration[];
}

const READ = [oneKey(['RO', 'access'])];
const WRITTEN = [oneKey(['RW', 'update'])];
const CHANGED = [oneKey(['RW', 'access', 'update'])];

export function declareCommands(family: Family, all: readonly ShortDeclaration[]): CommandSpec[] {
  return all.map((short) => declare(family, short, ''));
}

function declare(family: Family, short: ShortDeclaration, prefix: string): CommandSpec {
  const { flags, subcommands, syntax } = short;
  const [word = '', first] = syntax.split(' ', 2);
  const name = word.toLowerCase();
  const written = family.hasBlindWrites ? WRITTEN : CHANGED;
  const firstKey = flags.includes('write') ? written : READ;
  let handler: Handler | undefined;
  const run: Handler = (call) => {
    handler ??= family.handlers()[prefix + name]!;
    handler(call);
  };
  return {
    since: '1.0.0',
    keys: first === 'key' ? firstKey : undefined,
    ...short,
    name,
    group: family.group ?? 'module',
    module: family.module,
    flags: family.module === undefined ? flags : [...flags, 'module'],
    categories: [family.category, ...(short.categories ?? [])],
    subcommands: subcommands?.map((sub) => declare(family, sub, `${name}|`)),
    run: subcommands === undefined ? run : undefined,
    args: first === undefined ? undefined : syntax.slice(word.length + 1),
  };
}
