/**
 * Statistics of an AOF per command: count and bytes. redis-check-aof has no such summary, so it is
 * printed last, and only on a terminal or with --summary.
 */

/** Further names are counted together, because a damaged file can contain any number of them. */
const NAMES_MAX = 1000;
/** Longer than any real command name. */
const NAME_MAX = 32;
const OTHERS = '(others)';

class Count {
  commands = 0;
  bytes = 0;
}

export class CommandSummary {
  private readonly counts = new Map<string, Count>();

  /** Counts a command. @param name latin1, case-insensitive */
  add(name: string, bytes: number): void {
    let count = this.counts.get(name);
    if (count === undefined) count = this.addName(name);
    count.commands++;
    count.bytes += bytes;
  }

  /** One line per command, in descending order of bytes. */
  lines(): string[] {
    const rows = [...this.merged()].sort((a, b) => b[1].bytes - a[1].bytes);
    if (rows.length === 0) return [];
    return [
      row('command', 'count', 'bytes'),
      ...rows.map(([name, count]) => row(name, String(count.commands), String(count.bytes))),
    ];
  }

  private addName(name: string): Count {
    const kept = this.counts.size < NAMES_MAX && name.length <= NAME_MAX ? name : OTHERS;
    return this.counts.getOrInsertComputed(kept, () => new Count());
  }

  /** Merges names that differ only in case. */
  private merged(): Map<string, Count> {
    const merged = new Map<string, Count>();
    for (const [name, { commands, bytes }] of this.counts) {
      const shown = printable(name.toUpperCase());
      const count = merged.get(shown) ?? new Count();
      count.commands += commands;
      count.bytes += bytes;
      merged.set(shown, count);
    }
    return merged;
  }
}

function printable(name: string): string {
  return name.replace(/[^!-~]/g, '?');
}

function row(name: string, commands: string, bytes: string): string {
  return `${name.padEnd(20)} ${commands.padStart(12)} ${bytes.padStart(16)}`;
}
