/**
 * A member of a synchronous group, in either role. It is loaded only by a server that has
 * `synchronous-members` or `synchronous-group`. docs/group-design.md has the rules.
 *
 *     as a replica    joins its master before PSYNC (handshake-steps.ts), and acknowledges after each turn
 *     as the master   seeks a term, and holds output until another member has it (master-role.ts)
 */

import { type GroupFile, GroupFileError, type Saved } from '../../formats/group-file.js';
import { type GroupRecord, idsDiffer } from '../../formats/group-record.js';
import type { GroupSeat } from '../../formats/group-seat.js';
import { ReplyError } from '../../resp/reply-error.js';
import { NO_MASTER } from '../../server/api/replication/replication.js';
import type { Client } from '../../server/clients/client.js';
import type { Peer } from '../../server/clients/peers.js';
import type { GroupStep } from '../replica/handshake.js';
import { Fetch, Join, type Step } from './handshake-steps.js';
import { MasterRole } from './master-role.js';
import { NO_OFFSET, OwnFiles } from './own-files.js';
import type { MemberParts } from './parts.js';
import { type JoinRequest, parseFetch, parseForward, parseJoin } from './state/messages.js';
import { OwnState } from './state/own-state.js';
import type { Position } from './state/position.js';

const MALFORMED = 'The request is malformed, or from a release that this one cannot work with.';
const OTHER_DATA = new ReplyError('GROUP This server is not at the position that the fetch names.');
const NO_TERM = Buffer.from('-GROUP This server has no term.\r\n');
const FORWARDED = Buffer.from('+OK\r\n');
const NOT_A_MEMBER =
  'It is not a member. If it is meant to be one, it needs synchronous-members or synchronous-group, and respd 0.10.0 or later.';
const MEANT_OFF =
  'If the mode is meant to be off, run CONFIG SET synchronous-group "" on the master.';

export class Member {
  readonly own: OwnState;
  readonly files: OwnFiles;
  /** Set while the server reports the role `master`. */
  asMaster: MasterRole | undefined = undefined;
  /** Why the last write of group.conf has failed. */
  fileError: string | undefined = undefined;
  /** The group's part in the latest handshake with a master, or with the source of a fetch. */
  private step: Step | undefined = undefined;
  /** The connections of masters that fetch from this member, and the position that each expects. */
  private readonly fetchers = new WeakMap<Client, Position>();
  /** From the end of the startup to the shutdown. */
  isRunning = false;

  /** @param file undefined for a server without files, which is blank after each start */
  constructor(
    private readonly parts: MemberParts,
    /** Its seat is 0 until the election has found it. */
    public group: GroupSeat,
    private readonly file: GroupFile | undefined,
    saved: Saved | undefined,
  ) {
    const { history, keyspace } = parts;
    this.own = new OwnState(
      {
        save: (state) => this.save(state),
        offset: () => history.offset,
        hasKeys: () => keyspace.databases.some(({ size }) => size > 0),
      },
      saved,
    );
    this.files = new OwnFiles(parts, this.own);
  }

  /** Takes its position from the files that have been loaded. */
  restore(): void {
    const { restart } = this.parts;
    this.placeLoaded();
    this.own.trustMark(restart.source === 'aof' ? 'aof' : 'rdb');
  }

  private placeLoaded(): void {
    const { applier, history, restart, stream } = this.parts;
    const { group: record, position } = restart;
    if (!this.isOwnRecord(record)) return;
    const offset = record.position?.offset ?? 0;
    const isExact = position?.offset === offset;
    // Without group.conf, the commands after the record may be from outside the group.
    if (!isExact && this.own.isBlank) return;
    this.own.place(record.position, record.id);
    if (isExact) return;
    // The record is a lower bound. Under a new ID, no partial resync relies on it.
    history.offset = offset;
    history.renew();
    stream.reset();
    applier.keepPosition(0);
  }

  /** Takes its position from the member that CONFIG SET replaces, which may have had a mistyped name. */
  succeed({ record }: Member): void {
    if (!this.isOwnRecord(record)) return;
    const { id, position } = record;
    this.own.place(position?.offset === this.parts.history.offset ? position : undefined, id);
  }

  /** Keeps the record of another group for the data files. */
  private isOwnRecord(record: GroupRecord | undefined): record is GroupRecord {
    if (record !== undefined && this.isOwnGroup(record)) return true;
    this.own.lineage = { kind: 'outside', record };
    return false;
  }

  private isOwnGroup({ id, name }: Pick<GroupRecord, 'id' | 'name'>): boolean {
    return name === this.group.name && !idsDiffer(id, this.own.id);
  }

  /** What the data files record, so that `restore` can find the position. */
  get record(): GroupRecord | undefined {
    const { group, own } = this;
    own.advance();
    const { id, lineage } = own;
    if (lineage.kind === 'outside') return lineage.record;
    return { name: group.name, id, position: lineage.kind === 'term' ? own.position : undefined };
  }

  /** Finds out whether group.conf can be written again. */
  retrySave(): void {
    if (this.fileError !== undefined) this.save(this.own);
  }

  private save(state: Saved): boolean {
    try {
      this.file?.save(this.group, state);
      this.fileError = undefined;
    } catch (error) {
      if (!(error instanceof GroupFileError)) throw error;
      if (error.message !== this.fileError) this.parts.log.warning(error.message);
      this.fileError = error.message;
    }
    return this.fileError === undefined;
  }

  // ---- roles

  /** The server has become the master. */
  lead(): void {
    this.asMaster = new MasterRole(this.parts, this.group, this.own, {
      limit: () => this.limit(),
      fileError: () => this.fileError,
    });
  }

  /** The server is about to become a replica, or to leave the group. */
  resign(keepsServing = false): void {
    this.asMaster?.stop(keepsServing);
    this.asMaster = undefined;
  }

  // ---- requests of other members

  /** REPLCONF group-join. The reply comes later. @throws ReplyError */
  join(client: Client, text: string): void {
    const request = parseJoin(text);
    const refusal = request === undefined ? MALFORMED : this.take(client, request);
    if (refusal === undefined) return;
    this.asMaster?.noteRefusal(client, refusal);
    throw new ReplyError(`GROUP ${refusal}`);
  }

  private take(client: Client, request: JoinRequest): string | undefined {
    const { call, config, lead, log } = this.parts;
    if (!call.canBlock) return 'A join cannot be part of a transaction.';
    const isFailover = request.isFailover && this.isOwnGroup(request);
    if (isFailover && this.asMaster === undefined && this.isSettled) {
      lead();
      log.notice(`MASTER MODE enabled (failover request from seat ${request.seat})`);
    }
    if (this.asMaster !== undefined) return this.asMaster.join(client, request);
    const master = config.values.replicaof!;
    if (master === NO_MASTER) return 'It is not the master.';
    return `It is a replica of ${master.host}:${master.port}. A member must follow the master directly.`;
  }

  /** REPLCONF group-forward: the connection starts afresh, as that of another member's client. @throws ReplyError */
  addForwarded(client: Client, text: string): void {
    const { call, clients, config } = this.parts;
    const claimed = parseForward(text);
    if (claimed === undefined || !call.canBlock) throw new ReplyError(`GROUP ${MALFORMED}`);
    const trustsNames = client.isTls && config.values['tls-auth-clients-user'] !== 'off';
    const peer: Peer = {
      ...claimed,
      isLocal: claimed.isLocal && client.isLocal,
      isTls: claimed.isTls && client.isTls,
      userNames: trustsNames ? claimed.userNames : [],
      isUnixSocket: false,
      isOnGroupPort: true,
    };
    clients.detach(client, (transport) => {
      if (this.asMaster?.held === undefined) return clients.reject(transport, NO_TERM);
      transport.writeOwned(FORWARDED);
      clients.add(transport, peer);
    });
  }

  /** REPLCONF group-fetch. @throws ReplyError */
  allowFetch(client: Client, text: string): void {
    const request = parseFetch(text);
    if (request === undefined) throw new ReplyError(`GROUP ${MALFORMED}`);
    if (request.runId === this.parts.runId) this.fetchers.set(client, request.position);
    if (!this.servesFetch(client)) throw OTHER_DATA;
  }

  /** A fetch needs no admission, and no link to a master. Any later change of history drops it. */
  servesFetch(client: Client): boolean {
    const expected = this.fetchers.get(client);
    const { offset, term } = this.own.position ?? {};
    return expected !== undefined && expected.term === term && expected.offset === offset;
  }

  /** The error for a PSYNC that is no fetch. Rule 1: a master without a term has no stream yet. */
  syncRefusal(client: Client): ReplyError | undefined {
    const { asMaster } = this;
    if (asMaster === undefined || asMaster.held !== undefined) return undefined;
    const isAlone = this.own.isBlank && asMaster.rules.seats.length === 0;
    asMaster.noteRefusal(client, isAlone ? `${NOT_A_MEMBER} ${MEANT_OFF}` : NOT_A_MEMBER);
    return new ReplyError("NOMASTERLINK Can't SYNC while the synchronous group has no term");
  }

  /** Whether this replica is a member, whose full sync must not be delayed. */
  isAwaited(client: Client): boolean {
    return this.fetchers.has(client) || this.asMaster?.isMember(client) === true;
  }

  // ---- the link to the master, or to the source of a fetch

  /** Called for each connection. */
  beginHandshake(): GroupStep {
    const { group, own } = this;
    const { failover, link, log, runId } = this.parts;
    const source = this.asMaster?.rules.source;
    const wasAdmitted = this.step?.goal !== undefined;
    own.advance();
    this.step =
      source !== undefined
        ? new Fetch(own, source.report)
        : new Join({
            group,
            log,
            own,
            runId,
            isFailover: failover.state === 'failover-in-progress',
            fileError: () => this.fileError,
            onAnswered() {
              // An answer ends a refusal of the join. An error of the sync itself may recur, so it stays.
              if (!wasAdmitted) link.syncError = undefined;
              failover.answered(true);
            },
          });
    return this.step;
  }

  /** The link is about to come up. */
  synced(isFull: boolean): void {
    const goal = this.step?.goal;
    this.own.follow(goal, isFull);
    this.parts.applier.ackLimit = goal === undefined ? Number.POSITIVE_INFINITY : 0;
  }

  /** The data has diverged, or a sync is about to replace it. */
  lostPosition(isReplaced: boolean): void {
    const { asMaster } = this;
    const { link, watches } = this.parts;
    this.own.lose(isReplaced);
    this.files.forget();
    // A snapshot may bring a watched key, which no observer sees.
    watches.breakAll();
    // A load that was about to start may outlive its link.
    if (asMaster?.held !== undefined) asMaster.rules.endTerm('The data has been replaced.');
    if (link.state === 'handshake') link.drop();
  }

  /** Why it does not serve, or what its master says that it waits for. */
  get waitReason(): string | undefined {
    const { asMaster, step } = this;
    if (asMaster !== undefined) return asMaster.serves ? undefined : asMaster.reason;
    return step instanceof Join && this.parts.link.state === 'handshake' ? step.reason : undefined;
  }

  // ---- the end of a turn

  /** Called before the AOF is written, which records the position. The acknowledgment leaves after that. */
  endTurn(): void {
    const { asMaster, own } = this;
    own.advance();
    if (asMaster !== undefined) asMaster.endTurn(this.isSettled && own.saveMark());
    else this.acknowledge();
  }

  private acknowledge(): void {
    const { applier, link } = this.parts;
    if (link.state !== 'connected' || this.own.goal !== undefined) return;
    const limit = this.limit();
    if (limit <= applier.ackLimit) return;
    applier.ackLimit = limit;
    applier.acknowledge();
  }

  /** Rule 11: the greatest offset that it may acknowledge. */
  private limit(): number {
    return this.isRunning && this.own.isIntact ? this.files.limit() : NO_OFFSET;
  }

  /** Whether the data is whole and at its offset, so that the role may change. */
  get isSettled(): boolean {
    const { applier, link, pauses, persistence } = this.parts;
    if (!this.isRunning || persistence.isScripting || persistence.dataLoading.isActive)
      return false;
    return !applier.hasLeftover && !pauses.has('migration') && link.fullSync?.isLoading !== true;
  }
}
