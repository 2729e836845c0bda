/**
 * Changes this master's definitions on behalf of the cluster. It runs ordinary commands, which reach the AOF and
 * the replicas like those of a client.
 */
import { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import { ReplyWriter } from '../../resp/reply-writer.js';
import type { Client } from '../../server/clients/client.js';
import type { Entry } from './ledger.js';
import type { DefinitionParts } from './parts.js';

export class Applier {
  /** The client that runs the commands, once there have been any. */
  client: Client | undefined = undefined;
  private reply: ReplyWriter | undefined = undefined;
  /** The versions that could not be applied, so that each is logged once. */
  private readonly failed = new Map<string, number>();
  /** The versions of the drops that have deleted keys elsewhere, but not here. */
  private readonly kept = new Map<string, number>();

  constructor(private readonly parts: DefinitionParts) {}

  get mayWrite(): boolean {
    const { pauses, routes, scripting } = this.parts;
    const isBusy = pauses.has('loading') || scripting.isSuspended || routes.isHolding;
    return !isBusy && !pauses.isPaused('writes');
  }

  /** Adopts those of another master's entries that win, if their content is here or comes with them. */
  merge(entries: readonly Entry[]): void {
    const { ledger, log, store } = this.parts;
    for (const entry of entries) {
      if (!ledger.isNews(entry)) continue;
      const { content, digest, name, version } = entry;
      const problem = store.digest(name) === digest ? undefined : this.apply(entry);
      if (store.digest(name) === digest) {
        ledger.adopt(entry);
        this.failed.delete(name);
      } else if (content !== undefined && this.failed.get(name) !== version) {
        this.failed.set(name, version);
        log.warning(
          `Could not take ${name} from another master: ${problem ?? 'its name is in use'}`,
        );
      }
    }
  }

  /** Fails a client's command if repair has already done the part of it that deletes no keys. @throws ReplyError */
  checkNotKept(command: string): void {
    for (const [name, version] of this.kept) {
      const entry = this.parts.ledger.entry(name);
      if (entry?.version !== version) this.kept.delete(name);
      else if (entry.repeats?.includes(command))
        throw new ReplyError(
          `ERR This shard has dropped ${name} without deleting its documents. To delete them, create it and drop it again`,
        );
    }
  }

  /** Removes the definitions that have come back with older data. */
  removeRevived(): void {
    for (const name of this.parts.ledger.revived()) {
      this.parts.log.warning(`Removing ${name}: it was dropped after the loaded data was saved`);
      this.remove(name, false);
    }
  }

  /** @returns the error, if any */
  remove(name: string, deletesKeys: boolean): string | undefined {
    return this.run(this.parts.store.commandsToRemove(name, deletesKeys));
  }

  private apply({
    content,
    deletesKeys = false,
    digest,
    name,
    version,
  }: Entry): string | undefined {
    const { log, store } = this.parts;
    if (digest !== '' && content === undefined) return undefined;
    log.notice(`${digest === '' ? 'Removing' : 'Updating'} ${name} to match another master`);
    if (content !== undefined) return this.set(name, content);
    // Another shard's word is never enough to delete keys. Here, this shard's own TTL has run out as well.
    if (deletesKeys && store.isExpired(name)) return this.remove(name, true);
    if (deletesKeys && store.hasKeys(name)) {
      this.kept.set(name, version);
      log.warning(`Keeping the documents of ${name}, although another master has deleted its own`);
    }
    return this.remove(name, false);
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
