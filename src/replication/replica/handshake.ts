/**
 * What a replica and its master say to each other before data come. Each step has a name, and each waits
 * for one line:
 *
 *     ping          PING                                        +PONG, or: log in first
 *     auth          AUTH [user] password        sent together   +OK, or the end
 *     port          REPLCONF listening-port …        │          +OK, or an old master's error
 *     address       REPLCONF ip-address …            │          the same
 *     version       REPLCONF version … capa respd    │          the same: only Valkey and respd know it
 *     capabilities  REPLCONF capa eof capa psync2 ───┘          the same
 *     identity      CLUSTER MYID, in a cluster only             the master's node id; an error: ask the bus
 *     psync         PSYNC id offset                             +FULLRESYNC id offset | +CONTINUE [id]
 *
 * It knows no connection: lines go in, requests come out, and the last line gives the outcome.
 *
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/ and what Redis 7.2
 * sends and takes.
 */
import { encodeRequest } from '../../resp/encode-request.js';
import type { Log } from '../../server/api/log.js';
import type { StreamPosition } from '../../server/api/replication.js';

/** What to ask a master for: the data are those of this place in a history. */
export type HistoryPlace = Pick<StreamPosition, 'id' | 'offset'>;

/** The cluster node that is to be replicated. Another node may have taken over its address. */
export interface MasterIdentity {
  readonly nodeId: string;
  /** Calls back once that node has shown on the cluster bus that it is still at this address; else never. */
  confirm(onConfirmed: () => void): void;
}

/** What this replica tells of itself. */
export interface ReplicaFacts {
  /** For AUTH; empty: the default user, and no password at all. */
  readonly user: Uint8Array;
  readonly password: Uint8Array;
  /** Where clients reach it. An empty address: the one that it connects from. */
  readonly port: number;
  readonly address: string;
  /** How far its data have come; undefined: they are of no history. */
  readonly position: HistoryPlace | undefined;
  /** Whether the master is to become one only by this request (FAILOVER). */
  readonly isFailover: boolean;
}

export type HandshakeEnd =
  /** A snapshot comes, and then the stream from there on. No id: from a master without PSYNC. */
  | { readonly kind: 'full'; readonly from: HistoryPlace | undefined }
  /** The stream goes on where it was left; the history may have another name from there on. */
  | { readonly kind: 'partial'; readonly id: string | undefined }
  | { readonly kind: 'failed' }
  /** The replica that was to be the master won't. */
  | { readonly kind: 'rejected' };

type Step =
  | 'ping'
  | 'auth'
  | 'port'
  | 'address'
  | 'version'
  | 'capabilities'
  | 'identity'
  | 'psync';

/**
 * The newest Valkey whose RDB format respd reads. With a lower version, or none, Valkey 9 refuses to send hashes
 * whose fields have a TTL.
 */
const READS_VALKEY = '9.0.0';
const FAILED: HandshakeEnd = { kind: 'failed' };
const REJECTED: HandshakeEnd = { kind: 'rejected' };
const FULL_RESYNC = /^\+FULLRESYNC ([0-9a-zA-Z]{40}) (\d+)$/;
const CONTINUE = /^\+CONTINUE(?:\s+([0-9a-zA-Z]{40}))?\s*$/;
/** Before a master has answered it wants a password: it is one. */
const WANTS_LOGIN = /^-(NOAUTH|NOPERM|ERR operation not permitted)/;
/** It will be able to later. */
const NOT_YET = /^-(NOMASTERLINK|LOADING|MASTERDOWN)\b/;

export class Handshake {
  private step: Step = 'ping';

  constructor(
    private readonly facts: ReplicaFacts,
    private readonly log: Log,
    private readonly send: (bytes: Buffer) => void,
    private readonly identity?: MasterIdentity,
  ) {}

  begin(): void {
    this.send(encodeRequest('PING'));
  }

  /** Takes the master's next line. @returns how it has ended; undefined: it goes on */
  line(line: string): HandshakeEnd | undefined {
    switch (this.step) {
      case 'ping':
        return this.pinged(line);
      case 'auth':
        if (line.startsWith('-')) {
          this.log.warning(`Unable to AUTH to MASTER: ${line}`);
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
      case 'psync':
        return this.answered(line);
    }
  }

  private pinged(line: string): HandshakeEnd | undefined {
    const { log, facts } = this;
    if (!line.startsWith('+') && !WANTS_LOGIN.test(line)) {
      log.warning(`Error reply to PING from master: '${line}'`);
      return FAILED;
    }
    log.notice('Master replied to PING, replication can continue...');
    this.step = facts.password.length > 0 ? 'auth' : 'port';
    this.send(Buffer.concat(introduction(facts)));
    return undefined;
  }

  /** A master may not know what it is told; that is no obstacle. */
  private tellUnknown(option: string, line: string): void {
    if (!line.startsWith('-')) return;
    this.log.notice(`(Non critical) Master does not understand REPLCONF ${option}: ${line}`);
  }

  private askIdentity(): void {
    this.step = 'identity';
    if (this.identity === undefined) this.sendPsync();
    else this.send(encodeRequest('CLUSTER', 'MYID'));
  }

  /** The id is a bulk string: two lines. */
  private identified(line: string, { confirm, nodeId }: MasterIdentity): HandshakeEnd | undefined {
    const { log } = this;
    if (line === nodeId) this.sendPsync();
    else if (line.startsWith('-')) {
      log.notice(
        `Master refuses CLUSTER MYID (${line}). Waiting for ${nodeId} on the cluster bus.`,
      );
      confirm(() => this.sendPsync());
    } else if (!line.startsWith('$')) {
      log.warning(`Node ${line} answers at the address of master ${nodeId}: not syncing with it.`);
      return FAILED;
    }
    return undefined;
  }

  private sendPsync(): void {
    const { position, isFailover } = this.facts;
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
    // It is busy, and says so to keep the connection.
    if (line === '') return undefined;
    const full = FULL_RESYNC.exec(line);
    if (full !== null) {
      const from = { id: full[1]!, offset: Number(full[2]) };
      log.notice(`Full resync from master: ${from.id}:${from.offset}`);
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

  /** A master that has no PSYNC, or none for this user, may have SYNC. */
  private refused(line: string): HandshakeEnd {
    const { log } = this;
    if (!line.startsWith('-')) {
      log.warning(`Unexpected reply to PSYNC from master: ${line}`);
      return FAILED;
    }
    log.notice(`Master does not support PSYNC or is in error state (reply: ${line})`);
    log.notice('Retrying with SYNC...');
    this.send(Buffer.from('SYNC\r\n'));
    return { kind: 'full', from: undefined };
  }
}

/** All that needs no answer before the next is sent. */
function introduction({ address, password, port, user }: ReplicaFacts): Buffer[] {
  const requests: Buffer[] = [];
  if (password.length > 0) {
    requests.push(encodeRequest('AUTH', ...(user.length > 0 ? [user] : []), password));
  }
  requests.push(encodeRequest('REPLCONF', 'listening-port', String(port)));
  if (address !== '') requests.push(encodeRequest('REPLCONF', 'ip-address', address));
  requests.push(encodeRequest('REPLCONF', 'version', READS_VALKEY, 'capa', 'respd'));
  requests.push(encodeRequest('REPLCONF', 'capa', 'eof', 'capa', 'psync2'));
  return requests;
}
