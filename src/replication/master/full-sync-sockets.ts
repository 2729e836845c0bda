/** Full synchronization without a file: the snapshot goes to all replicas at once, as it is made. */
import { ChunkWriter } from '../../persistence/rdb/chunk-writer.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import { type RdbSettingsParts, streamedRdb } from '../../server/persistence/rdb/settings.js';
import { type Copy, SIGUSR1, type Snapshots } from '../../server/persistence/snapshots.js';
import type { ReplicationCounters } from '../counters.js';
import type { Replica } from './replica.js';
import { SocketTransfer } from './socket-transfer.js';

/** Random bytes of the mark that tells of a snapshot's end. */
const MARK_BYTES = 20;

export interface FullSyncSocketsParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly counters: ReplicationCounters;
  readonly log: Log;
  readonly rdb: RdbSettingsParts;
  readonly snapshots: Snapshots;
  /** So many random bytes, as hexadecimal digits. */
  randomHex(bytes: number): string;
  /** A replica has been sent all. */
  onSent(replica: Replica): void;
  /** The snapshot was ended before its time: these have got a part of it. */
  onBroken(replicas: Iterable<Replica>): void;
}

/** A snapshot on its way; without `copy`, all of it is made. */
interface Sending {
  readonly transfer: SocketTransfer;
  copy: Copy | undefined;
}

export class FullSyncSockets {
  /** The one that is made, and those whose last bytes wait for a slow replica. */
  private readonly sendings = new Set<Sending>();

  constructor(private readonly parts: FullSyncSocketsParts) {}

  /**
   * Begins with a snapshot for replicas that want the same.
   * @param version of RDB that they read @param filter undefined: they want all
   */
  begin(replicas: readonly Replica[], version: number, filter: Replica['filter']): void {
    const { log, rdb, snapshots } = this.parts;
    const format = streamedRdb(rdb, version, filter);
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
    // Without keys there is nothing to walk through.
    const out = new ChunkWriter(false);
    format.begin(out);
    format.end(out);
    transfer.write(out);
    transfer.end();
  }

  /** The replica is gone. */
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

  /** Once a second: lets go who takes nothing, for all others wait for it. */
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
    const { clock, counters, onSent, randomHex } = this.parts;
    const transfer = new SocketTransfer(replicas, randomHex(MARK_BYTES), {
      now: () => clock.monotonicNow(),
      onRoom: () => sending.copy?.resume(),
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
