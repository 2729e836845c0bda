/**
 * The replica's link to its master: connects, reconnects and detects timeouts.
 *
 *     none ──follow──> connect ──> connecting ──> handshake ──> sync ──> connected
 *                         ^            └─────────────┴───────────┴───────────┘
 *                         └── lost: retry at once, or after a delay
 *
 * An established link is reconnected immediately, while the master's backlog still allows a partial
 * resync. A failed attempt is retried within a second, with jitter. After a snapshot that cannot be
 * loaded the delay doubles, since the master forks for each attempt.
 * Source of the behavior:
 * https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
 */
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { descriptorOf } from '../../platform/socket-handles.js';
import type { Config } from '../../server/api/config.js';
import {
  type LinkState,
  type MasterAddress,
  NO_MASTER,
  type StreamPosition,
} from '../../server/api/replication/replication.js';
import { IN_PROCESS, networkPeer, type Peer } from '../../server/clients/peers.js';
import { StreamTransport } from '../../server/clients/stream-transport.js';
import type { Transport } from '../../server/clients/transport.js';
import { backoffMs } from './backoff.js';
import type { MasterIdentity } from './handshake.js';
import { type ConnectionEnd, type ConnectionParts, MasterConnection } from './link-connection.js';

/** Applies the replication stream after the sync. Implemented by StreamApplier. */
export interface CommandStream {
  /** Set by the link; called when the connection is lost. */
  onLost: (why: string) => void;
  /** The master client, while connected. The time is monotonic. */
  readonly master: { readonly lastInteractionMs: number } | undefined;
  begin(transport: Transport, rest: Buffer, at: StreamPosition, peer: Peer): void;
  resume(transport: Transport, rest: Buffer, id: string | undefined, peer: Peer): void;
  leave(): void;
  /** Whether input of the last connection is yet to be applied, which will move the offset for PSYNC. */
  readonly hasLeftover: boolean;
  /** Whether the replica has diverged, and it is time for a full sync. */
  readonly needsResync: boolean;
}

export interface MasterLinkParts extends ConnectionParts {
  readonly config: Config;
  readonly commands: CommandStream;
  /** In [0, 1). */
  random(): number;
  /** Generates a random replication ID. */
  makeId(): string;
  /** Whether connecting must wait, because the data that a full sync would replace is being saved. */
  isHeld(): boolean;
  /** Called before the stream is applied. */
  onSynced(isFull: boolean): void;
}

const MAX_RETRY_MS = 60_000;
const KEEPALIVE_MS = 1000;

export class MasterLink {
  master: MasterAddress | undefined = undefined;
  /** In cluster mode: the node that must answer at the master's address. */
  identity: MasterIdentity | undefined = undefined;
  /** Monotonic time at which the link last went down. Undefined if it has never been up. */
  downSinceMs: number | undefined = undefined;
  /** When the link last came up, and the total duration of earlier outages. */
  upSinceMs = 0;
  pastDownMs = 0;
  /** `downSinceMs` before a promotion. As in Redis, that outage ends when the next link comes up. */
  private leftAtMs: number | undefined = undefined;
  /** The number of times that the link has come up. */
  upCount = 0;
  /** Connection attempts since the link went down, and since the master was configured. */
  currentAttempts = 0;
  totalAttempts = 0;
  /** Why the last snapshot was refused. It is kept until the link is up or the master changes. */
  syncError: string | undefined = undefined;
  /** The number of snapshots in that time whose content could not be loaded. */
  unloadable = 0;
  private connection: MasterConnection | undefined = undefined;
  private isConnected = false;
  /** Monotonic time of the next attempt. */
  private retryMs = DOUBLE_FIELD;
  private keptAliveMs = DOUBLE_FIELD;

  constructor(private readonly parts: MasterLinkParts) {
    this.retryMs = 0;
    this.keptAliveMs = 0;
    parts.commands.onLost = () => this.lost();
    parts.config.follow(['rdb-version-check'], () => {
      this.retryMs = 0;
    });
  }

  // ---- status

  /** Milliseconds until the next attempt; 0 during one. */
  get retryInMs(): number {
    return Math.max(0, this.retryMs - this.parts.clock.monotonicNow());
  }

  get state(): LinkState | 'none' {
    if (this.master === undefined) return 'none';
    if (this.isConnected) return 'connected';
    return this.connection?.state ?? 'connect';
  }

  /** The full sync in progress, if any. */
  get fullSync(): MasterConnection['fullSync'] {
    return this.connection?.fullSync;
  }

  /** Milliseconds since the last data from the master. Undefined without a connection. */
  get silentMs(): number | undefined {
    const { clock, commands } = this.parts;
    if (!this.isConnected) return this.connection?.silentMs;
    const { master } = commands;
    return master === undefined ? undefined : clock.monotonicNow() - master.lastInteractionMs;
  }

  // ---- choosing the master

  /** Switches to `master` and connects at once, unless the link is held. */
  follow(master: MasterAddress): void {
    this.drop();
    this.expect(master);
    if (!this.parts.isHeld()) this.connect('Connecting to');
  }

  /**
   * Sets the master but leaves connecting to `cron`, since at startup the local data must be
   * loaded first.
   */
  expect(master: MasterAddress): void {
    this.master = master;
    this.currentAttempts = this.totalAttempts = 0;
    this.forgetRefusals();
  }

  /** Disconnects and forgets the master. */
  leave(): void {
    this.master = undefined;
    this.drop();
    this.leftAtMs = this.downSinceMs ?? this.leftAtMs;
    this.downSinceMs = undefined;
  }

  /** Closes the connection. While there is a master, the cron reconnects. */
  drop(): void {
    this.connection?.drop();
    this.connection = undefined;
    if (this.isConnected) this.downSinceMs = this.parts.clock.monotonicNow();
    this.isConnected = false;
    this.parts.commands.leave();
  }

  /** Called at the end of startup, and on each run of the server cron. */
  cron(): void {
    if (this.master === undefined) return;
    const now = this.parts.clock.monotonicNow();
    if (this.state === 'connect') {
      if (now >= this.retryMs && !this.parts.isHeld()) this.connect('Connecting to');
      return;
    }
    if (this.isConnected && this.parts.commands.needsResync) {
      this.parts.commands.leave();
      this.lost();
      return;
    }
    this.checkSilence();
    if (now - this.keptAliveMs < KEEPALIVE_MS) return;
    this.keptAliveMs = now;
    this.connection?.keepAlive();
  }

  private checkSilence(): void {
    const { commands, config, log } = this.parts;
    const { state } = this;
    if ((this.silentMs ?? 0) <= config.values['repl-timeout'] * 1000) return;
    if (state === 'connected') {
      log.warning('MASTER timeout: no data nor PING received...');
      commands.leave();
      this.lost();
      return;
    }
    log.warning(
      state === 'sync'
        ? "Timeout receiving bulk data from MASTER... If the problem persists try to set the 'repl-timeout' " +
            'parameter in redis.conf to a larger value.'
        : 'Timeout connecting to the MASTER...',
    );
    this.connection?.timeOut();
  }

  // ---- connections

  private connect(verb: 'Connecting to' | 'Reconnecting to'): void {
    const { commands, config, log } = this.parts;
    // The cron tries again.
    if (commands.hasLeftover || this.master === NO_MASTER) return;
    const { host, port } = this.master!;
    const { 'bind-source-addr': from, 'tls-replication': tls } = config.values;
    this.currentAttempts++;
    this.totalAttempts++;
    log.notice(`${verb} MASTER ${host}:${port}`);
    try {
      const target = { host, port, tls, from };
      const connection = new MasterConnection(this.parts, target, this.identity, (end) => {
        if (connection === this.connection) this.ended(end);
      });
      this.connection = connection;
      log.notice('MASTER <-> REPLICA sync started');
    } catch (error) {
      log.warning(`Unable to connect to MASTER: ${(error as Error).message}`);
      this.retryLater();
    }
  }

  private ended(end: ConnectionEnd): void {
    this.connection = undefined;
    switch (end.kind) {
      case 'lost':
        this.retryLater();
        return;
      case 'refused':
        this.syncError = end.refusal.message;
        this.retryLater(end.refusal.isLasting ? this.unloadable++ : 0);
        return;
      case 'continued':
        this.parts.onSynced(false);
        this.parts.log.notice(
          'MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.',
        );
        this.use(end.stream, (transport, peer) =>
          this.parts.commands.resume(transport, end.rest, end.id, peer),
        );
        return;
      case 'synced': {
        this.parts.onSynced(true);
        this.identity?.onFullSync();
        // After SYNC there is no replication ID. A random one ensures that no later PSYNC matches.
        const { id, offset } = end.from ?? { id: this.parts.makeId(), offset: 0 };
        const at = { id, offset, db: end.db };
        this.use(end.stream, (transport, peer) =>
          this.parts.commands.begin(transport, end.rest, at, peer),
        );
        this.parts.log.notice('MASTER <-> REPLICA sync: Finished with success');
      }
    }
  }

  /** Marks the link as up, and passes the connection to the stream applier. */
  private use(stream: Duplex, begin: (transport: Transport, peer: Peer) => void): void {
    this.isConnected = true;
    this.forgetRefusals();
    this.upCount++;
    this.upSinceMs = this.parts.clock.monotonicNow();
    this.pastDownMs += this.upSinceMs - (this.downSinceMs ?? this.leftAtMs ?? this.upSinceMs);
    const descriptor = stream instanceof Socket ? descriptorOf(stream) : -1;
    begin(new StreamTransport(stream, descriptor), this.peerOf(stream));
    // The socket may have closed during loading, and no further close event will come.
    if (stream.destroyed) {
      this.parts.commands.leave();
      this.lost();
    }
  }

  private peerOf(stream: Duplex): Peer {
    if (stream instanceof Socket) return networkPeer(stream);
    const { host, port } = this.master!;
    return { ...IN_PROCESS, addr: `${host}:${port}` };
  }

  /** Handles the loss of an established link. */
  private lost(): void {
    if (!this.isConnected) return;
    this.isConnected = false;
    this.downSinceMs = this.parts.clock.monotonicNow();
    this.currentAttempts = 0;
    if (this.master !== undefined) this.connect('Reconnecting to');
  }

  private retryLater(earlierFailures = 0): void {
    const { clock, random } = this.parts;
    this.retryMs = clock.monotonicNow() + backoffMs(earlierFailures, MAX_RETRY_MS, random());
  }

  private forgetRefusals(): void {
    this.syncError = undefined;
    this.unloadable = 0;
    this.retryMs = 0;
  }
}
