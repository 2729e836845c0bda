const { QueueEvents } = require('bullmq');
const { server } = require('respd/test');
const {
  ATTEMPTS,
  DUPLICATE_WINDOW_MS,
  QUEUE,
  createQueue,
  createWorker,
  enqueue,
} = require('../src/webhooks.js');

const RECEIVER = 'https://shop.example/hooks';
const EVENT = { id: 'order-17', type: 'order.paid' };

const connection = { url: process.env.REDIS_URL };
const fetch = jest.fn();
// BullMQ times a backoff by the worker's clock, not by the server's, so the tests shorten it.
const queue = createQueue(connection, { backoffMs: 10 });
const worker = createWorker(connection, { fetch });
const events = new QueueEvents(QUEUE, { connection });

beforeAll(() => Promise.all([queue, worker, events].map((each) => each.waitUntilReady())));
beforeEach(async () => {
  await server.reset();
  fetch.mockReset().mockResolvedValue(reply(200));
});
afterAll(() => Promise.all([queue, worker, events].map((each) => each.close())));

function reply(status) {
  return new Response(null, { status });
}

async function deliver() {
  const job = await enqueue(queue, RECEIVER, EVENT);
  return job.waitUntilFinished(events);
}

test('an event is posted to the receiver', async () => {
  await expect(deliver()).resolves.toBe(200);

  const request = expect.objectContaining({ method: 'POST', body: JSON.stringify(EVENT) });
  expect(fetch.mock.calls).toEqual([[RECEIVER, request]]);
});

test('a delivery is retried until the receiver is back', async () => {
  fetch.mockRejectedValueOnce(new TypeError('fetch failed')).mockResolvedValueOnce(reply(503));

  await expect(deliver()).resolves.toBe(200);
  expect(fetch).toHaveBeenCalledTimes(3);
});

test('a delivery fails after the last attempt', async () => {
  fetch.mockResolvedValue(reply(500));

  await expect(deliver()).rejects.toThrow('The receiver replied 500');
  expect(fetch).toHaveBeenCalledTimes(ATTEMPTS);
  expect(await queue.getFailedCount()).toBe(1);
});

test('a refused event is not retried', async () => {
  fetch.mockResolvedValue(reply(410));

  await expect(deliver()).rejects.toThrow('The receiver replied 410');
  expect(fetch).toHaveBeenCalledTimes(1);
});

test('a duplicate is dropped for an hour', async () => {
  await deliver();
  await deliver();
  expect(fetch).toHaveBeenCalledTimes(1);

  await server.advance(DUPLICATE_WINDOW_MS + 1000);
  await deliver();
  expect(fetch).toHaveBeenCalledTimes(2);
});
