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
 * Keys whose RDB version the target refuses are sent once more in another one. This is how Valkey 9
 * gets hashes with field TTLs, and Redis 6.2 small collections.
 *
 * A DUMP payload does not tell that its key is blessed. So that resharding keeps the protection, a
 * cluster node finally sends BLESS for the keys that the target accepted. Redis does not.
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
/** RESTORE's errors for a payload whose version or type is unknown. */
const FORMAT_REFUSED = /DUMP payload version|Unsupported RDB|Bad data format/;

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
  /** For each key that the target has replied to: its error, or undefined if it was accepted. */
  readonly errors: (string | undefined)[] = [];
  /** The indexes of the keys that are being sent again; undefined in the first attempt. */
  resent: readonly number[] | undefined = undefined;
  /** The names of the keys to bless on the target, by their index. */
  readonly blessed = new Map<number, Buffer>();
  mayRetry = true;
  /** The command's execution time so far, in microseconds. */
  usec = 0;

  constructor(
    call: WaitingCall,
    readonly target: MigrationTarget,
    public requests: RestoreRequests,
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
    if (this.parts.config.values['cluster-enabled']) {
      for (const [i, e] of keys.entries.entries())
        if (call.db.isBlessed(e)) wait.blessed.set(i, call.db.keyName(e));
    }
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
    let replies = 0;
    let hasErrors = false;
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
        hasErrors ||= (prefaceError ?? error) !== undefined;
        wait.errors[wait.resent?.[replies] ?? replies] = prefaceError ?? error;
        replies++;
      },
      onEnd: (failure, isTimeout) => {
        link.database = !hasErrors && failure === undefined ? database : -1;
        if (failure !== undefined) this.drop(name, link);
        const isFirst = replies === 0 && wait.mayRetry && failure !== 'connect';
        if (failure !== undefined && !isTimeout && isFirst && !this.isStopped) {
          wait.mayRetry = false;
          this.attempt(wait);
        } else if (failure !== undefined) this.conclude(wait, failure);
        else if (!this.resendRefused(wait)) this.blessAccepted(wait, name, link);
      },
    });
  }

  /** Sends the keys whose format the target refused again, once. @returns whether there are any */
  private resendRefused(wait: MigrationWait): boolean {
    if (wait.resent !== undefined || wait.requests.areGone) return false;
    const refused = wait.errors.flatMap((error, i) =>
      FORMAT_REFUSED.test(error ?? '') ? [i] : [],
    );
    if (refused.length === 0) return false;
    wait.resent = refused;
    wait.requests = wait.requests.fallback(refused);
    this.parts.clock.defer(() => this.encode(wait));
    return true;
  }

  /** The keys have moved, so a failure here does not fail the command. */
  private blessAccepted(wait: MigrationWait, name: string, link: TargetLink): void {
    const requests = [...wait.blessed]
      .filter(([i]) => wait.errors[i] === undefined)
      .flatMap(([, key]) => [
        encodeRequest('ASKING'),
        encodeRequest('BLESS', 'SET', key, 'NO-EVICT'),
      ]);
    if (requests.length === 0) {
      this.conclude(wait, undefined);
      return;
    }
    let lastError: string | undefined;
    link.send(requests, requests.length, wait.target.timeoutMs, {
      onReply: (error) => {
        lastError = error ?? lastError;
      },
      onEnd: (failure) => {
        if (failure !== undefined) this.drop(name, link);
        const reason = failure === undefined ? lastError : `${failure} error`;
        if (reason !== undefined)
          this.parts.log.warning(
            `MIGRATE: BLESS failed on ${name}, which may evict the keys: ${reason}`,
          );
        this.conclude(wait, undefined);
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
      clock.setTimer(() => this.conclude(wait, failure), SCRIPT_POLL_MS, 'tick');
      return;
    }
    const { client, errors, finish } = wait;
    const accepted = errors.map((one) => one === undefined);
    const error = errors.find((one) => one !== undefined);
    const begin = clock.micros();
    pauses.lift('migration');
    resumed.resume(wait, clock.now(), () => {
      resumed.conclude(wait, begin, () => finish({ accepted, error, failure }));
    });
    client.unblock();
    pauses.release();
  }
}
