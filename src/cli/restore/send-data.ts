/** Sends the data of SOURCE as ordinary commands, which the server passes on to its AOF and its replicas. */
import type { Database } from '../../keyspace/database.js';
import { CommandError, optional } from '../../server/network/link.js';
import { quoteBytes } from '../../text/quote.js';
import { evictedKeys } from '../../transfer/evictions.js';
import { keyList, keys } from '../client/transfer/transfer.js';
import { RESTORE_FLUSH } from './aof-history.js';
import type { Report } from './report.js';
import type { SourceData } from './source-data.js';
import type { Request, Target } from './target.js';

const RESTORE = Buffer.from('RESTORE');
const ABSTTL = Buffer.from('ABSTTL');
const REPLACE = Buffer.from('REPLACE');
const MAX_EXAMPLES = 10;
const REPLICA_WAIT_MS = 5000;
/** What a merge leaves alone, and a key that has expired before its BLESS. */
const HARMLESS = /^(BUSYKEY|ERR Library '.*' already exists|ERR no such key)/;

export class Sender {
  private restored = 0;
  private readonly total: number;
  private failed = 0;
  private readonly failures: string[] = [];

  constructor(
    private readonly target: Target,
    private readonly data: SourceData,
    private readonly merges: boolean,
    private readonly report: Report,
  ) {
    this.total = data.keyCount;
  }

  /** @returns whether all data has arrived @throws CommandError if the restore has stopped half-way */
  async send(): Promise<boolean> {
    const { data, report, target } = this;
    report.bar.restart('Restoring');
    if (!this.merges) {
      await target.command(...RESTORE_FLUSH);
      await target.command('FUNCTION', 'FLUSH');
    }
    await this.sendAll(data.functions.map((code) => ['FUNCTION', 'LOAD', code]));
    // An index that exists before its documents is complete when they have arrived.
    await this.sendAll(data.moduleRequests);
    for (const db of data.databases) await this.sendKeys(db);
    await this.awaitReplicas();
    const evicted = (await evictedKeys(target)) - target.number('evicted_keys');
    report.say(`Restored ${keys(this.restored)} to ${target.address}.`);
    for (const text of keyList(`Refused by the server: ${this.failed}`, this.failed, this.failures))
      report.warn(text);
    if (evicted > 0)
      report.warn(`The server has evicted ${keys(evicted)}. Raise maxmemory, and restore again.`);
    return this.failed === 0 && evicted <= 0;
  }

  private async sendKeys(db: Database): Promise<void> {
    const { data, report, target } = this;
    const flags = this.merges ? [ABSTTL] : [ABSTTL, REPLACE];
    const blessings: Request[] = [];
    await target.command('SELECT', db.index);
    await target.pipeline(
      data.keysOf(db),
      ({ expiry, name, payload }) => [RESTORE, name, expiry, payload, ...flags],
      (reply, { isBlessed, name }) => {
        if (reply instanceof Error) this.fail(`${quoteBytes(name)} in database ${db.index}`, reply);
        else {
          this.restored++;
          if (isBlessed) blessings.push(['BLESS', 'SET', name, 'NO-EVICT']);
        }
        report.bar.show(this.restored / this.total);
      },
    );
    await this.sendAll(blessings);
  }

  private sendAll(requests: readonly Request[]): Promise<void> {
    return this.target.pipeline(
      requests,
      (request) => request,
      (reply, [name]) => {
        if (reply instanceof Error) this.fail(String(name), reply);
      },
    );
  }

  /** One bad value must not keep the others out. An error such as READONLY or OOM would meet them all. */
  private fail(what: string, { message }: Error): void {
    if (HARMLESS.test(message)) return;
    const error = new CommandError(message);
    if (error.code !== 'ERR' && /^[A-Z]+$/.test(error.code)) throw error;
    if (this.failed++ < MAX_EXAMPLES) this.failures.push(`${what}: ${message}`);
  }

  private async awaitReplicas(): Promise<void> {
    const { report, target } = this;
    const count = target.replicaCount;
    if (count === 0) return;
    const done = await optional(target.command('WAIT', count, REPLICA_WAIT_MS));
    if (done !== null && Number(done) < count)
      report.warn(`Only ${done} of ${count} replicas have confirmed the data so far.`);
  }
}
