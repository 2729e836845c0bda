/**
 * Checks whether a user may run a command with the keys and channels in its arguments. Corresponds
 * to Redis's ACLCheckAllUserCommandPerm.
 *
 * This runs for every command of a restricted user, so it creates no strings, and no objects for
 * commands with keys at fixed positions. Each command's key specs are compiled once into index
 * ranges and permission bits (KeyPlan). Commands whose arguments must be parsed first (SET … GET,
 * SORT … STORE) use the general key extraction.
 *
 *     GET        { first 1, last 1, step 1, needs Read }
 *     COPY       { first 1, …, needs Read }, { first 2, …, needs Write }
 *
 * If no selector allows the request, one reason is reported: the command, if every selector denies
 * it, otherwise the denial from the selector whose check got furthest.
 */

import type { Args } from '../../resp/args.js';
import { lowerAscii } from '../../text/ascii-case.js';
import { untilNul } from '../../text/c-string.js';
import type { DenialReason } from '../api/acl.js';
import { type Command, CommandBit } from '../api/command-table.js';
import type { ChannelSpec, KeyFlag, KeyPosition, KeySpec } from '../api/declaration.js';
import { keyPositions, takesKeys } from '../api/keys.js';
import { deniedDatabase } from './databases.js';
import { Permission } from './patterns.js';
import type { Selector } from './selector.js';
import type { User } from './user.js';

/** The outcomes of a check, from least to most specific denial. */
const ALLOWED = 0;
const DENIED_COMMAND = 1;
const DENIED_DATABASE = 2;
const DENIED_KEY = 3;
const DENIED_CHANNEL = 4;
const REASONS = ['command', 'database', 'key', 'channel'] as const;

/** A range of key arguments and the permissions that they need. */
interface KeyRange {
  readonly first: number;
  /** Relative to `first`; counted from the end if negative. */
  readonly lastKey: number;
  readonly step: number;
  readonly needs: number;
}

interface KeyPlan {
  readonly takesKeys: boolean;
  /** Undefined if the keys need the general extraction. */
  readonly ranges: readonly KeyRange[] | undefined;
  readonly comparesValue: ((args: Args) => boolean) | undefined;
  /** Set if the command's channels must be checked. Unsubscribing is always allowed. */
  readonly channels: ChannelSpec | undefined;
}

export class Permissions {
  /**
   * The reason for the last denial. `deniedArg` is the index of its argument (0 for the command).
   */
  reason: Exclude<DenialReason, 'auth' | 'tls-cert'> = 'command';
  deniedArg = 0;
  private readonly plans: (KeyPlan | undefined)[] = [];
  /** Caches the result of the general key extraction during one check. */
  private positions: readonly KeyPosition[] | undefined = undefined;

  /**
   * Whether the user may run the request in database `db`. If not, sets `reason` and `deniedArg`.
   */
  allows(user: User, command: Command, args: Args, db: number): boolean {
    this.positions = undefined;
    let worst = DENIED_COMMAND;
    let worstArg = 0;
    for (const selector of user.allSelectors) {
      const denied = this.check(selector, command, args, db);
      if (denied === ALLOWED) return true;
      if (denied > worst || (denied === worst && this.deniedArg > worstArg)) {
        worst = denied;
        worstArg = this.deniedArg;
      }
    }
    this.reason = REASONS[worst - DENIED_COMMAND]!;
    this.deniedArg = worstArg;
    return false;
  }

  /**
   * Whether a single selector allows both the request and `needs` on every key with this prefix.
   */
  allowsWithAllKeys(
    user: User,
    command: Command,
    args: Args,
    db: number,
    needs: number,
    prefix = '',
  ): boolean {
    this.positions = undefined;
    return user.allSelectors.some(
      (selector) =>
        this.check(selector, command, args, db) === ALLOWED && selector.hasAllKeys(needs, prefix),
    );
  }

  /**
   * Whether a single selector allows both the request and `needs` on a key that is not an argument.
   */
  allowsWithKey(
    user: User,
    command: Command,
    args: Args,
    db: number,
    needs: number,
    key: Buffer,
  ): boolean {
    this.positions = undefined;
    const covers = ({ allKeys, keys }: Selector) =>
      allKeys ||
      keys.some((one) => (one.permissions & needs) === needs && one.matches(key, 0, key.length));
    return user.allSelectors.some(
      (selector) => this.check(selector, command, args, db) === ALLOWED && covers(selector),
    );
  }

  /** Checks one selector. On a denial, sets `deniedArg` (0 for the command). */
  private check(selector: Selector, command: Command, args: Args, db: number): number {
    if (!allowsCommand(selector, command, args)) {
      this.deniedArg = 0;
      return DENIED_COMMAND;
    }
    const denied = selector.databases && deniedDatabase(selector.databases, command, args, db);
    if (denied !== undefined) {
      this.deniedArg = denied;
      return DENIED_DATABASE;
    }
    const plan = this.plans[command.id] ?? this.plan(command);
    if (!selector.allKeys && plan.takesKeys) {
      this.deniedArg = this.deniedKey(selector, plan, command, args);
      if (this.deniedArg > 0) return DENIED_KEY;
    }
    if (!selector.allChannels && plan.channels !== undefined) {
      this.deniedArg = deniedChannel(selector, plan.channels, args);
      if (this.deniedArg > 0) return DENIED_CHANNEL;
    }
    return ALLOWED;
  }

  private plan(command: Command): KeyPlan {
    const { channels } = command.spec;
    const plan = {
      takesKeys: takesKeys(command.spec),
      ranges: command.spec.keys && fixedRanges(command.spec.keys),
      comparesValue: command.spec.comparesValue,
      channels: channels?.use === 'unsubscribe' ? undefined : channels,
    };
    this.plans[command.id] = plan;
    return plan;
  }

  /** @returns the index of the first denied key, or 0 if there is none */
  private deniedKey(selector: Selector, plan: KeyPlan, command: Command, args: Args): number {
    const { comparesValue, ranges } = plan;
    if (comparesValue?.(args) && !allowsKey(selector, args, 1, Permission.All)) return 1;
    if (ranges !== undefined && allFit(ranges, args.count)) {
      for (let r = 0; r < ranges.length; r++) {
        const { first, step, needs } = ranges[r]!;
        const last = lastOf(ranges[r]!, args.count);
        for (let i = first; i <= last; i += step) {
          if (!allowsKey(selector, args, i, needs)) return i;
        }
      }
      return 0;
    }
    this.positions ??= keyPositions(command.spec, args);
    for (const { index, flags } of this.positions) {
      if (!allowsKey(selector, args, index, needsOf(flags))) return index;
    }
    return 0;
  }
}

function allowsCommand(selector: Selector, command: Command, args: Args): boolean {
  if (selector.allCommands || selector.allowed[command.id] === 1) return true;
  if ((command.bits & CommandBit.NoAuth) !== 0) return true;
  const words = selector.firstArgs.get(command.id);
  return words !== undefined && args.count > 1 && words.has(lowerAscii(untilNul(args.text(1))));
}

function allowsKey(selector: Selector, args: Args, i: number, needs: number): boolean {
  const { keys } = selector;
  const off = args.off(i);
  const len = args.len(i);
  for (let k = 0; k < keys.length; k++) {
    const pattern = keys[k]!;
    if ((pattern.permissions & needs) === needs && pattern.matches(args.buf, off, len)) return true;
  }
  return false;
}

/** A channel must match an allowed pattern; a PSUBSCRIBE pattern must equal one literally. */
function deniedChannel({ channels }: Selector, spec: ChannelSpec, args: Args): number {
  const last = spec.last < 0 ? args.count + spec.last : Math.min(spec.last, args.count - 1);
  for (let i = spec.first; i <= last; i++) {
    const isAllowed = spec.isPattern
      ? channels.some(({ text }) => text === args.text(i))
      : channels.some((pattern) => pattern.matches(args.buf, args.off(i), args.len(i)));
    if (!isAllowed) return i;
  }
  return 0;
}

/** The Permission bits needed for a key with these flags. */
function needsOf(flags: readonly KeyFlag[]): number {
  let needs = 0;
  for (const flag of flags) {
    if (flag === 'access') needs |= Permission.Read;
    else if (flag === 'insert' || flag === 'delete' || flag === 'update') needs |= Permission.Write;
  }
  return needs;
}

/** The keys as index ranges, or undefined unless the specs give all of them by position alone. */
function fixedRanges(specs: readonly KeySpec[]): readonly KeyRange[] | undefined {
  const ranges: KeyRange[] = [];
  for (const { begin, find, flags } of specs) {
    if (flags.includes('not_key')) continue;
    if (flags.includes('variable_flags') || flags.includes('incomplete')) return undefined;
    if (begin === 'unknown' || find === 'unknown') return undefined;
    if (!('index' in begin) || !('lastKey' in find)) return undefined;
    if (find.limit !== 0) return undefined;
    const { lastKey, step } = find;
    ranges.push({ first: begin.index, lastKey, step, needs: needsOf(flags) });
  }
  return ranges;
}

function lastOf({ first, lastKey }: KeyRange, count: number): number {
  return lastKey >= 0 ? first + lastKey : count + lastKey;
}

/**
 * Whether the request has arguments for all ranges; if not, the ranges cannot be used. A trailing
 * key list may be empty (PFMERGE without sources), and the keys before it are still checked.
 */
function allFit(ranges: readonly KeyRange[], count: number): boolean {
  for (let r = 0; r < ranges.length; r++) {
    const last = lastOf(ranges[r]!, count);
    const { first, lastKey } = ranges[r]!;
    const isEmptyList = r > 0 && lastKey === -1 && first === count;
    if (last >= count || (last < first && !isEmptyList)) return false;
  }
  return true;
}
