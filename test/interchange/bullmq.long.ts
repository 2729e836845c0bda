/**
 * BullMQ on respd. BullMQ runs some fifty Lua scripts that share code, pack their arguments with
 * cmsgpack and store jobs in hashes, lists, sorted sets and streams. The same tests run on
 * redis-server, to distinguish a change in BullMQ from a bug in respd.
 * The tests wait for queue events, never for a fixed time.
 */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createServer } from '../../src/index.js';
import { HOSTED_SERVICES } from '../../src/server/config/hosted-services.js';
import { describeWithRedis, startRealRedis } from '../support/real-redis.js';

// The native addon of msgpackr, which BullMQ uses, is not installed.
process.env.MSGPACKR_NATIVE_ACCELERATION_DISABLED = 'true';

type Bullmq = typeof import('bullmq');
type Job = import('bullmq').Job;
type Processor = import('bullmq').Processor;
type WorkerOptions = Partial<import('bullmq').WorkerOptions>;

interface Target {
  readonly port: number;
  close(): Promise<void>;
}

function queueTests(start: () => Promise<Target>, prefix = 'bull'): void {
  let bullmq: Bullmq;
  let target: Target;
  let queue: import('bullmq').Queue;
  let events: import('bullmq').QueueEvents;
  let connection: { host: string; port: number };
  let queueCount = 0;
  const opened: { close(): Promise<unknown> }[] = [];

  beforeAll(async () => {
    bullmq = await import('bullmq');
    target = await start();
    connection = { host: '127.0.0.1', port: target.port };
  });

  afterAll(() => target?.close());

  beforeEach(async () => {
    const name = `queue-${++queueCount}`;
    queue = new bullmq.Queue(name, { connection, prefix });
    events = new bullmq.QueueEvents(name, { connection, prefix });
    opened.push(queue, events);
    await events.waitUntilReady();
  });

  afterEach(async () => {
    await Promise.all(opened.splice(0).map((each) => each.close()));
  });

  function work(processor: Processor, options: WorkerOptions = {}) {
    const worker = new bullmq.Worker(queue.name, processor, { connection, prefix, ...options });
    // Ignore errors from connections that are closed while blocked.
    worker.on('error', () => {});
    opened.push(worker);
    return worker;
  }

  /** Resolves when `count` jobs have completed. */
  function done(worker: ReturnType<typeof work>, count: number): Promise<Job[]> {
    const jobs: Job[] = [];
    return new Promise((resolve) => {
      worker.on('completed', (job) => {
        jobs.push(job);
        if (jobs.length === count) resolve(jobs);
      });
    });
  }

  it('runs a job and returns its result', async () => {
    const job = await queue.add('sum', { a: 1, b: 2, text: 'é\0"' });
    expect(await job.getState()).toBe('waiting');
    work(async ({ data }) => ({ sum: data.a + data.b, text: data.text }));
    expect(await job.waitUntilFinished(events)).toEqual({ sum: 3, text: 'é\0"' });
    expect(await job.getState()).toBe('completed');
    expect(await queue.getJobCounts('waiting', 'active', 'completed', 'failed')).toEqual({
      waiting: 0,
      active: 0,
      completed: 1,
      failed: 0,
    });
  });

  it('runs jobs without a priority first, then the others in priority order', async () => {
    await queue.addBulk([
      { name: 'c', data: {}, opts: { priority: 2 } },
      { name: 'd', data: {}, opts: { priority: 3 } },
      { name: 'a', data: {} },
      { name: 'b', data: {} },
    ]);
    const worker = work(async () => undefined);
    const names = (await done(worker, 4)).map(({ name }) => name);
    expect(names).toEqual(['a', 'b', 'c', 'd']);
  });

  it('does not run a delayed job early', async () => {
    const job = await queue.add('later', {}, { delay: 150 });
    expect(await job.getState()).toBe('delayed');
    const worker = work(async () => 'done');
    const [finished] = await done(worker, 1);
    expect(finished?.processedOn).toBeGreaterThanOrEqual(job.timestamp + 150);
    expect(await job.getState()).toBe('completed');
  });

  it('repeats a scheduled job up to its limit', async () => {
    const numbers: unknown[] = [];
    const worker = work(async (job) => {
      numbers.push(job.repeatJobKey);
    });
    const all = done(worker, 3);
    await queue.upsertJobScheduler('tick', { every: 50, limit: 3 }, { name: 'tick' });
    await all;
    expect(numbers).toEqual(['tick', 'tick', 'tick']);
    await queue.removeJobScheduler('tick');
    expect(await queue.getJobSchedulersCount()).toBe(0);
  });

  it('retries a failing job, then keeps it with the failure reason', async () => {
    let attempts = 0;
    work(async () => {
      throw new Error(`attempt ${++attempts}`);
    });
    const job = await queue.add('bad', {}, { attempts: 3, backoff: { type: 'fixed', delay: 10 } });
    await expect(job.waitUntilFinished(events)).rejects.toThrow('attempt 3');
    const [failed] = await queue.getFailed();
    expect([failed?.id, failed?.attemptsMade, failed?.failedReason]).toEqual([
      job.id,
      3,
      'attempt 3',
    ]);
  });

  it('completes a failed job after a manual retry', async () => {
    let isBroken = true;
    work(async () => {
      if (isBroken) throw new Error('broken');
      return 'mended';
    });
    const job = await queue.add('bad', {});
    await expect(job.waitUntilFinished(events)).rejects.toThrow('broken');
    isBroken = false;
    const [failed] = await queue.getFailed();
    const completed = new Promise((resolve) => events.once('completed', resolve));
    await failed?.retry();
    await completed;
    expect(await job.getState()).toBe('completed');
  });

  it('holds jobs back while the queue is paused', async () => {
    await queue.pause();
    const job = await queue.add('held', {});
    const worker = work(async () => 'done');
    await worker.waitUntilReady();
    expect(await queue.isPaused()).toBe(true);
    expect(await job.isWaiting()).toBe(true);
    await queue.resume();
    expect(await job.waitUntilFinished(events)).toBe('done');
  });

  it('runs a parent job after all its children have completed', async () => {
    const flow = new bullmq.FlowProducer({ connection, prefix });
    opened.push(flow);
    const child = (n: number) => ({ name: 'child', queueName: queue.name, data: { n } });
    work(async (job) => {
      if (job.name === 'child') return job.data.n * 10;
      const values = Object.values(await job.getChildrenValues());
      return values.reduce((sum, value) => sum + value, 0);
    });
    const { job } = await flow.add({
      name: 'parent',
      queueName: queue.name,
      children: [child(1), child(2), child(3)],
    });
    expect(await job.waitUntilFinished(events)).toBe(60);
  });

  it('completes every job with concurrency and a rate limiter', async () => {
    const worker = work(async (job) => job.data.n, {
      concurrency: 10,
      limiter: { max: 50, duration: 100 },
    });
    const all = done(worker, 120);
    await queue.addBulk(Array.from({ length: 120 }, (_, n) => ({ name: 'n', data: { n } })));
    const jobs = await all;
    expect(new Set(jobs.map(({ returnvalue }) => returnvalue)).size).toBe(120);
  });

  it('keeps only the last removeOnComplete completed jobs', async () => {
    const worker = work(async () => undefined);
    const all = done(worker, 10);
    const opts = { removeOnComplete: 3 };
    await queue.addBulk(Array.from({ length: 10 }, () => ({ name: 'n', data: {}, opts })));
    await all;
    expect(await queue.getCompletedCount()).toBe(3);
    await queue.obliterate({ force: true });
    expect(await queue.getCompletedCount()).toBe(0);
  });

  it('reports progress and stores job logs', async () => {
    work(async (job) => {
      await job.updateProgress(50);
      await job.log('half');
      await job.updateData({ ...job.data, seen: true });
    });
    const progress = new Promise((resolve) => events.once('progress', ({ data }) => resolve(data)));
    const job = await queue.add('long', { n: 1 });
    expect(await progress).toBe(50);
    await job.waitUntilFinished(events);
    expect((await queue.getJobLogs(job.id!)).logs).toEqual(['half']);
    expect((await queue.getJob(job.id!))?.data).toEqual({ n: 1, seen: true });
  });
}

describe('BullMQ on respd', () => {
  queueTests(() => createServer({ port: 0 }));
});

describe.each(HOSTED_SERVICES)(
  'BullMQ as on $title',
  ({ name, notInTransaction, oneSlotExcept }) => {
    const prefix = oneSlotExcept === undefined ? 'bull' : '{bull}';
    // A flow sends scripts in a transaction, which ElastiCache Serverless refuses before Valkey 9.
    const version = notInTransaction === undefined ? '' : ':9';
    queueTests(() => createServer({ emulate: `${name}${version} shuffle=1` }), prefix);
  },
);

describeWithRedis('BullMQ on redis-server', () => {
  queueTests(async () => {
    const redis = await startRealRedis();
    return { port: redis.port, close: () => redis.stop() };
  });
});
