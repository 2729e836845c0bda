/**
 * MIGRATE: moves keys to another server without blocking the event loop.
 *
 *     MIGRATE   pauses writes
 *     encode    the keys are serialized as RESTORE commands, one slice per turn
 *     link      the commands are sent and their replies read; other clients can still read
 *     end       the keys that the target accepted are deleted here, and writes resume
 *
 * Redis blocks completely until the last reply has arrived. Here only writes are paused, as with
 * CLIENT PAUSE WRITE, and no key expires. To writers the migration is therefore just as atomic:
 * each key is on exactly one of the two servers. It follows that only one MIGRATE runs at a time.
 *
 * Connections are cached for ten seconds. If one turns out to be dead before the first reply, the
 * command retries once on a new connection.
 *
 * Source: https://redis.io/docs/latest/commands/migrate/ and cluster.c of Redis 7.2.
 */

import { onDemand } from '../../platform/on-demand.js';
import type { Args } from '../../resp/args.js';
import { encodeRequest } from '../../resp/encode-request.js';
import type { WaitingCall } from '../api/blocking.js';
import type { BlockReason } from '../api/client.js';
import type { Clock } from '../api/clock.js';
import type { Config } from '../api/config.js';
import type { Log } from '../api/log.js';
import type {
  LinkFailure,
  MigratedKeys,
  MigrationApi,
  MigrationResult,
  MigrationTarget,
} from '../api/migration.js';
import type { PausesApi } from '../api/pauses.js';
import type { Client } from '../clients/client.js';
import type { RegisteredCommand } from '../command-table/command-table.js';
import type { Cron } from '../cron.js';
import type { ResumedCommand, ResumedCommands } from '../execution/resumed-commands.js';
import type { Dial } from '../network/dial.js';
import { RestoreRequests } from './restore-requests.js';
import { TargetLink } from './target-link.js';

const LINKS_MAX = 64;
const LINK_TTL_MS = 10_000;
/** The polling interval while waiting for a suspended script to finish. */
const SCRIPT_POLL_MS = 1;

export interface MigrationsParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly dial: Dial;
  readonly resumed: ResumedCommands;
  readonly log: Log;
  readonly pauses: PausesApi;
  /** Whether a script is suspended, in which case no data may be changed. */
  isScriptSuspended(): boolean;
}

/** A MIGRATE command that is waiting for the target. */
class MigrationWait implements BlockReason, ResumedCommand {
  readonly kind = 'async';
  readonly client: Client;
  readonly command: RegisteredCommand;
  readonly request: Args;
  readonly accepted: boolean[] = [];
  error: string | undefined = undefined;
  mayRetry = true;
  /** The command's execution time so far, in microseconds. */
  usec = 0;

  constructor(
    call: WaitingCall,
    readonly target: MigrationTarget,
    readonly requests: RestoreRequests,
    readonly finish: (result: MigrationResult) => void,
  ) {
    this.client = call.client as Client;
    this.command = call.command as RegisteredCommand;
    this.request = call.args.copy();
  }

  get requestBytes(): number {
    return this.requests.bytes + this.request.buf.length;
  }

  charge(usec: number): void {
    this.usec += usec;
  }
}

export class Migrations implements MigrationApi {
  /** Cached connections by `host:port`, least recently used first. */
  private readonly links = new Map<string, TargetLink>();
  private isStopped = false;

  constructor(private readonly parts: MigrationsParts) {}

  get linkCount(): number {
    return this.links.size;
  }

  send(
    call: WaitingCall,
    target: MigrationTarget,
    keys: MigratedKeys,
    finish: (result: MigrationResult) => void,
  ): void {
    const requests = new RestoreRequests(call.db, keys, this.parts);
    const wait = new MigrationWait(call, target, requests, finish);
    call.client.block(wait);
    this.parts.pauses.set('migration', { waits: 'writes' });
    this.encode(wait);
  }

  private encode(wait: MigrationWait): void {
    if (this.isStopped) return;
    if (wait.requests.areGone) this.conclude(wait, 'write');
    else if (wait.requests.encodeSome()) this.attempt(wait);
    else this.parts.clock.defer(() => this.encode(wait));
  }

  schedule(cron: Cron): void {
    cron.every(1000, () => this.closeUnused());
  }

  /** Closes links that have been idle for longer than LINK_TTL_MS. */
  private closeUnused(): void {
    const now = this.parts.clock.monotonicNow();
    for (const [name, link] of this.links) {
      if (now - link.usedMs > LINK_TTL_MS) this.drop(name, link);
    }
  }

  /** Closes all links at shutdown. */
  stop(): void {
    this.isStopped = true;
    for (const [name, link] of this.links) this.drop(name, link);
  }

  private attempt(wait: MigrationWait): void {
    const { credentials, database, host, port, timeoutMs } = wait.target;
    const name = `${host}:${port}`;
    const link = this.link(name, host, port);
    if (link === undefined) {
      // Deferred, because the command's handler has not returned yet.
      this.parts.clock.setTimer(() => this.conclude(wait, 'connect'), 0);
      return;
    }
    const preface: Uint8Array[] = [];
    if (credentials.length > 0) preface.push(encodeRequest('AUTH', ...credentials));
    if (link.database !== database) preface.push(encodeRequest('SELECT', String(database)));
    let isAfterPreface = 0;
    let hasReplies = false;
    let prefaceError: string | undefined;
    link.usedMs = this.parts.clock.monotonicNow();
    const { count, pieces } = wait.requests;
    link.send([...preface, ...pieces], preface.length + count, timeoutMs, {
      onReply: (error) => {
        if (isAfterPreface < preface.length) {
          isAfterPreface++;
          prefaceError ??= error;
          return;
        }
        hasReplies = true;
        wait.error ??= prefaceError ?? error;
        wait.accepted.push((prefaceError ?? error) === undefined);
      },
      onEnd: (failure, isTimeout) => {
        link.database = wait.error === undefined && failure === undefined ? database : -1;
        if (failure !== undefined) this.drop(name, link);
        const isFirst = !hasReplies && wait.mayRetry && failure !== 'connect';
        if (failure !== undefined && !isTimeout && isFirst && !this.isStopped) {
          wait.mayRetry = false;
          this.attempt(wait);
        } else this.conclude(wait, failure);
      },
    });
  }

  /** Returns a cached or new link; undefined if none can be opened. */
  private link(name: string, host: string, port: number): TargetLink | undefined {
    const kept = this.links.get(name);
    this.links.delete(name);
    const link = kept === undefined || kept.isClosed ? this.open(host, port) : kept;
    if (link === undefined) return undefined;
    for (const [oldest, other] of this.links) {
      if (this.links.size < LINKS_MAX) break;
      this.drop(oldest, other);
    }
    this.links.set(name, link);
    return link;
  }

  private open(host: string, port: number): TargetLink | undefined {
    const { clock, config, dial, log } = this.parts;
    const target = { host, port, tls: config.values['tls-cluster'] };
    try {
      return new (onDemand(TargetLink))((onReady) => dial(target, onReady), clock);
    } catch (error) {
      // An invalid port, or a missing certificate.
      log.warning(`MIGRATE: can't connect to ${host}:${port}: ${(error as Error).message}`);
      return undefined;
    }
  }

  private drop(name: string, link: TargetLink): void {
    if (this.links.get(name) === link) this.links.delete(name);
    link.close();
  }

  /** Resumes the command with its final result. */
  private conclude(wait: MigrationWait, failure: LinkFailure | undefined): void {
    const { clock, isScriptSuspended, resumed, pauses } = this.parts;
    if (this.isStopped) return;
    if (isScriptSuspended()) {
      clock.setTimer(() => this.conclude(wait, failure), SCRIPT_POLL_MS);
      return;
    }
    const { accepted, client, error, finish } = wait;
    const begin = clock.micros();
    pauses.lift('migration');
    resumed.resume(wait, clock.now(), () => {
      resumed.conclude(wait, begin, () => finish({ accepted, error, failure }));
    });
    client.unblock();
    pauses.release();
  }
}
