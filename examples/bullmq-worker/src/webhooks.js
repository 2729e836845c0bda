/** Delivers webhooks through a BullMQ queue, and retries those that may succeed later. */
const { Queue, UnrecoverableError, Worker } = require('bullmq');

const QUEUE = 'webhooks';
const ATTEMPTS = 4;
const DUPLICATE_WINDOW_MS = 60 * 60_000;
const REQUEST_TIMEOUT_MS = 10_000;

/** The first retry follows after `backoffMs`, and each later one waits twice as long. */
function createQueue(connection, { backoffMs = 30_000 } = {}) {
  return new Queue(QUEUE, {
    connection,
    defaultJobOptions: {
      attempts: ATTEMPTS,
      backoff: { type: 'exponential', delay: backoffMs },
      removeOnComplete: 1000,
      removeOnFail: 1000,
    },
  });
}

/** Adds a delivery, unless the event was added for this URL within the last hour. */
function enqueue(queue, url, event) {
  const deduplication = { id: `${event.id} ${url}`, ttl: DUPLICATE_WINDOW_MS };
  return queue.add('deliver', { url, event }, { deduplication });
}

function createWorker(connection, { fetch = globalThis.fetch } = {}) {
  async function deliver({ data: { url, event } }) {
    const { ok, status } = await fetch(url, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(event),
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    });
    if (ok) return status;
    const isTemporary = status >= 500 || status === 429;
    const message = `The receiver replied ${status}`;
    throw isTemporary ? new Error(message) : new UnrecoverableError(message);
  }
  return new Worker(QUEUE, deliver, { connection, concurrency: 10 });
}

module.exports = { ATTEMPTS, DUPLICATE_WINDOW_MS, QUEUE, createQueue, createWorker, enqueue };
