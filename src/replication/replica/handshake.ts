/**
 * The replica's side of the replication handshake (Redis: `syncWithMaster`). Each step waits for
 * one reply:
 *
 *     ping          PING                                        +PONG, or an authentication error
 *     bus           in cluster mode, before a password          the master's PONG on the cluster bus
 *     auth          AUTH [user] password        pipelined       +OK; an error is fatal
 *     port          REPLCONF listening-port …        │          +OK, or an error from an old master
 *     address       REPLCONF ip-address …            │          likewise
 *     version       REPLCONF version … capa respd    │          likewise; only Valkey and respd know it
 *     capabilities  REPLCONF capa eof capa psync2 ───┘          likewise
 *     identity      CLUSTER MYID, in cluster mode only          the node ID; on error, confirm over the bus
 *     group         REPLCONF group-join, in a synchronous group   repeated until the master admits this member
 *     history       REPLCONF check-history, if it has keys      whether the master has lost this replica's data
 *     psync         PSYNC id offset                             +FULLRESYNC id offset | +CONTINUE [id]
 *
 * The class does no I/O: it takes reply lines, emits requests, and returns the outcome for the last
 * line.
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/ and the
 * behavior of Redis 7.2.
 */
import { encodeRequest } from '../../resp/encode-request.js';
import type { Log } from '../../server/api/log.js';
import type { StreamPosition } from '../../server/api/replication/replication.js';
import { NO_QUESTION } from '../history-check.js';
import type { DataGuard } from './data-guard.js';

/** A replication ID and offset, as used by PSYNC. */
export type PsyncPosition = Pick<StreamPosition, 'id' | 'offset'>;

/**
 * The cluster node to replicate. It is verified, because another node may have taken over its
 * address.
 */
export interface MasterIdentity {
  readonly nodeId: string;
  /** This node's own ID, by which SHUTDOWN FAILOVER on the master names its successor. */
  readonly replicaId: string;
  /** Calls back only if that node shows on the cluster bus that it is still at this address. */
  confirm(onConfirmed: () => void): void;
  /** Called after a full sync from that node, before its replication stream is applied. */
  onFullSync(): void;
  /** Whether this node would hold an election if that one yielded. */
  canReplace(): boolean;
}

/** After 'alone', the member follows a server that is in no group. */
export type GroupOutcome = 'again' | 'admitted' | 'alone' | { readonly refusal: string };

/** The step of a member of a synchronous group (group/handshake-steps.ts). */
export interface GroupStep {
  request(): Buffer;
  take(line: string): GroupOutcome;
  takesSnapshot(offset: number): boolean;
}

/** The values that this replica sends in the handshake. */
export interface ReplicaFacts {
  /**
   * Credentials for AUTH. An empty user means the default user; with an empty password, AUTH is
   * skipped.
   */
  readonly user: Uint8Array;
  readonly password: Uint8Array;
  /** The announced port and IP. If `address` is empty, the master uses the connection's. */
  readonly port: number;
  readonly address: string;
  /** The position for PSYNC. Undefined to request a full sync. */
  readonly position: PsyncPosition | undefined;
  /** Whether to send PSYNC … FAILOVER, which promotes the other server. */
  readonly isFailover: boolean;
  readonly group?: GroupStep | undefined;
  readonly guard?: Pick<DataGuard, 'needsSupport' | 'question' | 'refusal' | 'unsupported'>;
}

export type HandshakeEnd =
  /**
   * A snapshot follows, then the stream from `from`. That is undefined after a fallback to SYNC.
   */
  | { readonly kind: 'full'; readonly from: PsyncPosition | undefined }
  /** The stream continues, possibly under a new replication ID. */
  | { readonly kind: 'partial'; readonly id: string | undefined }
  | { readonly kind: 'failed' }
  /** This replica keeps its data. */
  | { readonly kind: 'refused'; readonly reason: string }
  /** The target of a FAILOVER has refused to become the master. */
  | { readonly kind: 'rejected' };

type Step =
  | 'ping'
  | 'bus'
  | 'auth'
  | 'port'
  | 'address'
  | 'version'
  | 'capabilities'
  | 'identity'
  | 'group'
  | 'history'
  | 'history-support'
  | 'psync';

/**
 * The newest Valkey whose RDB format respd reads. With a lower version, or none, Valkey 9 refuses to send hashes
 * whose fields have a TTL.
 */
const READS_VALKEY = '9.2.0';
/** A member's first request, in place of PING. By this, a server at `maxclients` knows to let it in. */
export const MEMBER_GREETING = encodeRequest('REPLCONF', 'capa', 'member');
const FAILED: HandshakeEnd = { kind: 'failed' };
const REJECTED: HandshakeEnd = { kind: 'rejected' };
const OLD_SNAPSHOT =
  'Refusing a snapshot from before this member was admitted. Waiting for the next one.';
const FULL_RESYNC = /^\+FULLRESYNC ([0-9a-zA-Z]{40}) (\d+)$/;
const CONTINUE = /^\+CONTINUE(?:\s+([0-9a-zA-Z]{40}))?\s*$/;
/** Replies to PING that only mean that AUTH is needed. The handshake continues. */
const WANTS_LOGIN = /^-(NOAUTH|NOPERM|ERR operation not permitted)/;
/** Temporary errors of PSYNC: retry later, rather than fall back to SYNC. */
const NOT_YET = /^-(NOMASTERLINK|LOADING|MASTERDOWN|BUSY)\b/;

export class Handshake {
  private step: Step = 'ping';
  /** Whether a member of a synchronous group has agreed to this sync. */
  private isAdmitted = false;

  constructor(
    private readonly facts: ReplicaFacts,
    private readonly log: Log,
    private readonly send: (bytes: Buffer) => void,
    private readonly identity?: MasterIdentity,
  ) {}

  begin(): void {
    this.send(this.facts.group === undefined ? encodeRequest('PING') : MEMBER_GREETING);
  }

  /**
   * Processes the master's next line. @returns the outcome, or undefined if the handshake continues
   */
  line(line: string): HandshakeEnd | undefined {
    switch (this.step) {
      case 'ping':
        return this.pinged(line);
      case 'bus':
        this.log.warning(`Unexpected data from master before AUTH: '${line}'`);
        return FAILED;
      case 'auth':
        if (line.startsWith('-')) {
          const failure = `Unable to AUTH to MASTER: ${line}`;
          if (this.facts.group !== undefined) return this.refuse(`${failure} Check masterauth.`);
          this.log.warning(failure);
          return FAILED;
        }
        this.step = 'port';
        return undefined;
      case 'port':
        this.tellUnknown('listening-port', line);
        this.step = this.facts.address === '' ? 'version' : 'address';
        return undefined;
      case 'address':
        this.tellUnknown('ip-address', line);
        this.step = 'version';
        return undefined;
      case 'version':
        this.step = 'capabilities';
        return undefined;
      case 'capabilities':
        this.tellUnknown('capa', line);
        this.askIdentity();
        return undefined;
      case 'identity':
        return this.identified(line, this.identity!);
      case 'group':
        return this.joined(line, this.facts.group!);
      case 'history':
      case 'history-support':
        return this.checked(line);
      case 'psync':
        return this.answered(line);
    }
  }

  private pinged(line: string): HandshakeEnd | undefined {
    const { facts, identity, log } = this;
    if (!line.startsWith('+') && !WANTS_LOGIN.test(line)) {
      log.warning(`Error reply to PING from master: '${line}'`);
      return FAILED;
    }
    log.notice('Master replied to PING, replication can continue...');
    if (identity === undefined || facts.password.length === 0) this.introduce();
    else {
      this.step = 'bus';
      log.notice(`Waiting for ${identity.nodeId} on the cluster bus before sending masterauth.`);
      identity.confirm(() => this.introduce());
    }
    return undefined;
  }

  private introduce(): void {
    const { facts, identity } = this;
    this.step = facts.password.length > 0 ? 'auth' : 'port';
    this.send(Buffer.concat(introduction(facts, identity)));
  }

  /** Logs a REPLCONF option that the master does not support, which is not fatal. */
  private tellUnknown(option: string, line: string): void {
    if (!line.startsWith('-')) return;
    this.log.notice(`(Non critical) Master does not understand REPLCONF ${option}: ${line}`);
  }

  private askIdentity(): void {
    const { group } = this.facts;
    this.step = group === undefined ? 'identity' : 'group';
    if (group !== undefined) this.send(group.request());
    else if (this.identity === undefined) this.checkHistory();
    else this.send(encodeRequest('CLUSTER', 'MYID'));
  }

  private joined(line: string, group: GroupStep): HandshakeEnd | undefined {
    const outcome = group.take(line);
    if (typeof outcome !== 'string') {
      const end = this.refuse(outcome.refusal);
      return this.facts.isFailover ? REJECTED : end;
    }
    this.isAdmitted = outcome === 'admitted';
    if (outcome === 'again') this.send(group.request());
    else if (outcome === 'alone') this.checkHistory();
    else this.sendPsync();
    return undefined;
  }

  private refuse(reason: string): HandshakeEnd {
    this.log.warning(reason);
    return { kind: 'refused', reason };
  }

  /** The node ID is a bulk string, so the reply has two lines. */
  private identified(line: string, { confirm, nodeId }: MasterIdentity): HandshakeEnd | undefined {
    const { log } = this;
    if (line === nodeId) this.checkHistory();
    else if (line.startsWith('-')) {
      log.notice(
        `Master refuses CLUSTER MYID (${line}). Waiting for ${nodeId} on the cluster bus.`,
      );
      confirm(() => this.checkHistory());
    } else if (!line.startsWith('$')) {
      log.warning(`Node ${line} answers at the address of master ${nodeId}: not syncing with it.`);
      return FAILED;
    }
    return undefined;
  }

  private checkHistory(): void {
    const { guard } = this.facts;
    const question = guard?.question();
    this.step = question === undefined ? 'history-support' : 'history';
    if (question === undefined && !guard?.needsSupport) this.sendPsync();
    else this.send(encodeRequest('REPLCONF', 'check-history', question ?? NO_QUESTION));
  }

  private checked(line: string): HandshakeEnd | undefined {
    const guard = this.facts.guard!;
    if (NOT_YET.test(line)) return FAILED;
    if (line.startsWith('-ERR')) guard.unsupported();
    const refusal = this.step === 'history' ? guard.refusal(line) : undefined;
    if (refusal !== undefined) return this.refuse(refusal);
    this.sendPsync();
    return undefined;
  }

  private sendPsync(): void {
    const { position } = this.facts;
    // A join has already promoted the other member.
    const isFailover = this.facts.isFailover && !this.isAdmitted;
    const { log } = this;
    this.step = 'psync';
    if (position === undefined) {
      log.notice('Partial resynchronization not possible (no cached master)');
      this.send(encodeRequest('PSYNC', '?', '-1'));
      return;
    }
    const from = String(position.offset + 1);
    log.notice(`Trying a partial resynchronization (request ${position.id}:${from}).`);
    this.send(encodeRequest('PSYNC', position.id, from, ...(isFailover ? ['FAILOVER'] : [])));
  }

  private answered(line: string): HandshakeEnd | undefined {
    const { facts, log } = this;
    // An empty line is a keepalive while the master prepares the sync.
    if (line === '') return undefined;
    const full = FULL_RESYNC.exec(line);
    if (full !== null) {
      const from = { id: full[1]!, offset: Number(full[2]) };
      log.notice(`Full resync from master: ${from.id}:${from.offset}`);
      if (facts.group?.takesSnapshot(from.offset) === false) return this.refuse(OLD_SNAPSHOT);
      return { kind: 'full', from };
    }
    const partial = CONTINUE.exec(line);
    if (partial !== null && facts.position !== undefined) {
      log.notice('Successful partial resynchronization with master.');
      return { kind: 'partial', id: partial[1] };
    }
    if (NOT_YET.test(line)) {
      log.notice(`Master is currently unable to PSYNC but should be in the future: ${line}`);
      return facts.isFailover ? REJECTED : FAILED;
    }
    if (facts.isFailover) return REJECTED;
    return this.refused(line);
  }

  /** Falls back to SYNC, for a master that does not support PSYNC or denies it to this user. */
  private refused(line: string): HandshakeEnd {
    const { log } = this;
    // SYNC gives no offset, without which a member has no position.
    if (!line.startsWith('-') || this.isAdmitted) {
      log.warning(`Unexpected reply to PSYNC from master: ${line}`);
      return FAILED;
    }
    log.notice(`Master does not support PSYNC or is in error state (reply: ${line})`);
    log.notice('Retrying with SYNC...');
    this.send(Buffer.from('SYNC\r\n'));
    return { kind: 'full', from: undefined };
  }
}

/** The pipelined requests: AUTH and the REPLCONFs. */
function introduction(
  { address, password, port, user }: ReplicaFacts,
  identity?: MasterIdentity,
): Buffer[] {
  const requests: Buffer[] = [];
  if (password.length > 0) {
    requests.push(encodeRequest('AUTH', ...(user.length > 0 ? [user] : []), password));
  }
  requests.push(encodeRequest('REPLCONF', 'listening-port', String(port)));
  if (address !== '') requests.push(encodeRequest('REPLCONF', 'ip-address', address));
  // Last in its request, because a master stops at the first option that it does not know.
  const nodeId = identity === undefined ? [] : ['set-cluster-node-id', identity.replicaId];
  requests.push(encodeRequest('REPLCONF', 'version', READS_VALKEY, 'capa', 'respd', ...nodeId));
  requests.push(encodeRequest('REPLCONF', 'capa', 'eof', 'capa', 'psync2'));
  return requests;
}
