/** Applies `synchronous-group`: makes the server a member of a group, at startup or by CONFIG SET. */
import type { Disk } from '../../formats/disk.js';
import { GroupFile, GroupFileError } from '../../formats/group-file.js';
import { type GroupSeat, seatText } from '../../formats/group-seat.js';
import { onDemand } from '../../platform/on-demand.js';
import type { Config } from '../../server/config/config.js';
import { groupConflict, weakSetting } from '../../server/config/types/group.js';
import { LoadError } from '../../server/startup-errors.js';
import { Member } from './member.js';
import type { MemberParts } from './parts.js';

const NOT_DURABLE =
  'It acknowledges writes that are not on its disk, so a crash of two members can lose them, and after a crash ' +
  "of its own it cannot serve until it has synced. A member's defaults are 'appendonly yes' and 'appendfsync always'.";

export class GroupDirective {
  /** Undefined without the directive. */
  member: Member | undefined = undefined;
  /** False from a CONFIG SET of the directive to the next CONFIG REWRITE. A restart would not have its value. */
  isInConfigFile = true;
  private readonly file: GroupFile | undefined;
  /** From `open` to `begin`. */
  private isStarting = false;

  /** @param disk undefined for a server without files */
  constructor(
    private readonly parts: MemberParts,
    disk: Disk | undefined,
  ) {
    this.file = disk && new GroupFile(disk, () => parts.config.values.dir);
  }

  /** Called before the data is loaded. @throws LoadError if group.conf does not fit the directive */
  open(): void {
    const { config, log, restart, role } = this.parts;
    const group = config.values['synchronous-group'];
    this.isStarting = true;
    try {
      if (group === null) this.file?.expectNoMember();
      else this.install(this.makeMember(group));
    } catch (error) {
      if (!(error instanceof GroupFileError)) throw error;
      log.warning(error.message);
      throw new LoadError(error.message, undefined);
    }
    const { member } = this;
    if (member === undefined) return;
    restart.onDamage = () => (member.own.setMark(undefined) ? undefined : member.fileError);
    if (role.isReplica) return;
    // The load then keeps the expired keys and the replication ID.
    role.start();
    member.lead();
  }

  /** Called when the data has been loaded. */
  begin(): void {
    const { member } = this;
    this.isStarting = false;
    if (member === undefined) return;
    member.restore();
    member.isRunning = true;
  }

  stop(): void {
    if (this.member !== undefined) this.member.isRunning = false;
  }

  applyConfig(config: Config): void {
    const { appendOnly } = this.parts.persistence;
    const awaitsAof = () =>
      config.values['synchronous-group'] !== null &&
      this.member === undefined &&
      config.values.appendonly &&
      appendOnly.file.state !== 'on';
    config.onChange(['replica-read-only', 'replica-ignore-maxmemory'], groupConflict);
    config.onChange(['dir'], () =>
      this.member === undefined ? undefined : 'a member of a synchronous group must keep its dir',
    );
    config.onChange(
      ['synchronous-group'],
      (values) => {
        const group = values['synchronous-group'];
        if (seatText(group) === seatText(this.member?.group ?? null)) return undefined;
        const refusal = this.refusal(group);
        if (refusal !== undefined) return refusal;
        if (!awaitsAof() || !appendOnly.isOn) return this.change(group);
        // A member could acknowledge nothing meanwhile, so the server continues as it is.
        return appendOnly
          .completion()
          .then((failure) => failure ?? this.refusal(group) ?? this.change(group));
      },
      awaitsAof,
    );
  }

  private refusal(group: GroupSeat | null): string | undefined {
    const { config, persistence, propagation } = this.parts;
    if (this.isStarting) return 'the server is starting';
    if (persistence.dataLoading.isActive) return 'the server is loading';
    if (propagation.isInUnit) return "can't be set in a transaction, or while a script runs";
    if (group?.name === this.member?.group.name) return 'a member keeps its seat and size';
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

  /** A GroupFileError becomes the error of CONFIG SET, so it must come before any change. */
  private change(group: GroupSeat | null): undefined {
    const { applier, config, history, link, log, replicas, role, stream } = this.parts;
    const next = group === null ? undefined : this.makeMember(group);
    if (next === undefined) this.file?.remove();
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
