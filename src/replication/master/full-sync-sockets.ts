/**
 * Diskless full sync: the snapshot is streamed to all waiting replicas while it is produced. Redis:
 * `rdbSaveToSlavesSockets`.
 */
import { Crc64 } from '../../formats/crc64.js';
import { ChunkWriter } from '../../formats/rdb/chunk-writer.js';
import {
  type RdbSettingsParts,
  type SyncEncoding,
  streamedRdb,
} from '../../persistence/rdb/settings.js';
import { type Copy, SIGUSR1, type Snapshots } from '../../persistence/snapshots.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import type { ReplicationCounters } from '../counters.js';
import type { Replica } from './replica.js';
import { SocketTransfer } from './socket-transfer.js';

/** Random bytes in the EOF marker. */
const MARK_BYTES = 20;

export interface FullSyncSocketsParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly counters: ReplicationCounters;
  readonly log: Log;
  readonly rdb: RdbSettingsParts;
  readonly snapshots: Snapshots;
  /** Random bytes, hex-encoded. */
  randomHex(bytes: number): string;
  /** The whole snapshot has been sent to the replica. */
  onSent(replica: Replica): void;
  /** The snapshot was aborted, and these replicas have received only a part of it. */
  onBroken(replicas: Iterable<Replica>): void;
}

/** A transfer in progress. `copy` is undefined once the snapshot has been fully produced. */
interface Sending {
  readonly transfer: SocketTransfer;
  copy: Copy | undefined;
}

export class FullSyncSockets {
  /** The transfer being produced, and earlier ones whose last bytes wait for a slow replica. */
  private readonly sendings = new Set<Sending>();

  constructor(private readonly parts: FullSyncSocketsParts) {}

  /**
   * Starts a snapshot for a group of replicas.
   * @param version the RDB version
   * @param filter their REPLCONF RDB-FILTER-ONLY; undefined for the whole data set
   */
  begin(replicas: readonly Replica[], encoding: SyncEncoding, filter: Replica['filter']): void {
    const { log, rdb, snapshots } = this.parts;
    const format = streamedRdb(rdb, encoding, filter);
    const sending = this.makeSending(replicas);
    this.sendings.add(sending);
    log.notice(`Background RDB transfer started by pid ${process.pid}`);
    const { transfer } = sending;
    if (filter === undefined) {
      const onEnd = (isWhole: boolean) => {
        if (!isWhole) this.broken(sending);
      };
      sending.copy = snapshots.copy({ kind: 'sync', format, sink: transfer, onEnd });
      return;
    }
    // A filtered snapshot has no keys, so it is written in one step.
    const out = new ChunkWriter(false);
    format.begin(out);
    format.end(out);
    transfer.write(out);
    transfer.end();
  }

  /** Handles a disconnected replica. */
  forget(replica: Replica): void {
    for (const sending of this.sendings) {
      const { copy, transfer } = sending;
      if (!transfer.remove(replica) || transfer.replicas.size > 0) continue;
      this.sendings.delete(sending);
      if (copy === undefined) continue;
      const { log } = this.parts;
      log.warning('Diskless rdb transfer, last replica dropped, killing fork child.');
      copy.kill();
    }
  }

  /**
   * Called once a second. Disconnects replicas that have stopped reading, because they stall the
   * others.
   */
  cron(): void {
    const { config, log } = this.parts;
    for (const { transfer } of this.sendings) {
      for (const { client, name } of [...transfer.stuck(config.values['repl-timeout'] * 1000)]) {
        log.warning(`Disconnecting timedout replica (full sync): ${name}`);
        client.close(false);
      }
    }
  }

  private makeSending(replicas: readonly Replica[]): Sending {
    const { clock, config, counters, onSent, randomHex } = this.parts;
    const crc = config.values.rdbchecksum ? new Crc64() : undefined;
    const transfer = new SocketTransfer(replicas, randomHex(MARK_BYTES), crc, {
      now: () => clock.monotonicNow(),
      onDrain: () => sending.copy?.resume(),
      onWhole: () => this.made(sending),
      onSent: (replica) => {
        if (transfer.replicas.size === 0) this.sendings.delete(sending);
        onSent(replica);
      },
      onBytes(count) {
        counters.outputBytes += count;
      },
    });
    const sending: Sending = { transfer, copy: undefined };
    return sending;
  }

  private made(sending: Sending): void {
    const { log } = this.parts;
    const { size } = sending.transfer.replicas;
    sending.copy = undefined;
    log.notice(`Diskless rdb transfer, done reading from pipe, ${size} replicas still up.`);
    log.notice('Background RDB transfer terminated with success');
  }

  private broken(sending: Sending): void {
    const { log, onBroken } = this.parts;
    sending.copy = undefined;
    log.warning(`Background transfer terminated by signal ${SIGUSR1}`);
    onBroken(sending.transfer.replicas);
  }
}
