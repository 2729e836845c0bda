/** What a member adds to the replication handshake: a join as a replica, or a fetch as the master. */

import type { GroupSeat } from '../../formats/group-seat.js';
import { encodeRequest } from '../../resp/encode-request.js';
import type { Log } from '../../server/api/log.js';
import type { GroupOutcome, GroupStep } from '../replica/handshake.js';
import { formatFetch, formatJoin, type JoinRequest, parseAnswer } from './state/messages.js';
import type { Goal, OwnState } from './state/own-state.js';

export interface JoinParts {
  readonly group: GroupSeat;
  readonly log: Log;
  readonly own: OwnState;
  readonly runId: string;
  readonly isFailover: boolean;
  /** Why group.conf could not be written. */
  fileError(): string | undefined;
  /** The other server has answered as a master of this group. */
  onAnswered(): void;
}

/** The replies of a server without the directive, and of one that lacks it. */
const NO_GROUP = /^-(NOGROUP|ERR Unrecognized REPLCONF option)/;
const NOT_IN_GROUP =
  'The master is in no synchronous group, or is not respd 0.10.0 or later. To follow it anyway, run ' +
  'CONFIG SET synchronous-group "" here.';

export abstract class Step implements GroupStep {
  /** Where the sync leads. Undefined until the other member has agreed to it. */
  goal: Goal | undefined = undefined;

  constructor(protected readonly own: OwnState) {}

  abstract request(): Buffer;
  abstract take(line: string): GroupOutcome;

  takesSnapshot(offset: number): boolean {
    return this.goal === undefined || this.own.takesSnapshot(this.goal, offset);
  }
}

export class Join extends Step {
  /** What the master has last said that it waits for. */
  reason: string | undefined = undefined;
  private accepted = 0;
  private isFailover: boolean;

  constructor(private readonly parts: JoinParts) {
    super(parts.own);
    this.isFailover = parts.isFailover;
  }

  /** Rule 2. The server applies nothing and expires nothing until it is admitted. */
  request(): Buffer {
    const { accepted, isFailover } = this;
    const { fileError, group, own, runId } = this.parts;
    const { hasKeys, id, isIntact, position, promise } = own;
    const report = { canSave: fileError() === undefined, hasKeys, id, isIntact, position, promise };
    const text = formatJoin({ ...group, ...report, accepted, isFailover, knowsIds: true, runId });
    return encodeRequest('REPLCONF', 'group-join', text);
  }

  take(line: string): GroupOutcome {
    const { fileError, log, onAnswered, own } = this.parts;
    const answer = parseAnswer(line);
    if (answer === undefined) return this.refused(line);
    this.isFailover = false;
    onAnswered();
    if (answer.kind === 'wait') {
      if (answer.reason !== this.reason) log.notice(`Waiting to be admitted. ${answer.reason}`);
      this.reason = answer.reason;
      return 'again';
    }
    if (answer.kind === 'offer' && own.accept(answer.term)) {
      this.accepted = answer.term;
      return 'again';
    }
    if (answer.kind === 'admit') this.goal = own.admit(answer.position, answer.id);
    if (this.goal === undefined)
      return { refusal: fileError() ?? `The master's answer ${line} is behind this member.` };
    log.notice(`Admitted to term ${this.goal.position.term} of the synchronous group.`);
    return 'admitted';
  }

  /** Rule 8. The replicas join the group before their master does. */
  private refused(line: string): GroupOutcome {
    const { log, own } = this.parts;
    if (!NO_GROUP.test(line)) return { refusal: `Cannot join the master: ${line.slice(1)}` };
    if (!own.isNew) return { refusal: NOT_IN_GROUP };
    log.warning('The master is in no synchronous group yet, so its replication is asynchronous.');
    return 'alone';
  }
}

/** Rule 4. */
export class Fetch extends Step {
  constructor(
    own: OwnState,
    private readonly source: JoinRequest,
  ) {
    super(own);
  }

  request(): Buffer {
    const { position, runId } = this.source;
    return encodeRequest('REPLCONF', 'group-fetch', formatFetch({ position: position!, runId }));
  }

  take(line: string): GroupOutcome {
    const cure = line.startsWith('-NOAUTH') ? ' The master needs masterauth too.' : '';
    if (line !== '+OK') return { refusal: `The member refuses the fetch: ${line.slice(1)}${cure}` };
    this.goal = this.own.fetch(this.source.position!);
    return 'admitted';
  }
}
