/** Applies `synchronous-group`: makes the server a member of a group, at startup or by CONFIG SET. */
import type { Disk } from '../../formats/disk.js';
import { onDemand } from '../../platform/on-demand.js';
import type { Config } from '../../server/config/config.js';
import { type GroupSeat, groupConflict, seatText } from '../../server/config/types/group.js';
import { LoadError } from '../../server/startup-errors.js';
import { GroupFile, GroupFileError } from './group-file.js';
import { Member } from './member.js';
import type { MemberParts } from './parts.js';

export class GroupDirective {
  /** Undefined without the directive. */
  member: Member | undefined = undefined;
  private readonly file: GroupFile | undefined;
  /** From `open` to `begin`. */
  private isStarting = false;

  /** @param disk undefined for a server without files */
  constructor(
    private readonly parts: MemberParts,
    disk: Disk | undefined,
  ) {
    this.file = disk && new GroupFile(disk, parts.config);
  }

  /** Called before the data is loaded. @throws LoadError if group.conf does not fit the directive */
  open(): void {
    const { config, log, role } = this.parts;
    const group = config.values['synchronous-group'];
    this.isStarting = true;
    try {
      if (group === null) this.file?.expectNoMember();
      else this.member = this.makeMember(group);
    } catch (error) {
      if (!(error instanceof GroupFileError)) throw error;
      log.warning(error.message);
      throw new LoadError(error.message, undefined);
    }
    if (this.member === undefined || role.isReplica) return;
    // The load then keeps the expired keys and the replication ID.
    role.start();
    this.member.lead();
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
    config.onChange(['replica-read-only', 'replica-ignore-maxmemory'], groupConflict);
    config.onChange(['dir'], () =>
      this.member === undefined ? undefined : 'a member of a synchronous group must keep its dir',
    );
    config.onChange(['synchronous-group'], (values) => {
      const group = values['synchronous-group'];
      const current = this.member?.group ?? null;
      if (seatText(group) === seatText(current)) return undefined;
      if (this.isStarting) return 'the server is starting';
      if (this.parts.propagation.isInUnit) return "can't be set in a transaction";
      if (group?.name === current?.name) return 'a member keeps its seat and size';
      return groupConflict(values) ?? this.change(group);
    });
  }

  /** A GroupFileError becomes the error of CONFIG SET, so it must come before any change. */
  private change(group: GroupSeat | null): undefined {
    const { applier, config, history, link, log, replicas, role, stream } = this.parts;
    const next = group === null ? undefined : this.makeMember(group);
    if (next === undefined) this.file?.remove();
    const isMaster = config.values.replicaof === null;
    this.member?.resign(next === undefined);
    if (this.member !== undefined) next?.succeed(this.member);
    this.member = next;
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
    if (role.mayHaveOwnWrites) applier.losePosition();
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
    return new (onDemand(Member))(this.parts, group, this.file, this.file?.promiseIn(group) ?? 0);
  }
}
