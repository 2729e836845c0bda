/**
 * Replication: wires up the master side (master/), the replica side (replica/) and the stream that
 * both share (stream/). A synchronous group (group/) builds on all three.
 *
 *     commands ──> Propagation ──> the stream ──> the backlog ──> replicas         as a master
 *     master ──> the link ──> apply commands ──> the same bytes ──> the backlog    as a replica
 */

import type { Disk } from '../formats/disk.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Persistence } from '../persistence/persistence.js';
import type { Args } from '../resp/args.js';
import { ReplyError } from '../resp/reply-error.js';
import type { Call } from '../server/api/call.js';
import { type ClientApi, ClientFlag } from '../server/api/client.js';
import type {
  LinkState,
  MasterAddress,
  ReplicationApi,
  StreamPosition,
} from '../server/api/replication/replication.js';
import type { Blocking } from '../server/blocking/blocking.js';
import type { Pauses } from '../server/blocking/pauses.js';
import type { Client } from '../server/clients/client.js';
import type { Clients } from '../server/clients/clients.js';
import type { TimeSlices } from '../server/clients/time-slices.js';
import { NONE_HELD, type Turn } from '../server/clients/turn.js';
import type { ServerClock } from '../server/clock/clock.js';
import type { CommandTable } from '../server/command-table/command-table.js';
import type { Config } from '../server/config/config.js';
import type { Cron } from '../server/cron.js';
import type { Execution } from '../server/execution/execution.js';
import { type Gate, type MemoryGate, ServerGate } from '../server/execution/gate.js';
import type { ServerLog } from '../server/log/log.js';
import type { AcceptPolicy } from '../server/network/accept-policy.js';
import type { Dial } from '../server/network/dial.js';
import type { Network } from '../server/network/network.js';
import type { ServerPart } from '../server/part.js';
import type { Propagation } from '../server/propagation/propagation.js';
import type { Pubsub } from '../server/pubsub/pubsub.js';
import { SAMPLE_PERIOD_MS } from '../server/rate-sampler.js';
import type { Scripting } from '../server/scripting/scripting.js';
import type { Stats } from '../server/stats.js';
import type { Watches } from '../server/transactions/watches.js';
import { ReplicationCounters } from './counters.js';
import { Failover } from './failover.js';
import type { Election } from './group/election/election.js';
import { GroupDirective } from './group/group-directive.js';
import type { Member } from './group/member.js';
import { History } from './history.js';
import { AckWaits } from './master/ack-waits.js';
import { ReplicationCron } from './master/cron.js';
import { FullSyncs } from './master/full-sync.js';
import { LastAcks } from './master/last-acks.js';
import { LostData } from './master/lost-data.js';
import { Replicas } from './master/replicas.js';
import { WriterPace } from './master/writer-pace.js';
import type { StreamApplier } from './replica/apply.js';
import { DataGuard, type MasterKind } from './replica/data-guard.js';
import type { MasterLink } from './replica/link.js';
import { makeApplier } from './replica/make-applier.js';
import { makeLink } from './replica/make-link.js';
import { Role } from './replica/role.js';
import { Restart } from './restart.js';
import { Backlog } from './stream/backlog.js';
import { ReplicationStream } from './stream/stream.js';

export interface ReplicationParts {
  readonly blocking: Blocking;
  readonly call: Call;
  readonly clients: Clients;
  readonly clock: ServerClock;
  readonly dial: Dial;
  readonly commands: CommandTable;
  readonly config: Config;
  readonly execution: Execution;
  readonly gate: Gate;
  readonly keyspace: Keyspace;
  readonly log: ServerLog;
  readonly pauses: Pauses;
  readonly propagation: Propagation;
  readonly pubsub: Pubsub;
  readonly slices: TimeSlices<Client>;
  readonly stats: Stats;
  readonly persistence: Persistence;
  readonly turn: Turn;
  readonly watches: Watches;
  readonly runId: string;
  /** Undefined for a server that keeps no files. */
  readonly disk: Disk | undefined;
  /** Random bytes, hex-encoded. */
  randomHex(bytes: number): string;
  /** In [0, 1). */
  random(): number;
  /** The client port to announce. @param isTls prefer the TLS port, if there is one */
  listeningPort(isTls: boolean): number;
  acceptPolicy(): AcceptPolicy;
  network(): Network;
  /** Whether a shutdown is pending. */
  isStopping(): boolean;
  memory(): MemoryGate;
  scripts(): Scripting;
  /** Aborts the server after a fatal error. */
  panic(message: string): void;
  /** Called after a role change. */
  onRole(): void;
}

const FAILING_OVER = new ReplyError("NOMASTERLINK Can't SYNC while failing over");
const DIVERGED = new ReplyError("NOMASTERLINK Can't SYNC while diverged from my master");
const STARTING = new ReplyError('LOADING The server is starting');
const NO_GROUP = new ReplyError('NOGROUP This server is in no synchronous group.');
const NOT_A_REPLICA = new ReplyError("ERR PSYNC FAILOVER can't be sent to a master.");
const OTHER_HISTORY = new ReplyError('ERR PSYNC FAILOVER replid must match my replid.');
const FROM_OUTSIDE = new ReplyError(
  'ERR PSYNC FAILOVER cannot promote a member of a synchronous group.',
);
const NO_MASTER_LINK = new ReplyError("NOMASTERLINK Can't SYNC while not connected with my master");

export class Replication implements ReplicationApi, ServerPart {
  readonly history: History;
  readonly backlog: Backlog;
  readonly stream: ReplicationStream;
  readonly replicas: Replicas;
  readonly waits: AckWaits;
  readonly lastAcks: LastAcks;
  readonly replicationCron: ReplicationCron;
  readonly fullSyncs: FullSyncs;
  readonly pace: WriterPace;
  readonly applier: StreamApplier;
  readonly role: Role;
  readonly restart: Restart;
  readonly lostData: LostData;
  readonly guard: DataGuard;
  readonly failover: Failover;
  readonly link: MasterLink;
  readonly groupDirective: GroupDirective;
  readonly counters = new ReplicationCounters();
  private hasBegun = false;

  constructor(private readonly parts: ReplicationParts) {
    const { config, propagation, randomHex } = parts;
    this.history = new History(() => randomHex(20));
    this.backlog = new Backlog(config.values['repl-backlog-size']);
    const { backlog, history } = this;
    this.stream = new ReplicationStream({ backlog, history, propagation });
    this.replicas = this.makeReplicas();
    this.lastAcks = new LastAcks({
      history,
      log: parts.log,
      replicas: this.replicas,
      tellReplicas: (request) => this.tellReplicas(request),
    });
    this.replicationCron = this.makeCron();
    propagation.stream = this.history;
    this.waits = new AckWaits({
      aof: parts.persistence.appendOnly,
      replicas: () => this.replicas.all(),
      requestAcks: () => this.replicas.requestAcks(),
      scheduleTurn: () => parts.turn.schedule(),
    });
    this.fullSyncs = this.makeFullSyncs();
    this.pace = this.makePace();
    const dropReplicas = () => this.replicas.dropAll();
    const countRead = (bytes: number) => {
      this.counters.inputBytes += bytes;
    };
    this.applier = makeApplier(parts, this.stream, dropReplicas, countRead);
    this.role = this.makeRole();
    const { applier, role, stream } = this;
    this.restart = new Restart({ applier, role, stream });
    this.lostData = new LostData({
      ...parts,
      history,
      replicas: this.replicas,
      restart: this.restart,
    });
    this.guard = new DataGuard({
      ...parts,
      applier,
      beforeSync: parts.persistence.beforeSync,
      lostData: this.lostData,
      hasKeys: () => parts.keyspace.databases.some((db) => db.hasLiveKey(parts.clock.now())),
      isElectable: () => this.link.identity?.canReplace() === true,
      isSuperseded: () => this.member !== undefined && (role.isStandby || !this.member.own.isNew),
    });
    this.failover = this.makeFailover();
    this.link = makeLink(
      {
        ...parts,
        guard: this.guard,
        member: () => this.member,
        listedAddress: () => this.election?.ownAddress,
      },
      applier,
      dropReplicas,
      countRead,
      () => this.counters.recentFullSyncs.record('received', parts.clock.monotonicNow()),
      this.failover,
    );
    this.groupDirective = this.makeGroupDirective();
    const { replicaof } = config.values;
    if (replicaof !== null) this.startAsReplica(replicaof);
  }

  /**
   * Configures the master at startup, before the data set is loaded. `begin` connects afterwards.
   */
  startAsReplica(master: MasterAddress): void {
    this.parts.config.force('replicaof', master);
    this.role.start();
    this.link.expect(master);
  }

  /** Called when the data set has been loaded. */
  begin(): void {
    this.hasBegun = true;
    this.groupDirective.begin();
    if (this.isPassive) this.link.cron();
    else this.lostData.begin(this.hasKeys);
  }

  private get hasKeys(): boolean {
    return this.parts.keyspace.databases.some(({ size }) => size > 0);
  }

  private makeRole(): Role {
    const { applier, parts, stream } = this;
    return new Role({
      ...parts,
      applier,
      stream,
      clients: () => parts.clients.all(),
      dropReplicas: () => this.replicas.dropAll(),
      isEmpty: () => !this.hasKeys,
      servesFetch: (client) => this.member?.servesFetch(client) === true,
    });
  }

  private makeGroupDirective(): GroupDirective {
    const { applier, failover, history, link, parts, replicas, restart, role, stream } = this;
    applier.onPositionLost = (isReplaced) => this.member?.lostPosition(isReplaced);
    const { counters } = this;
    const own = { applier, counters, failover, history, link, replicas, restart, role, stream };
    const roles = {
      lead: () => this.lead(),
      promote: () => this.promote(),
      follow: (master: MasterAddress) => this.follow(master, 'successor'),
      startAsReplica: (master: MasterAddress) => this.startAsReplica(master),
      exactPosition: () => this.exactPosition,
      onRole: () => this.roleChanged(),
      onDeposed: () => this.election?.dismissClients(),
    };
    return new GroupDirective({ ...parts, ...own, ...roles }, parts.disk);
  }

  private makePace(): WriterPace {
    const { clock, config, log, pauses, persistence } = this.parts;
    const { values } = config;
    return new WriterPace({
      clock,
      history: this.history,
      log,
      pauses,
      replicas: () => this.replicas.all(),
      limit: () => values['client-output-buffer-limit'].replica,
      backlogBytes: () => values['repl-backlog-size'],
      syncMs: () => persistence.snapshots.remainingMs,
    });
  }

  private makeFailover(): Failover {
    const { clock, log, pauses } = this.parts;
    return new Failover({
      clock,
      history: this.history,
      log,
      pauses,
      replicas: this.replicas,
      isReplica: () => this.isReplica,
      mayLead: ({ client }) =>
        this.member?.asMaster?.isMember(client) !== false &&
        this.election?.mayLead(client) !== false,
      holdsOutput: () => this.member?.asMaster?.held?.isEmpty === false,
      follow: (master) => {
        this.election?.handOver(master);
        this.follow(master, 'other');
      },
      lead: () => this.lead(),
    });
  }

  private makeReplicas(): Replicas {
    const { clients, clock, config, log, pauses, turn } = this.parts;
    return new Replicas({
      clock,
      counters: this.counters,
      log,
      stream: this.stream,
      requestFullSync: (replica) => {
        this.lostData.synced();
        this.fullSyncs.request(replica);
      },
      forgetFullSync: (replica) => this.fullSyncs.forget(replica),
      refusal: (client) => this.whyNoReplicas(client),
      onAcknowledged: (client, offset) => this.member?.asMaster?.acknowledge(client, offset),
      delaysPackets: () => config.values['repl-disable-tcp-nodelay'],
      isStreamPaused: () => pauses.isPaused('replicas'),
      onChanged: () => this.replicationCron.checkEnough(),
      outputGrew: (client) => clients.outputGrew(client),
      scheduleTurn: () => turn.schedule(),
    });
  }

  private makeCron(): ReplicationCron {
    const { config, gate, log, pauses, turn } = this.parts;
    return new ReplicationCron({
      config,
      gate,
      log,
      replicas: this.replicas,
      stream: this.stream,
      isReplica: () => this.isPassive,
      isYielding: () => this.lostData.isYielding,
      isHandingOver: () => pauses.has('shutdown') || pauses.has('failover'),
      scheduleTurn: () => turn.schedule(),
    });
  }

  private makeFullSyncs(): FullSyncs {
    const { propagation, randomHex, persistence } = this.parts;
    const { rdbSaves, snapshots } = persistence;
    const rdb = persistence.rdbParts();
    const { clock, config, disk, log } = rdb;
    return new FullSyncs({
      clock,
      config,
      counters: this.counters,
      disk,
      log,
      rdb,
      rdbSaves,
      snapshots,
      stream: this.stream,
      randomHex,
      propagatePending: () => propagation.propagatePending(),
      isWhole: () => persistence.isWhole,
      isAwaited: ({ client }) => this.member?.isAwaited(client) === true,
    });
  }

  /** The error for SYNC and PSYNC, or undefined if a new replica can be accepted. */
  private whyNoReplicas(client: Client): ReplyError | undefined {
    const { member } = this;
    if (member?.servesFetch(client)) return undefined;
    if (this.failover.state !== 'no-failover') return FAILING_OVER;
    if (this.applier.divergence.isActive) return DIVERGED;
    if (this.isReplica && this.link.state !== 'connected') return NO_MASTER_LINK;
    return member?.syncRefusal(client);
  }

  /** Whether any replicas are connected. */
  get hasReplicas(): boolean {
    return this.replicas.count > 0;
  }

  /** Called when a client's connection has closed. */
  forget(client: Client): void {
    if ((client.flags & ClientFlag.Replica) !== 0) this.replicas.forget(client);
    this.member?.asMaster?.forget(client);
  }

  tellReplicas(request: Args): void {
    if (this.stream.isOwn) this.stream.request(request);
  }

  checkHistory(client: ClientApi, text: string): string {
    if (!this.hasBegun) throw STARTING;
    const verdict = this.lostData.check(client, text);
    this.replicationCron.checkEnough();
    return verdict;
  }

  /** Whether no file gets this server's writes, although its AOF is on. It loses ties in a promotion. */
  get lacksAof(): boolean {
    return this.parts.persistence.appendOnly.supervisor.whyMissing !== undefined;
  }

  /** Defined for a member of a synchronous group. */
  get member(): Member | undefined {
    return this.groupDirective.member;
  }

  get isMember(): boolean {
    return this.member !== undefined;
  }

  /** Defined for a member of a group that elects its master. */
  get election(): Election | undefined {
    return this.groupDirective.election;
  }

  get elects(): boolean {
    return this.election !== undefined;
  }

  addWatcher(client: ClientApi, text: string): void {
    this.groupDirective.reporter.add(client as Client, text);
  }

  addForwarded(client: ClientApi, text: string): void {
    if (this.member === undefined) throw NO_GROUP;
    this.member.addForwarded(client as Client, text);
  }

  joinGroup(client: ClientApi, text: string): void {
    if (this.member === undefined) throw NO_GROUP;
    this.member.join(client as Client, text);
  }

  allowFetch(client: ClientApi, text: string): void {
    if (this.member === undefined) throw NO_GROUP;
    this.member.allowFetch(client as Client, text);
  }

  configRewritten(): void {
    this.groupDirective.isInConfigFile = true;
  }

  changeId(): void {
    this.history.renew();
  }

  resetStats(): void {
    this.counters.reset();
    this.pace.waitedMs = 0;
  }

  /** Registers the periodic tasks. */
  schedule(cron: Cron): void {
    const { clock } = this.parts;
    cron.every(SAMPLE_PERIOD_MS, () => this.counters.sample(clock.micros()));
    cron.every(1000, () => this.replicationCron.run());
    cron.every(1000, () => this.applier.acknowledge());
    cron.every(0, () => this.fullSyncs.startIfReady());
    cron.every(1000, () => this.fullSyncs.cron());
    cron.every(0, () => this.applier.catchUp());
    cron.every(0, () => this.guard.sample());
    cron.every(0, () => this.link.cron());
    cron.every(0, () => this.failover.check());
    cron.every(1000, () => this.groupDirective.cron());
    cron.every(0, () => this.member?.files.cron());
    cron.every(0, () => this.member?.asMaster?.cron());
    cron.every(1000, () => this.member?.asMaster?.keepAlive());
  }

  /** Called at shutdown. */
  stop(): void {
    this.groupDirective.stop();
    this.applier.disconnect();
    this.link.leave();
  }

  // ---- role

  get isReplica(): boolean {
    return this.role.isReplica && !this.role.isStandby;
  }

  get isPassive(): boolean {
    return this.role.isReplica;
  }

  get master(): (MasterAddress & { readonly state: LinkState }) | undefined {
    const { master, state } = this.link;
    // A group's master uses the link to fetch.
    if (master === undefined || state === 'none' || this.role.isStandby) return undefined;
    return { ...master, state };
  }

  get offset(): number {
    this.stream.countUnseen();
    return this.history.offset;
  }

  /** What the running REPLICAOF names. Redis's Sentinels use this prefix too. */
  private get orderedKind(): MasterKind {
    return this.parts.call.client?.name.startsWith('sentinel-') ? 'successor' : 'other';
  }

  follow(master: MasterAddress, kind: MasterKind = this.orderedKind): void {
    if (kind !== 'same') this.guard.leftMaster(kind, this.isReplica);
    const { hasYielded, isBlank } = this.lostData;
    if (hasYielded || (isBlank && !this.isReplica && kind === 'successor'))
      this.guard.saveOwnWrites();
    this.lostData.end();
    this.member?.resign();
    this.parts.config.force('replicaof', master);
    this.stream.countUnseen();
    this.role.follow();
    this.replicationCron.checkEnough();
    this.roleChanged();
    // A new master, like a promotion, does not wait for the end of a pause.
    this.applyHeldInput();
    this.link.follow(master);
  }

  /**
   * Applies all that the master has sent, even during a pause or a snapshot. That takes the link down
   * until the cron reconnects. Only a suspended script or a load keeps the input held.
   */
  applyHeldInput(): void {
    if (this.applier.heldBytes === 0) return;
    this.link.drop();
    if (!this.parts.gate.has(ServerGate.Scripting | ServerGate.Loading))
      this.applier.applyLeftover();
  }

  lead(): void {
    this.parts.config.force('replicaof', null);
    this.link.leave();
    this.guard.leftMaster('other');
    if (this.member === undefined) this.promote();
    else {
      this.applier.applyLeftover();
      this.member.lead();
      this.roleChanged();
    }
  }

  /** Starts to produce the stream. A member of a synchronous group does that when it has a term. */
  private promote(): void {
    if (this.isPassive && this.applier.position === undefined && !this.hasKeys)
      this.lostData.promotedEmpty();
    this.role.lead();
    this.roleChanged();
    // Resume the AOF in case a failed full sync has left it suspended.
    this.parts.persistence.appendOnly.file.resume();
  }

  private roleChanged(): void {
    this.parts.onRole();
    this.election?.checkSoon();
  }

  takeOver(id: string): void {
    if (!this.isReplica) throw NOT_A_REPLICA;
    if (id.toLowerCase() !== this.history.id) throw OTHER_HISTORY;
    if (this.member !== undefined) throw FROM_OUTSIDE;
    this.lead();
  }

  applyConfig(config: Config): void {
    this.role.applyConfig(config);
    this.groupDirective.applyConfig(config);
    config.follow(['repl-backlog-size'], (values) => {
      this.backlog.limitBytes = values['repl-backlog-size'];
    });
    config.follow(['min-replicas-to-write', 'min-replicas-max-lag'], () =>
      this.replicationCron.checkEnough(),
    );
  }

  /** The replication ID and offset of the data set, or undefined if it has no valid ones. */
  get position(): StreamPosition | undefined {
    if (this.isPassive) return this.applier.position;
    return this.stream.isOpen ? this.stream.position : undefined;
  }

  /** Like `position`, but undefined on a replica whose own clients may have changed the data. */
  get exactPosition(): StreamPosition | undefined {
    return this.role.mayHaveOwnWrites ? undefined : this.position;
  }

  /**
   * Sends the stream to replicas. Called at the end of a turn, after the AOF has been written.
   * @param heldFrom the first command (`Propagation.sequence`) that still awaits its fsync. With
   *   `appendfsync always`, replicas must not get a write that a crash of this server could undo. A durable
   *   member of a group holds nothing back: after such a crash, it fetches the write or begins a new term.
   */
  send(heldFrom: number): void {
    if (heldFrom !== NONE_HELD && this.parts.config.values.appendfsync === 'always') return;
    this.replicas.send();
    // Only a master has writers to throttle.
    if (!this.isPassive) this.pace.check();
    this.failover.check();
  }
}
