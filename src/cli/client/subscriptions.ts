/** Tracks the Pub/Sub subscriptions of a connection, to tell messages from replies. */
import type { TypedReply } from '../../resp/reply-tagger.js';

/** The commands that are answered with one confirmation per channel or pattern. */
export const SUBSCRIPTION_COMMAND = /^[ps]?(un)?subscribe$/;

export class Subscriptions {
  /** Channels or patterns, by the command that subscribes to them. */
  private readonly names = new Map<string, Set<string>>();

  get isEmpty(): boolean {
    return [...this.names.values()].every(({ size }) => size === 0);
  }

  clear(): void {
    this.names.clear();
  }

  confirmationCount(command: string, argumentCount: number): number {
    return argumentCount || this.namesOf(command).size || 1;
  }

  /** Records a confirmation. @returns its kind or that of a message; undefined for anything else */
  note(reply: TypedReply, isResp3: boolean): string | undefined {
    if (!('items' in reply) || (isResp3 && reply.type !== 'push')) return undefined;
    const [kind = '', name = ''] = reply.items
      .slice(0, 2)
      .map((item) => ('bytes' in item ? item.bytes.toString('latin1') : ''));
    if (!SUBSCRIPTION_COMMAND.test(kind)) return /^[ps]?message$/.test(kind) ? kind : undefined;
    this.namesOf(kind)[kind.includes('un') ? 'delete' : 'add'](name);
    return kind;
  }

  private namesOf(command: string): Set<string> {
    const family = command.replace('un', '');
    return this.names.getOrInsertComputed(family, () => new Set());
  }
}
