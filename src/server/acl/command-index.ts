/**
 * Looks up commands as ACL rules name them: by category, or by their original name regardless of
 * `rename-command`.
 *
 * Each command and subcommand has a numeric ID, and a selector's allowed commands are a byte table
 * indexed by it. Containers have an ID too: `CLIENT` is itself a command, and `+client` covers it
 * and all its subcommands.
 */
import {
  ACL_CATEGORIES,
  type CommandTable,
  type RegisteredCommand,
} from '../command-table/command-table.js';

export class CommandIndex {
  /** All commands and subcommands by id. */
  readonly all: readonly RegisteredCommand[];
  /** Built lazily, so that a server without category rules starts faster. */
  private readonly categories = new Map<string, Category>();

  constructor(private readonly table: CommandTable) {
    this.all = table.everything;
  }

  /** Finds a command or subcommand (`config|get`) by its original name, case-insensitively. */
  find(name: string): RegisteredCommand | undefined {
    return this.table.byOriginalName(name);
  }

  /** The commands in a category. The name is case-insensitive. */
  inCategory(name: string): readonly RegisteredCommand[] | undefined {
    return this.category(name.toLowerCase())?.members;
  }

  /** The IDs that a category rule covers: the category's commands and their subcommands. */
  idsOfCategory(name: string): readonly number[] | undefined {
    return this.category(name.toLowerCase())?.ids;
  }

  private category(name: string): Category | undefined {
    const known = this.categories.get(name);
    if (known !== undefined) return known;
    if (!(ACL_CATEGORIES as readonly string[]).includes(name)) return undefined;
    const members = this.all.filter((command) => command.categories.includes(name));
    const category = { members, ids: [...new Set(members.flatMap(withSubcommands))] };
    this.categories.set(name, category);
    return category;
  }
}

interface Category {
  readonly members: readonly RegisteredCommand[];
  readonly ids: readonly number[];
}

/** The IDs that a command rule covers. */
export function withSubcommands(command: RegisteredCommand): number[] {
  return [command.id, ...Array.from(command.ownSubcommands(), ({ id }) => id)];
}
