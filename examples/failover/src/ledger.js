/**
 * A ledger of payments on a master that Sentinels monitor. It continues through a failover.
 *
 * If a connection breaks, a client cannot know whether its last write was applied. So each payment
 * is a hash field named by its ID, and writing it again is harmless.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';

const RETRY_DELAY_MS = 100;
const REPLICATION_TIMEOUT_MS = 1000;
const SOCKET_TIMEOUT_MS = 3000;
const COMMAND_TIMEOUT_MS = 5000;

export class Ledger {
  #redis;
  #patienceMs;

  /** An operation is retried for `patienceMs`. `onError` gets the errors of the connection. */
  constructor({ sentinels, name, patienceMs = 30_000, onError = console.error }) {
    this.#patienceMs = patienceMs;
    this.#redis = new Redis({
      sentinels,
      name,
      // A frozen master closes no connection.
      socketTimeout: SOCKET_TIMEOUT_MS,
      // A master that was demoted refuses writes.
      reconnectOnError: (error) => error.message.startsWith('READONLY'),
      // ioredis would resend a WAIT without the write before it, which would then confirm nothing.
      maxRetriesPerRequest: 0,
      commandTimeout: COMMAND_TIMEOUT_MS,
      sentinelCommandTimeout: COMMAND_TIMEOUT_MS,
    }).on('error', onError);
  }

  /** Resolves once a replica has the payment too. After a rejection, it may have been recorded. */
  record(account, paymentId, cents) {
    return this.#retry(async () => {
      const [, replicas] = await Promise.all([
        this.#redis.hset(`payments:${account}`, paymentId, cents),
        this.#redis.wait(1, REPLICATION_TIMEOUT_MS),
      ]);
      if (replicas === 0) throw new Error('No replica has confirmed the payment');
    });
  }

  async balance(account) {
    const amounts = await this.#retry(() => this.#redis.hvals(`payments:${account}`));
    return amounts.reduce((sum, cents) => sum + Number(cents), 0);
  }

  close() {
    this.#redis.disconnect();
  }

  async #retry(operation) {
    const deadlineMs = Date.now() + this.#patienceMs;
    for (;;) {
      try {
        return await operation();
      } catch (error) {
        if (Date.now() >= deadlineMs) throw error;
        await sleep(RETRY_DELAY_MS);
      }
    }
  }
}
