/**
 * Changes this master's definitions on behalf of the cluster. It runs ordinary commands, which reach the AOF and
 * the replicas like those of a client.
 */
import { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import { ReplyWriter } from '../../resp/reply-writer.js';
import type { Client } from '../../server/clients/client.js';
import { byName, dropsAnother, type Entry, isVersioned } from './entry.js';
import type { DefinitionParts } from './parts.js';

export class Applier {
  /** The client that runs the commands, once there have been any. */
  client: Client | undefined = undefined;
  private reply: ReplyWriter | undefined = undefined;
  /** The versions that could not be applied, so that each is logged once. */
  private readonly failed = new Map<string, number>();

  constructor(private readonly parts: DefinitionParts) {}

  get mayWrite(): boolean {
    const { pauses, routes, scripting } = this.parts;
    const isBusy = pauses.has('loading') || scripting.isSuspended || routes.isHolding;
    return !isBusy && !pauses.isPaused('writes');
  }

  /** Adopts those of another master's entries that win, if their content is here or comes with them. */
  merge(entries: readonly Entry[]): void {
    const { ledger, store } = this.parts;
    for (const entry of entries) {
      if (!ledger.isNews(entry)) continue;
      const mine = ledger.entry(entry.name);
      if (dropsAnother(entry, mine)) ledger.adopt({ ...mine!, version: entry.version + 1 });
      else if (store.digest(entry.name) === entry.digest) ledger.adopt(entry);
      else if (entry.digest === '') this.drop(entry);
      else if (entry.content !== undefined && this.freeName(entry))
        this.update(entry, entry.content);
    }
  }

  /** Removes a definition whose TTL has run out on this shard. */
  expire(name: string): void {
    const { ledger, log, store } = this.parts;
    const deletesKeys = ledger.wasCreatedHere(name);
    if (!deletesKeys && store.hasKeys(name))
      log.warning(
        `Keeping the documents of the expired ${name}: it was created before this shard joined`,
      );
    this.remove(name, deletesKeys);
  }

  /** For a master without slots: removes what no client has created in this cluster, unless a master with slots has it. */
  removeOwn(theirs: readonly Entry[]): void {
    const { ledger, log } = this.parts;
    const known = byName(theirs);
    for (const entry of ledger.entries()) {
      const { digest, name } = entry;
      if (isVersioned(entry) || digest === known.get(name)?.digest) continue;
      log.warning(`Removing ${name}: a node without slots has only the cluster's definitions`);
      this.remove(name, false);
      ledger.forget([name]);
    }
  }

  /** @returns the error, if any */
  remove(name: string, deletesKeys: boolean): string | undefined {
    return this.run(this.parts.store.commandsToRemove(name, deletesKeys));
  }

  private drop(tombstone: Entry): void {
    const { ledger, log, store } = this.parts;
    const { deletesKeys, name, repeats = [] } = tombstone;
    log.notice(`Removing ${name} to match another master`);
    // Another shard's word is never enough to delete keys. Here, this shard's own TTL has run out as well.
    if (deletesKeys && store.isExpired(name)) this.expire(name);
    else {
      if (deletesKeys && store.hasKeys(name))
        log.warning(
          `Keeping the documents of ${name}, although another master has deleted its own`,
        );
      this.remove(name, false);
    }
    // A repeat of the command must not claim to have deleted them.
    if (store.digest(name) === '')
      ledger.adopt({ ...tombstone, repeats: deletesKeys ? [] : repeats });
  }

  /** Where two definitions exclude each other, the cluster's own stays. @returns whether to apply the entry */
  private freeName(entry: Entry): boolean {
    const { ledger, log, store } = this.parts;
    const rivalName = store.rivalOf(entry.name);
    const rival = rivalName === undefined ? undefined : ledger.entry(rivalName);
    if (!rival?.digest) return true;
    if (isVersioned(rival)) return isVersioned(entry);
    if (isVersioned(entry) && !rival.isOriginal) {
      log.warning(`Removing ${rival.name}: the cluster uses its name for ${entry.name}`);
      this.remove(rival.name, false);
    }
    return true;
  }

  private update(entry: Entry, content: Uint8Array): void {
    const { ledger, log, store } = this.parts;
    const { digest, name, version } = entry;
    log.notice(`Updating ${name} to match another master`);
    const problem = this.set(name, content) ?? 'its name is in use';
    if (store.digest(name) === digest) {
      ledger.adopt(entry);
      this.failed.delete(name);
    } else if (this.failed.get(name) !== version) {
      this.failed.set(name, version);
      log.warning(`Could not copy ${name} from another master: ${problem}`);
    }
  }

  private set(name: string, content: Uint8Array): string | undefined {
    let requests: (string | Uint8Array)[][];
    try {
      requests = this.parts.store.commandsToSet(name, content);
    } catch (error) {
      return `it cannot be decoded (${error instanceof Error ? error.message : 'truncated'})`;
    }
    return this.run(requests);
  }

  private run(requests: readonly (string | Uint8Array)[][]): string | undefined {
    const { acl, call, clients, clock, commands, propagation, turn } = this.parts;
    const client = (this.client ??= clients.makeInternal());
    acl.become(client, acl.superuser, true);
    turn.schedule();
    return call.nested(() => {
      const reply = (this.reply ??= new ReplyWriter());
      reply.open(false);
      Object.assign(call, { canBlock: false, client, db: client.db, now: clock.now(), reply });
      // A replica must not see an index missing between its removal and its creation.
      propagation.begin();
      try {
        for (const request of requests) {
          call.args = Args.from(request);
          const command = commands.byOriginalName(call.args.text(0))!;
          call.command = command;
          command.run(call);
          if (call.propagating) propagation.afterCommand(call, call.command);
        }
        return undefined;
      } catch (error) {
        if (error instanceof ReplyError) return error.text;
        throw error;
      } finally {
        reply.rewind();
        propagation.end();
        if (call.propagating) propagation.afterCommand(call, call.command);
      }
    });
  }
}
