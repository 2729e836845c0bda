/**
 * Applies `synchronous-members` and `synchronous-group`: makes the server a member of a group, at startup or by
 * CONFIG SET. With the first, it also takes part in the election.
 */
import type { Disk } from '../../formats/disk.js';
import { GroupFile, GroupFileError } from '../../formats/group-file.js';
import { type GroupSeat, seatText } from '../../formats/group-seat.js';
import { onDemand } from '../../platform/on-demand.js';
import { NO_MASTER } from '../../server/api/replication/replication.js';
import type { Config } from '../../server/config/config.js';
import {
  ELECTING_SIZE,
  elects,
  groupConflict,
  isMember,
  weakSetting,
} from '../../server/config/types/group.js';
import { LoadError } from '../../server/startup-errors.js';
import { Election } from './election/election.js';
import { findEntry } from './election/entry.js';
import { plainReport, Reporter } from './election/reporter.js';
import { Member } from './member.js';
import type { ElectionParts } from './parts.js';

const NOT_DURABLE =
  'It acknowledges writes that are not on its disk, so a crash of two members can lose them, and after a crash ' +
  "of its own it cannot serve until it has synced. A member's defaults are 'appendonly yes' and 'appendfsync always'.";
/** The place of a server that has only `synchronous-members`, and has yet to find its seat. */
const UNSEATED: GroupSeat = { name: 'mymaster', seat: 0, size: ELECTING_SIZE };

export class GroupDirective {
  /** Undefined without either directive. */
  member: Member | undefined = undefined;
  election: Election | undefined = undefined;
  /** False from a CONFIG SET of a directive to the next CONFIG REWRITE. A restart would not have its value. */
  isInConfigFile = true;
  private readonly file: GroupFile | undefined;
  private watched: Reporter | undefined = undefined;
  /** From `open` to `begin`. */
  private isStarting = false;

  /** @param disk undefined for a server without files */
  constructor(
    private readonly parts: ElectionParts,
    disk: Disk | undefined,
  ) {
    this.file = disk && new GroupFile(disk, () => parts.config.values.dir);
  }

  /** It is made when the first member watches this server. */
  get reporter(): Reporter {
    this.watched ??= new (onDemand(Reporter))(
      this.parts,
      () => this.election?.report ?? onDemand(plainReport)(this.parts, this.member),
      () => this.election?.roster.retry(),
    );
    return this.watched;
  }

  /** Called before the data is loaded. @throws LoadError if group.conf does not fit the directives */
  open(): void {
    const { config, log, restart, role } = this.parts;
    const { values } = config;
    this.isStarting = true;
    try {
      if (!isMember(values)) this.file?.expectNoMember();
      else this.install(this.makeMember(values['synchronous-group'] ?? this.savedSeat()));
    } catch (error) {
      if (!(error instanceof GroupFileError)) throw error;
      log.warning(error.message);
      throw new LoadError(error.message, undefined);
    }
    const { member } = this;
    if (member === undefined) return;
    restart.onDamage = () => (member.own.setMark(undefined) ? undefined : member.fileError);
    if (elects(values)) this.parts.startAsReplica(NO_MASTER);
    if (role.isReplica) return;
    // The load then keeps the expired keys and the replication ID.
    role.start();
    member.lead();
  }

  /** @throws GroupFileError */
  private savedSeat(): GroupSeat {
    return { ...UNSEATED, ...this.file?.savedSeat(), size: ELECTING_SIZE };
  }

  /** Called when the ports are open. The election starts, so that the server reports and forwards while it loads. */
  listening(): void {
    this.applyElection();
  }

  /** Called when the data has been loaded. */
  begin(): void {
    const { member } = this;
    this.isStarting = false;
    if (member === undefined) return;
    member.restore();
    member.isRunning = true;
    this.election?.checkSoon();
  }

  /** Called once a second. */
  cron(): void {
    this.watched?.cron();
    if (this.election !== undefined) this.member!.retrySave();
  }

  stop(): void {
    if (this.member !== undefined) this.member.isRunning = false;
    this.election?.stop();
    this.watched?.stop();
  }

  applyConfig(config: Config): void {
    const { appendOnly } = this.parts.persistence;
    const { values } = config;
    const isEntering = () => isMember(values) && this.member === undefined;
    const awaitsAof = () => isEntering() && values.appendonly && appendOnly.file.state !== 'on';
    const awaitsOthers = () => isEntering() && elects(values);
    config.onChange(['replica-read-only', 'replica-ignore-maxmemory'], groupConflict);
    config.onChange(['dir'], () =>
      this.member === undefined ? undefined : 'a member of a synchronous group must keep its dir',
    );
    config.onChange(
      ['port', 'tls-port', 'tls-replication'],
      () => void this.election?.roster.update(),
    );
    config.onChange(
      ['synchronous-group', 'synchronous-members'],
      () => {
        const group =
          values['synchronous-group'] ?? (elects(values) ? (this.member?.group ?? UNSEATED) : null);
        const refusal = this.refusal(group);
        if (refusal !== undefined) return refusal;
        if (!awaitsOthers() && !(awaitsAof() && appendOnly.isOn)) return this.change(group);
        return this.enter(group!, awaitsAof() && appendOnly.isOn);
      },
      () => awaitsAof() || awaitsOthers(),
    );
  }

  /** A member could acknowledge nothing meanwhile, so the server continues as it is. @returns why it has failed */
  private async enter(group: GroupSeat, awaitsAof: boolean): Promise<string | undefined> {
    const { config, persistence } = this.parts;
    const failure = awaitsAof ? await persistence.appendOnly.completion() : undefined;
    if (failure !== undefined) return failure;
    const { name, seat: given } = group;
    const seat = elects(config.values) ? await onDemand(findEntry)(this.parts, name, given) : given;
    if (typeof seat === 'string') return seat;
    return this.refusal(group) ?? this.change({ ...group, seat });
  }

  private isPresent(group: GroupSeat | null): boolean {
    return seatText(group) === seatText(this.member?.group ?? null);
  }

  private refusal(group: GroupSeat | null): string | undefined {
    const { config, persistence, propagation } = this.parts;
    const isElecting = this.election !== undefined;
    if (this.isPresent(group) && elects(config.values) === isElecting)
      return groupConflict(config.values);
    const other = this.election?.heard.find(({ mode }) => mode !== 'single');
    if (group === null && other !== undefined && !this.member!.own.isBlank)
      return `seat ${other.seat} still runs. Stop both other members first, or two servers would take writes`;
    if (this.isStarting) return 'the server is starting';
    if (persistence.dataLoading.isActive) return 'the server is loading';
    if (propagation.isInUnit) return "can't be set in a transaction, or while a script runs";
    if (
      !this.isPresent(group) &&
      group?.name === this.member?.group.name &&
      this.member?.group.seat !== 0
    )
      return 'a member keeps its seat and size';
    return groupConflict(config.values);
  }

  private install(member: Member | undefined): void {
    const { config, log, persistence, turn } = this.parts;
    this.member = member;
    persistence.appendOnly.file.serveGroup(member !== undefined);
    persistence.diskErrors.setMemberFault(undefined);
    turn.schedule();
    const weak = member && this.file && weakSetting(config.values);
    if (weak) log.warning(`This member has '${weak}'. ${NOT_DURABLE}`);
  }

  private change(group: GroupSeat | null): undefined {
    const { config, lead } = this.parts;
    const wasElecting = this.election !== undefined;
    const wasListed = this.election?.roster.checksum;
    if (!this.isPresent(group)) this.changeMember(group);
    this.applyElection();
    if (wasListed !== this.election?.roster.checksum) this.isInConfigFile = false;
    if (!wasElecting || this.election !== undefined) return;
    // Nobody else would promote it.
    const { replicaof } = config.values;
    if (replicaof === NO_MASTER || (replicaof !== null && group === null)) lead();
  }

  private applyElection(): void {
    if (!elects(this.parts.config.values)) {
      this.election?.stop();
      this.election = undefined;
    } else if (this.election === undefined)
      this.election = new (onDemand(Election))(this.parts, this);
    else this.election.roster.update();
  }

  /** A GroupFileError becomes the error of CONFIG SET, so it must come before any change. */
  private changeMember(group: GroupSeat | null): void {
    const { applier, config, history, link, log, replicas, role, stream } = this.parts;
    const next = group === null ? undefined : this.makeMember(group);
    if (next === undefined) {
      this.file?.remove();
      this.applyElection();
    }
    const isMaster = config.values.replicaof === null;
    const last = this.member;
    this.isInConfigFile = false;
    // This comes first, because it fsyncs what the held output shows.
    this.install(next);
    last?.resign(next === undefined);
    if (last !== undefined) next?.succeed(last);
    applier.ackLimit = Number.POSITIVE_INFINITY;
    if (next === undefined) {
      log.warning('This server has left its synchronous group. Its replication is asynchronous.');
      if (role.isStandby) this.parts.promote();
      // The master counts a connection's acknowledgments for as long as that lasts.
      else link.drop();
      return;
    }
    log.notice(
      `This server has seat ${next.group.seat} in the synchronous group ${next.group.name}.`,
    );
    next.isRunning = true;
    if (role.mayHaveOwnWrites) applier.losePosition(false);
    // The replicas must join, and so must this server.
    link.drop();
    if (!isMaster) return;
    this.parts.propagation.propagatePending();
    if (!stream.isOpen) history.renew();
    replicas.dropAll();
    next.lead();
    this.parts.onRole();
  }

  /** @throws GroupFileError */
  private makeMember(group: GroupSeat): Member {
    const { config, persistence } = this.parts;
    const saved = this.file?.savedIn(group);
    // If nobody has turned the AOF on, and no mark vouches for it, it may be from long ago.
    persistence.loading.loadsLaterRdb =
      config.isImplied('appendonly') && saved?.mark?.file !== 'aof';
    return new (onDemand(Member))(this.parts, group, this.file, saved);
  }
}
