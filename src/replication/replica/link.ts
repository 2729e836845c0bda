/**
 * A replica's link to its master:
 *
 *     none ──follow──> connect ──> connecting ──> handshake ──> sync ──> connected
 *                         ^            └─────────────┴───────────┴───────────┘
 *                         └── lost: at once, or when the pause is over
 *
 * A connection that was in use is replaced at once, since the backlog of a master doesn't last. One that
 * came to nothing is tried again within a second, not by all replicas in the same moment. Only when the
 * master's data can't be taken, so that the next attempt would hardly be better, do the pauses grow: each of
 * them costs the master a snapshot.
 *
 * Source of the behaviour: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
 */
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Config } from '../../server/api/config.js';
import type { LinkState, MasterAddress, StreamPosition } from '../../server/api/replication.js';
import { IN_PROCESS, networkPeer, type Peer } from '../../server/clients/peers.js';
import { descriptorOf, StreamTransport, type Transport } from '../../server/clients/transport.js';
import type { MasterIdentity } from './handshake.js';
import { type ConnectionEnd, type ConnectionParts, MasterConnection } from './link-connection.js';

/** Who carries out the master's commands, once the data are there. */
export interface CommandStream {
  /** Told by it when the connection is gone. */
  onLost: (why: string) => void;
  /** The connection, while there is one; by the monotonic clock. */
  readonly master: { readonly lastInteractionMs: number } | undefined;
  begin(transport: Transport, rest: Buffer, at: StreamPosition, peer: Peer): void;
  resume(transport: Transport, rest: Buffer, id: string | undefined, peer: Peer): void;
  leave(): void;
  /** Whether the replica has diverged, and it is time for a full sync. */
  readonly needsResync: boolean;
}

export interface MasterLinkParts extends ConnectionParts {
  readonly config: Config;
  readonly commands: CommandStream;
  /** In [0, 1). */
  random(): number;
  /** 40 new hexadecimal digits. */
  makeId(): string;
}

/** Between two attempts, in ms; and the longest pause after the master's data could not be taken. */
const RETRY_MS = 1000;
const RETRY_MAX_MS = 60_000;
const KEEPALIVE_MS = 1000;

export class MasterLink {
  master: MasterAddress | undefined = undefined;
  /** In a cluster: who has to answer at that address. */
  identity: MasterIdentity | undefined = undefined;
  /** When the last connection ended that was in use, by the monotonic clock; undefined: there was none. */
  downSinceMs: number | undefined = undefined;
  /** When the one in use began, and how long there was none between those before. */
  upSinceMs = 0;
  pastDownMs = 0;
  /** Tries to connect: since the last connection ended, and since the master was named. */
  currentAttempts = 0;
  totalAttempts = 0;
  private connection: MasterConnection | undefined = undefined;
  private isConnected = false;
  /** When to try again, by the monotonic clock. */
  private retryMs = DOUBLE_FIELD;
  private keptAliveMs = DOUBLE_FIELD;
  /** How often in a row the master's data could not be taken. */
  private refusals = 0;

  constructor(private readonly parts: MasterLinkParts) {
    this.retryMs = 0;
    this.keptAliveMs = 0;
    parts.commands.onLost = () => this.lost();
  }

  // ---- facts

  get state(): LinkState | 'none' {
    if (this.master === undefined) return 'none';
    if (this.isConnected) return 'connected';
    return this.connection?.state ?? 'connect';
  }

  /** The full synchronization under way, if there is one. */
  get fullSync(): MasterConnection['fullSync'] {
    return this.connection?.fullSync;
  }

  /** For how long the master has been silent, in ms; undefined: there is no connection in use. */
  get silentMs(): number | undefined {
    const { clock, commands } = this.parts;
    if (!this.isConnected) return this.connection?.silentMs;
    const { master } = commands;
    return master === undefined ? undefined : clock.monotonicNow() - master.lastInteractionMs;
  }

  // ---- whom to follow

  /** From now on this is the master. */
  follow(master: MasterAddress): void {
    this.drop();
    this.expect(master);
    this.connect('Connecting to');
  }

  /** This will be the master, once the cron runs: the server's own data are still to be loaded. */
  expect(master: MasterAddress): void {
    this.master = master;
    this.currentAttempts = this.totalAttempts = 0;
    this.refusals = 0;
  }

  /** There is no master any more. */
  leave(): void {
    this.master = undefined;
    this.drop();
    this.downSinceMs = undefined;
  }

  private drop(): void {
    this.connection?.drop();
    this.connection = undefined;
    if (this.isConnected) this.downSinceMs = this.parts.clock.monotonicNow();
    this.isConnected = false;
    this.parts.commands.leave();
  }

  /** Each run of the cron. */
  cron(): void {
    if (this.master === undefined) return;
    const now = this.parts.clock.monotonicNow();
    if (this.state === 'connect') {
      if (now >= this.retryMs) this.connect('Connecting to');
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
    const { config, log } = this.parts;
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
      this.retryLater(RETRY_MS);
    }
  }

  private ended(end: ConnectionEnd): void {
    this.connection = undefined;
    switch (end.kind) {
      case 'lost':
        this.retryLater(RETRY_MS);
        return;
      case 'refused':
        this.retryLater(Math.min(RETRY_MAX_MS, RETRY_MS * 2 ** this.refusals++));
        return;
      case 'continued':
        this.parts.log.notice(
          'MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.',
        );
        this.use(end.stream, (transport, peer) =>
          this.parts.commands.resume(transport, end.rest, end.id, peer),
        );
        return;
      case 'synced': {
        // A master that knows no history can't go on with one: its name is nobody else's.
        const { id, offset } = end.from ?? { id: this.parts.makeId(), offset: 0 };
        const at = { id, offset, db: end.db };
        this.use(end.stream, (transport, peer) =>
          this.parts.commands.begin(transport, end.rest, at, peer),
        );
        this.parts.log.notice('MASTER <-> REPLICA sync: Finished with success');
      }
    }
  }

  /** The master's commands are carried out from now on. */
  private use(stream: Duplex, begin: (transport: Transport, peer: Peer) => void): void {
    this.refusals = 0;
    this.isConnected = true;
    this.upSinceMs = this.parts.clock.monotonicNow();
    this.pastDownMs += this.upSinceMs - (this.downSinceMs ?? this.upSinceMs);
    const descriptor = stream instanceof Socket ? descriptorOf(stream) : -1;
    begin(StreamTransport.over(stream, descriptor), this.peerOf(stream));
    // It may have ended while its data were loaded: nobody would be told.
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

  /** The connection that was in use is gone. */
  private lost(): void {
    if (!this.isConnected) return;
    this.isConnected = false;
    this.downSinceMs = this.parts.clock.monotonicNow();
    this.currentAttempts = 0;
    if (this.master !== undefined) this.connect('Reconnecting to');
  }

  /** @param longestMs at least half of it passes, so that not all come in the same moment */
  private retryLater(longestMs: number): void {
    const { clock, random } = this.parts;
    this.retryMs = clock.monotonicNow() + longestMs * (0.5 + random() / 2);
  }
}
