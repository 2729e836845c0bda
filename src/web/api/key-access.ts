/**
 * Which keys a user may see. SCAN ignores ACL key patterns, and trying each key would add one entry
 * per forbidden key to the ACL log. Names are therefore checked against the user's patterns first.
 */
import { Permission } from '../../server/acl/patterns.js';
import type { Selector } from '../../server/acl/selector.js';
import { CommandError, type Reply } from '../../server/network/link.js';
import type { Connections } from '../connections.js';

/** The user's key patterns on this server. Another node may have different ones. */
export class KeyAccess {
  private constructor(
    private readonly readers: readonly Selector[],
    private readonly deleters: readonly Selector[],
  ) {}

  /** @throws CommandError if the user may not run TYPE, without which no key can be shown */
  static async of(connections: Connections): Promise<KeyAccess> {
    const readers = connections.selectorsFor('type');
    if (readers.length === 0) await (await connections.link(undefined)).command('TYPE', '');
    return new KeyAccess(readers, connections.selectorsFor('unlink'));
  }

  mayRead(name: Buffer): boolean {
    return grants(this.readers, name, Permission.Read);
  }

  /** TYPE succeeds on such a key, although its value cannot be read. */
  isWriteOnly(name: Buffer): boolean {
    return !this.mayRead(name) && grants(this.readers, name, Permission.Write);
  }

  /** Whether the user may run UNLINK, but not on this key. */
  isProtected(name: Buffer): boolean {
    return this.deleters.length > 0 && !grants(this.deleters, name, Permission.Write);
  }
}

function grants(selectors: readonly Selector[], name: Buffer, permission: number): boolean {
  return selectors.some(
    ({ allKeys, keys }) =>
      allKeys ||
      keys.some((key) => (key.permissions & permission) !== 0 && key.matches(name, 0, name.length)),
  );
}

/** Whether the ACL rules deny a command's key, as opposed to the command itself. */
export function isKeyDenial(error: unknown): boolean {
  return error instanceof CommandError && /^NOPERM .* to access .*key/.test(error.message);
}

/** @returns undefined if the key does not exist, or its node denies access to it */
export async function typeOf(connections: Connections, name: Buffer): Promise<string | undefined> {
  let type: Reply;
  try {
    type = await connections.at(name).command('TYPE', name);
  } catch (error) {
    if (isKeyDenial(error)) return undefined;
    throw error;
  }
  return String(type) === 'none' ? undefined : String(type);
}
