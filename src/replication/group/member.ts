/**
 * A member of a synchronous group, in either role. It is loaded only by a server that has
 * `synchronous-group`. docs/group-design.md has the rules.
 *
 *     as a replica    joins its master before PSYNC (handshake-steps.ts), and acknowledges after each turn
 *     as the master   seeks a term, and holds output until another member has it (master-role.ts)
 */
import type { GroupRecord } from '../../formats/group-record.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Client } from '../../server/clients/client.js';
import { NONE_HELD } from '../../server/clients/turn.js';
import type { GroupSeat } from '../../server/config/types/group.js';
import type { GroupStep } from '../replica/handshake.js';
import { type GroupFile, GroupFileError } from './group-file.js';
import { Fetch, Join, type Step } from './handshake-steps.js';
import { MasterRole } from './master-role.js';
import type { MemberParts } from './parts.js';
import { type JoinRequest, parseFetch, parseJoin } from './state/messages.js';
import { OwnState } from './state/own-state.js';
import type { Position } from './state/position.js';

const MALFORMED = 'The request is malformed, or from a release that this one cannot work with.';
const OTHER_DATA = new ReplyError('GROUP This server is not at the position that the fetch names.');
const NOT_A_MEMBER =
  'It is not a member. If it is meant to be one, it needs synchronous-group, and respd 0.10.0 or later.';
const MEANT_OFF =
  'If the mode is meant to be off, run CONFIG SET synchronous-group "" on the master.';

export class Member {
  readonly own: OwnState;
  /** Set while the server reports the role `master`. */
  asMaster: MasterRole | undefined = undefined;
  /** Why the last promise could not be saved. */
  fileError: string | undefined = undefined;
  /** The group's part in the latest handshake with a master, or with the source of a fetch. */
  private step: Step | undefined = undefined;
  /** The connections of masters that fetch from this member, and the position that each expects. */
  private readonly fetchers = new WeakMap<Client, Position>();
  /** The record of the data in another group. It is kept, in case the name is a typing error. */
  private foreign: GroupRecord | undefined = undefined;
  /** From the end of the startup to the shutdown. */
  isRunning = false;

  /** @param file undefined for a server without files, which is blank after each start */
  constructor(
    private readonly parts: MemberParts,
    readonly group: GroupSeat,
    private readonly file: GroupFile | undefined,
    promise: number,
  ) {
    const { history, keyspace } = parts;
    this.own = new OwnState(
      {
        savePromise: (term) => this.savePromise(term),
        offset: () => history.offset,
        hasKeys: () => keyspace.databases.some(({ size }) => size > 0),
      },
      promise,
    );
  }

  /** Takes its position from the files that have been loaded. */
  restore(): void {
    const { applier, history, restart, stream } = this.parts;
    const { group: record, position } = restart;
    if (record?.name !== this.group.name) {
      this.foreign = record;
      return;
    }
    const isExact = position?.offset === record.offset;
    // Without group.conf, the commands after the record may be from outside the group.
    if (!isExact && this.own.isBlank) return;
    this.own.term = record.term === 0 ? undefined : record.term;
    if (isExact) return;
    // The record is a lower bound. Under a new ID, no partial resync relies on it.
    history.offset = record.offset;
    history.renew();
    stream.reset();
    applier.keepPosition(0);
  }

  /** Takes its position from the member that CONFIG SET replaces, which may have had a mistyped name. */
  succeed({ record }: Member): void {
    if (record?.name !== this.group.name) this.foreign = record;
    else this.own.term = (record.offset === this.parts.history.offset && record.term) || undefined;
  }

  /** What the data files record, so that `restore` can find the position. */
  get record(): GroupRecord | undefined {
    const { group, own } = this;
    own.advance();
    const { term } = own;
    if (term === 0) return this.foreign;
    return { name: group.name, term: term ?? 0, offset: term ? this.parts.history.offset : 0 };
  }

  private savePromise(term: number): boolean {
    try {
      this.file?.save(this.group, term);
      this.fileError = undefined;
    } catch (error) {
      if (!(error instanceof GroupFileError)) throw error;
      this.fileError = error.message;
    }
    return this.fileError === undefined;
  }

  // ---- roles

  /** The server has become the master. */
  lead(): void {
    this.asMaster = new MasterRole(this.parts, this.group, this.own, () => this.fileError);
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
    const isFailover = request.isFailover && request.name === this.group.name;
    if (isFailover && this.asMaster === undefined && this.isSettled) {
      lead();
      log.notice(`MASTER MODE enabled (failover request from seat ${request.seat})`);
    }
    if (this.asMaster !== undefined) return this.asMaster.join(client, request);
    const { host, port } = config.values.replicaof!;
    return `It is a replica of ${host}:${port}. A member must follow the master directly.`;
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

  /** Whether clients wait for this replica's full sync, so that it must not be delayed. */
  isAwaited(client: Client): boolean {
    const { asMaster } = this;
    if (this.fetchers.has(client)) return true;
    return asMaster?.isMember(client) === true && !asMaster.commands.isServing;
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
    this.foreign = undefined;
    this.own.follow(goal, isFull);
    this.parts.applier.ackLimit = goal === undefined ? Number.POSITIVE_INFINITY : 0;
  }

  /** The data has diverged, or is being replaced. That counts as a restart. */
  lostPosition(): void {
    const { asMaster } = this;
    const { link } = this.parts;
    this.foreign = undefined;
    this.own.lose();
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

  /** Called before the AOF is written, which records the position. */
  endTurn(): void {
    this.own.advance();
    this.asMaster?.endTurn(this.isSettled);
  }

  /**
   * Acknowledges what a replica has applied in this turn, or with `appendfsync always` what it has fsynced.
   * @param heldFrom the result of writing the AOF
   */
  acknowledge(heldFrom: number): void {
    const { own } = this;
    const { applier, config, history, persistence } = this.parts;
    if (this.asMaster !== undefined || !own.isIntact || own.goal !== undefined) return;
    if (applier.ackLimit === history.offset) return;
    const { appendfsync, appendonly } = config.values;
    const isOnDisk = heldFrom === NONE_HELD && persistence.appendOnly.file.state === 'on';
    if (appendonly && appendfsync === 'always' && !isOnDisk) return;
    applier.ackLimit = history.offset;
    applier.acknowledge();
  }

  /** Whether the data is whole and at its offset, so that the role may change. */
  private get isSettled(): boolean {
    const { applier, link, pauses, persistence } = this.parts;
    if (!this.isRunning || persistence.isScripting || persistence.dataLoading.isActive)
      return false;
    return !applier.hasLeftover && !pauses.has('migration') && link.fullSync?.isLoading !== true;
  }
}
