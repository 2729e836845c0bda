/** The commands that a row of replies.ts, wording.ts or categories.ts applies to. */
import { Trait } from '../../server/api/traits.js';
import type { CommandTable, RegisteredCommand } from '../../server/command-table/command-table.js';

/** @param names full names separated by spaces, in which `*` matches anything */
export function commandsNamed(table: CommandTable, names: string): RegisteredCommand[] {
  const choices = names.replaceAll('|', '\\|').replaceAll(' ', '|').replaceAll('*', '.*');
  const pattern = new RegExp(`^(${choices})$`);
  return table.everything.filter(
    (one) => pattern.test(one.fullName) && !one.has(Trait.TestControl | Trait.NodeProtocol),
  );
}
