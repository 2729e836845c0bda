/**
 * Forked debugging sessions (SCRIPT DEBUG YES). The script runs on a copy of the dataset, so its
 * writes are discarded and other clients are served meanwhile. Redis forks a child process for each
 * session (ldbStartSession in eval.c); respd starts a second server in the same process.
 *
 *     the client ──EVAL──> blocks while all keys are copied, one slice per turn
 *                             │
 *                             v
 *                a second server in this process, with those keys and one client; it has no
 *                network, no disk and no cron
 *                             │
 *     the client <──bytes──> that one client, whose script is debugged (debug-session.ts)
 *                             │
 *     when the session ends, the second server stops and the client's connection is closed
 *
 * The copy takes as much memory as the dataset. It is made as a snapshot, so no session can start
 * while another snapshot is in progress.
 */
import type { Duplex } from 'node:stream';
import { UsageField } from '../../formats/rdb/entry-encoder.js';
import { KeyspaceSink } from '../../formats/snapshot/keyspace-sink.js';
import { RdbFormat } from '../../formats/snapshot/rdb-format.js';
import { counterDecayMinutes, isLfuPolicy } from '../../keyspace/access-clock.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { ModuleLoaders } from '../../keyspace/module/module-value.js';
import type { Args } from '../../resp/args.js';
import type { BlockReason } from '../api/client.js';
import type { Clock } from '../api/clock.js';
import type { Config } from '../api/config.js';
import type { Log } from '../api/log.js';
import type { Client } from '../clients/client.js';
import { streamPair } from '../stream-pair.js';

/** The second server, which runs one debugging session. */
export interface ForkedServer {
  readonly keyspace: Keyspace;
  /** Accepts a connection with the same user, database and protocol version as `client`. */
  join(stream: Duplex, client: Client): void;
  stop(): void;
}

/** What a session needs of the server's snapshots (persistence/snapshots.ts). */
interface Snapshots {
  readonly active: string | undefined;
  copy(request: {
    kind: 'fork';
    format: RdbFormat;
    sink: KeyspaceSink;
    onEnd(isWhole: boolean): void;
  }): { kill(): void };
}

export interface DebugForksParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly log: Log;
  readonly moduleLoaders: ModuleLoaders;
  readonly snapshots: Snapshots;
  /** Creates an empty server. */
  fork(): ForkedServer;
}

export class DebugForks {
  private readonly sessions = new Set<DebugFork>();

  constructor(private readonly parts: DebugForksParts) {}

  /**
   * Blocks the client for the whole session. Its connection is closed when the session ends.
   * @param request the EVAL request to debug
   * @returns false if a snapshot is in progress, in which case no session starts
   */
  begin(client: Client, request: Args): boolean {
    if (this.parts.snapshots.active !== undefined) return false;
    const session = new DebugFork(client, request, this.parts, () => this.sessions.delete(session));
    this.sessions.add(session);
    client.block(session);
    return true;
  }

  /** Ends all sessions, at shutdown. */
  stop(): void {
    for (const session of this.sessions) session.end();
  }
}

class DebugFork implements BlockReason {
  readonly kind = 'async';
  private readonly server: ForkedServer;
  /** The two ends of the in-memory connection: the client's side and the second server's. */
  private readonly near: Duplex;
  private readonly far: Duplex;
  private readonly stopCopy: () => void;
  private hasEnded = false;

  constructor(
    private readonly client: Client,
    request: Args,
    private readonly parts: DebugForksParts,
    private readonly onEnd: () => void,
  ) {
    this.server = parts.fork();
    [this.near, this.far] = streamPair();
    this.near.on('data', (bytes: Buffer) => client.queueReply([bytes]));
    this.near.on('end', () => this.end());
    // Buffered until the second server has its data and reads it.
    this.near.write(request.encode());
    this.stopCopy = this.copy();
  }

  onInput(bytes: Buffer): void {
    this.near.write(Buffer.from(bytes));
  }

  onClose(): void {
    this.end();
  }

  end(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.stopCopy();
    this.near.destroy();
    this.server.stop();
    this.client.close(true);
    this.onEnd();
  }

  /** Starts copying the dataset. @returns a function that cancels the copy */
  private copy(): () => void {
    const { clock, config, log, moduleLoaders, snapshots } = this.parts;
    const { values } = config;
    const countsUses = isLfuPolicy(values['maxmemory-policy']);
    const format = new RdbFormat({
      usage: countsUses ? UsageField.Freq : UsageField.Idle,
      lfuDecayMinutes: counterDecayMinutes(values),
      // An EVAL script cannot call functions, so no libraries are copied.
      functions: [],
      auxFields: [],
    });
    const sink = new KeyspaceSink({
      keyspace: this.server.keyspace,
      moduleLoaders,
      now: clock.now(),
      countsUses,
    });
    const onEnd = (isWhole: boolean) => {
      const { fault } = sink;
      if (isWhole && fault === undefined) {
        this.server.join(this.far, this.client);
        return;
      }
      if (fault !== undefined) {
        log.warning(`The data could not be copied for a debugging session: ${fault.message}`);
      }
      this.end();
    };
    const copy = snapshots.copy({ kind: 'fork', format, sink, onEnd });
    return () => copy.kill();
  }
}
