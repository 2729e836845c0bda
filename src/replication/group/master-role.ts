/**
 * The time in which a member reports the role `master`: connects the rules (state/term-rules.ts) to the server.
 *
 * Rule 1: without a term, the server acts as a replica without a link (`Role.standBy`). It then expires
 * and evicts nothing, keeps its replication ID, and the stream refuses whatever would be appended.
 */

import type { GroupSeat } from '../../formats/group-seat.js';
import { encodeRequest } from '../../resp/encode-request.js';
import { ClientFlag } from '../../server/api/client.js';
import { Trait } from '../../server/api/traits.js';
import type { Client } from '../../server/clients/client.js';
import { ServerGate } from '../../server/execution/gate.js';
import { DataCommands, isDataCommand } from './data-commands.js';
import { HeldOutput } from './held-output.js';
import { MemberLink } from './member-link.js';
import { NO_OFFSET } from './own-files.js';
import type { MemberParts } from './parts.js';
import { explain, LAST_RESORT, needsAbsent } from './state/explain.js';
import type { JoinRequest } from './state/messages.js';
import type { OwnState } from './state/own-state.js';
import { type Seat, TermRules } from './state/term-rules.js';

const ID_BYTES = 8;
const PING = encodeRequest('ping');
/** A refused server tries again within a second, so an older refusal has been resolved. */
const REFUSAL_MS = 3000;
/** A member lags if it lacks what the stream had this many calls of `keepAlive` ago. */
const LAG_SECONDS = 3;
const UNDOES_RESTORE =
  "That data supersedes this server's. If you meant to restore a backup, use `respd restore`.";

/** What the master needs to know of its own files. */
export interface MasterFiles {
  /** Rule 11: the greatest offset whose output it may release, as far as its own disk is concerned. */
  limit(): number;
  /** Why the last write of group.conf has failed. */
  fileError(): string | undefined;
}

export class MasterRole {
  readonly rules: TermRules<MemberLink>;
  readonly commands: DataCommands;
  /** Set while it has a term. */
  held: HeldOutput | undefined = undefined;
  private readonly links = new Map<Client, MemberLink>();
  private refusal: { readonly text: string; readonly atMs: number } | undefined = undefined;
  /** The last reason that has been logged, while the master does not serve. */
  private logged: string | undefined = undefined;
  /** The stream's offset at the last calls of `keepAlive`, oldest first. */
  private readonly pastOffsets: number[] = new Array(LAG_SECONDS).fill(0);
  private cronMs: number;
  /** `files.limit` at the end of the last turn. */
  private ownLimit = NO_OFFSET;
  /** Whether it expects its commands to be confirmed. Unlike `commands.isServing`, this outlasts a short stall. */
  private isWorking = false;

  constructor(
    private readonly parts: MemberParts,
    group: GroupSeat,
    own: OwnState,
    private readonly files: MasterFiles,
  ) {
    this.cronMs = parts.clock.monotonicNow();
    this.rules = new TermRules(group, own, {
      beginTerm: () => this.beginTerm(),
      endTerm: (why) => this.endTerm(why),
      fetch: (source) => this.fetch(source),
      ping: () => this.ping(),
      makeId: () => parts.randomHex(ID_BYTES),
    });
    this.commands = new DataCommands({
      ...parts,
      isWorthReplacing: () =>
        parts.link.state === 'sync' &&
        this.rules.seats.filter(({ report }) => report.isIntact).length === 2,
    });
    this.commands.suspend();
    parts.gate.set(ServerGate.Grouped, true);
    parts.role.standBy();
  }

  /** @param keepsServing whether the server stays a master, outside the group */
  stop(keepsServing: boolean): void {
    const { gate, pauses } = this.parts;
    if (keepsServing) {
      this.held?.releaseAll();
      this.hold(undefined);
      for (const { link } of this.rules.waiting) link.close();
    } else {
      if (this.held !== undefined) this.rules.endTerm('This server has a new role.');
      else this.parts.onDeposed();
      this.commands.closePostponed();
    }
    if (this.rules.term === 0) this.rules.stop();
    gate.set(ServerGate.Grouped, false);
    pauses.end('group');
  }

  // ---- the other members

  /** Blocks the client until there is an answer. @returns why it is refused */
  join(client: Client, request: JoinRequest): string | undefined {
    const { clock, replicas, turn } = this.parts;
    const link = this.links.get(client) ?? new MemberLink(client, replicas, clock);
    const refusal = this.rules.join(link, request);
    if (refusal !== undefined) return refusal;
    this.links.set(client, link);
    if (!request.canSave)
      this.note(`Seat ${request.seat} (${link.name}) cannot write its group.conf.`);
    link.ask();
    turn.schedule();
    return undefined;
  }

  /** Remembers why a server could not join or sync, in case the master waits for that one. */
  noteRefusal(client: Client, why: string): void {
    const { host, port } = this.parts.replicas.addressOf(client);
    this.note(`${host}:${port} was refused: ${why}`);
  }

  private note(text: string): void {
    const { clock, log } = this.parts;
    // Without service, it is logged as part of the reason.
    if (this.isWorking && this.recentRefusal === undefined) log.warning(text);
    this.refusal = { text, atMs: clock.monotonicNow() };
  }

  private get recentRefusal(): string | undefined {
    const { atMs = 0, text } = this.refusal ?? {};
    return this.parts.clock.monotonicNow() - atMs < REFUSAL_MS ? text : undefined;
  }

  /** The seat of the member that has joined on this connection. */
  seatOf(client: Client): Seat<MemberLink> | undefined {
    return this.rules.seats.find(({ link }) => link.client === client);
  }

  isMember(client: Client): boolean {
    return this.links.has(client);
  }

  acknowledge(client: Client, offset: number): void {
    const link = this.links.get(client);
    if (link === undefined) return;
    this.rules.acknowledge(link, offset);
    this.release();
    this.parts.turn.schedule();
  }

  /** Rule 11: output needs both another member's acknowledgment and the master's own. */
  private release(): void {
    this.held?.release(Math.min(this.rules.confirmed, this.ownLimit));
  }

  forget(client: Client): void {
    const link = this.links.get(client);
    if (link === undefined) return;
    this.links.delete(client);
    this.rules.leave(link);
    this.parts.turn.schedule();
  }

  // ---- turns and time

  /** Called at the end of a turn, when its changes are in the stream. */
  endTurn(mayStep: boolean): void {
    const { commands, rules } = this;
    commands.endTurn();
    // A suspended script has changes that are not in the stream yet.
    if (!this.parts.propagation.isInUnit) this.held?.closeBatch();
    if (this.held !== undefined) this.ownLimit = this.files.limit();
    // A message may show nothing that is unconfirmed.
    this.release();
    if (mayStep) rules.step();
    const { held } = this;
    this.isWorking =
      held?.isOverdue === false && this.ownLimit !== NO_OFFSET && rules.seats.some(acknowledges);
    const canServe = this.isWorking && !held!.isStalled;
    if (canServe === commands.isServing) return;
    if (canServe) commands.serve(held!);
    else commands.suspend();
  }

  /** Called on each run of the cron. */
  cron(): void {
    const { clock, config, log, turn } = this.parts;
    // If this server has been busy or frozen, acknowledgments may be waiting to be read.
    const closed = this.held?.expire(this.cronMs - config.values['synchronous-timeout']);
    this.cronMs = clock.monotonicNow();
    if (closed) log.warning(`${closing(closed)} within synchronous-timeout.`);
    this.commands.cron();
    turn.schedule();
  }

  /** Called once a second. */
  keepAlive(): void {
    this.held?.sample();
    this.pastOffsets.push(this.parts.history.offset);
    this.pastOffsets.shift();
    for (const link of [...this.links.values()]) link.keepAlive(() => this.reason);
    const reason = this.isWorking ? undefined : this.reason;
    if (reason === this.logged) return;
    this.logged = reason;
    const { log } = this.parts;
    if (reason === undefined) log.notice('The synchronous group serves again.');
    else {
      const advice = needsAbsent(this.rules) ? ` ${LAST_RESORT}` : '';
      log.warning(`The synchronous group does not serve. ${reason}${advice}`);
    }
  }

  /** The members that keep up with the stream. */
  get acknowledging(): number {
    return this.rules.seats.filter((seat) => this.stateOf(seat) === 'acknowledging').length;
  }

  /** For reports. An idle master would still run a command, because none of its offsets is overdue yet. */
  get serves(): boolean {
    return this.isWorking && this.acknowledging > 0;
  }

  stateOf(seat: Seat<MemberLink>): 'acknowledging' | 'lagging' | 'syncing' | 'waiting' | 'silent' {
    if (!seat.link.isAlive) return 'silent';
    // A member whose disk is full keeps repeating its last acknowledgment.
    if (acknowledges(seat))
      return seat.acknowledged! < this.pastOffsets[0]! ? 'lagging' : 'acknowledging';
    return seat.admittedAt !== undefined || seat === this.rules.source ? 'syncing' : 'waiting';
  }

  /** Whom the master waits for, and why. */
  get reason(): string {
    const { diskErrors } = this.parts.persistence;
    const fileError = this.files.fileError();
    if (this.ownLimit < this.rules.confirmed)
      return `The master waits for its own disk. ${fileError ?? diskErrors.fault ?? ''}`.trimEnd();
    const outsiders = [...this.parts.replicas.all()]
      .filter(({ client }) => !this.isMember(client))
      .map(({ name }) => `Replica ${name} is not a member.`);
    const errors = [this.fetchError, fileError, this.recentRefusal];
    return explain(this.rules, [...errors, ...outsiders]);
  }

  private get fetchError(): string | undefined {
    const { currentAttempts, syncError } = this.parts.link;
    if (this.rules.source === undefined || (!syncError && currentAttempts < 2)) return undefined;
    return `An attempt to fetch has failed: ${syncError ?? 'the master cannot connect or log in to that member.'}`;
  }

  // ---- the effects of the rules

  private beginTerm(): void {
    const { clients, clock, counters, history, log } = this.parts;
    const { term } = this.rules;
    this.parts.promote();
    this.pastOffsets.fill(0);
    this.ownLimit = NO_OFFSET;
    const resumeInput = (client: Client) => clients.resumeLater(client);
    const ping = () => void this.ping();
    this.hold(new HeldOutput({ clock, counters, history, ping, resumeInput }));
    log.notice(`Term ${term} of the synchronous group begins at offset ${history.offset}.`);
  }

  private endTerm(why: string): void {
    const { clients, log, propagation, role, watches } = this.parts;
    const held = this.held!;
    this.release();
    // Other masters may change any key before this one has a term again.
    watches.breakAll();
    // The rest of a read that runs in slices could not be confirmed.
    for (const client of clients.all()) {
      const { command, kind } = client.blockedBy ?? {};
      if (kind === 'async' && command !== undefined && isDataCommand(command)) held.mark(client);
    }
    const closed = held.abandon();
    this.parts.onDeposed();
    this.hold(undefined);
    this.commands.suspend();
    this.isWorking = false;
    propagation.propagatePending();
    role.standBy();
    this.parts.onRole();
    log.warning(`Term ${this.rules.term} of the synchronous group has ended. ${why}`);
    if (closed > 0) log.warning(`${closing(closed)} in that term.`);
  }

  /** Marks the output that does not come from a command's first run. */
  private hold(held: HeldOutput | undefined): void {
    const { pushes, resumed } = this.parts.execution;
    this.held = held;
    pushes.beforePush =
      held &&
      ((client) => {
        if ((client.flags & ClientFlag.Monitor) === 0) held.mark(client);
      });
    resumed.beforeResume =
      held &&
      ((client, command) => {
        if (isDataCommand(command) || command.has(Trait.RunsTransaction)) held.markCommand(client);
      });
  }

  private fetch(source: Seat<MemberLink> | undefined): void {
    const { link, log, turn } = this.parts;
    link.leave();
    turn.schedule();
    if (source === undefined) return;
    log.notice(`Fetching newer data from seat ${source.report.seat} (${source.link.name}).`);
    if (!this.rules.own.isIntact && this.rules.own.hasKeys) log.warning(UNDOES_RESTORE);
    link.follow(source.link.address);
  }

  private ping(): number {
    const { history, stream } = this.parts;
    stream.append(PING);
    return history.offset;
  }
}

export function acknowledges({ acknowledged }: Seat<MemberLink>): boolean {
  return acknowledged !== undefined;
}

function closing(count: number): string {
  return `Closing ${count} ${count === 1 ? 'client' : 'clients'} whose output was not confirmed`;
}
