/**
 * An ACL selector: a set of permissions for commands, keys, channels and databases.
 *
 * Each user has a root selector and may have more, written in parentheses. A request is allowed if
 * a single selector allows all of it: the command, every key and every channel. Selectors are not
 * combined.
 *
 *     alice on >secret ~cache:* +@read (~jobs +lpush +rpop)
 *                      \__ root ____/  \__ another one ___/
 *
 * Commands are stored twice: as a byte table indexed by command ID, for checks, and as the list of
 * rules that produced it, for ACL LIST. Only the last rule for a given command or category is kept;
 * `+@all` and `-@all` clear the list.
 *
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/management/security/acl/
 */
import { lowerAscii } from '../../text/ascii-case.js';
import type { SelectorDescription } from '../api/acl.js';
import type { KeyPattern, Pattern } from './patterns.js';

export class Selector {
  allKeys = false;
  allChannels: boolean;
  /** Whether every command is allowed, so that the table lookup can be skipped. */
  allCommands = false;
  /** Whether the rules start from `+@all` rather than `-@all`. */
  beganWithAll = false;
  /** 1 for each command that is allowed, by id. */
  readonly allowed: Uint8Array;
  /**
   * By command ID, the lower-case first arguments that allow an otherwise denied command
   * (`+select|0`).
   */
  readonly firstArgs = new Map<number, Set<string>>();
  keys: readonly KeyPattern[] = [];
  channels: readonly Pattern[] = [];
  /** The allowed databases in ascending order; undefined for all. */
  databases: readonly number[] | undefined = undefined;
  /** The command rules, in order. */
  commandRules: readonly string[] = [];

  /** @param commandCount how many commands and subcommands there are */
  constructor(commandCount: number, allChannels: boolean) {
    this.allowed = new Uint8Array(commandCount);
    this.allChannels = allChannels;
  }

  copy(): Selector {
    const copy = new Selector(this.allowed.length, this.allChannels);
    copy.allKeys = this.allKeys;
    copy.allCommands = this.allCommands;
    copy.beganWithAll = this.beganWithAll;
    copy.allowed.set(this.allowed);
    for (const [id, words] of this.firstArgs) copy.firstArgs.set(id, new Set(words));
    copy.databases = this.databases;
    copy.keys = this.keys;
    copy.channels = this.channels;
    copy.commandRules = this.commandRules;
    return copy;
  }

  /** Whether the selector allows everything. */
  get isUnlimited(): boolean {
    return this.allChannels && this.allowsAllButChannels;
  }

  get allowsAllButChannels(): boolean {
    if (!this.allKeys || this.databases !== undefined) return false;
    return this.allCommands || this.allowed.every((bit) => bit === 1);
  }

  /** `+@all` or `-@all` */
  setAll(allow: boolean): void {
    this.allowed.fill(allow ? 1 : 0);
    this.allCommands = allow;
    this.beganWithAll = allow;
    this.commandRules = [];
    this.firstArgs.clear();
  }

  /** @param rule the subject of the rule: `get`, `config|set`, `@read`, `select|0` */
  setCommands(ids: readonly number[], rule: string, allow: boolean): void {
    for (const id of ids) {
      this.allowed[id] = allow ? 1 : 0;
      this.firstArgs.delete(id);
    }
    if (!allow && ids.length > 0) this.allCommands = false;
    this.addRule(rule, allow);
  }

  /** Allows a command when `word` is its first argument. */
  allowFirstArg(id: number, command: string, word: string): void {
    const words = this.firstArgs.getOrInsertComputed(id, () => new Set());
    words.add(lowerAscii(word));
    this.addRule(`${command}|${word}`, true);
  }

  /** Whether the selector grants `needs` (Permission bits) on a key. Allocates nothing. */
  allowsKey(buf: Uint8Array, off: number, len: number, needs: number): boolean {
    const { keys } = this;
    for (let k = 0; k < keys.length; k++) {
      const pattern = keys[k]!;
      if ((pattern.permissions & needs) === needs && pattern.matches(buf, off, len)) return true;
    }
    return this.allKeys;
  }

  /** A channel must match an allowed pattern; a PSUBSCRIBE pattern must equal one literally. */
  allowsChannel(buf: Buffer, off: number, len: number, isPattern: boolean): boolean {
    if (this.allChannels) return true;
    if (!isPattern) return this.channels.some((pattern) => pattern.matches(buf, off, len));
    const name = buf.toString('latin1', off, off + len);
    return this.channels.some(({ text }) => text === name);
  }

  /** Whether the selector grants `needs` on every key with this prefix. */
  hasAllKeys(needs: number, prefix = ''): boolean {
    if (this.allKeys) return true;
    return this.keys.some((key) => (key.permissions & needs) === needs && key.covers(prefix));
  }

  /** A rule replaces earlier rules for the same name and for its subcommands. */
  private addRule(about: string, allow: boolean): void {
    const name = lowerAscii(about);
    const others = this.commandRules.filter((rule) => {
      const other = rule.slice(1);
      return other !== name && !other.startsWith(`${name}|`);
    });
    this.commandRules = [...others, `${allow ? '+' : '-'}${name}`];
  }

  describe(): SelectorDescription {
    const { channels, commandRules, databases, keys } = this;
    return {
      commands: [this.beganWithAll ? '+@all' : '-@all', ...commandRules].join(' '),
      databases: databases && (databases.length > 0 ? `db=${databases.join(',')}` : ''),
      keys: this.allKeys ? '~*' : keys.map((key) => key.describe()).join(' '),
      channels: this.allChannels ? '&*' : channels.map(({ text }) => `&${text}`).join(' '),
    };
  }

  /** The selector as one line of ACL rules. */
  toRules(): string {
    const { commands, keys, channels, databases } = this.describe();
    const reset = this.allChannels ? '' : 'resetchannels';
    const dbs = databases === '' ? 'resetdbs' : (databases ?? '');
    return [keys, reset, channels, dbs, commands].filter((part) => part !== '').join(' ');
  }
}
