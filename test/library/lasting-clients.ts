/**
 * Real clients that stay connected while lasting-clients.long.ts uses the test controls. Each is prepared before a
 * control, and then reports what it sees. A client that has stopped working never reports.
 */
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { Queue, QueueEvents, Worker } from 'bullmq';
import { createClient } from 'redis';
import { expect } from 'vitest';
import {
  Bull,
  connectSocket,
  pubSubAdapter,
  RateLimiterRedis,
  Redlock,
  SocketServer,
  streamsAdapter,
} from '../libraries/applications.js';
import type { Opened } from '../support/opened.js';

export interface LastingClient {
  /** @param ttlMs the TTL of whatever it stores */
  prepare?(step: number, ttlMs: number): Promise<unknown>;
  observe(step: number): Promise<unknown>;
}

const RECONNECTING = { retryStrategy: () => 20, maxRetriesPerRequest: null };
const ignore = () => {};
const outcomeOf = (attempt: Promise<unknown>) =>
  attempt.then(
    () => 'granted',
    () => 'refused',
  );

export class LastingClients {
  private readonly connection;

  constructor(
    private readonly opened: Opened,
    private readonly url: string,
  ) {
    this.connection = { host: '127.0.0.1', port: Number(new URL(url).port), ...RECONNECTING };
  }

  async startAll(): Promise<Record<string, LastingClient>> {
    const subscriber = () => this.redis({ autoResubscribe: true });
    return {
      bullmq: await this.bullmq(),
      bull: await this.bull(),
      pubSubAdapter: await this.socketIo(() => pubSubAdapter(this.redis(), subscriber())),
      streamsAdapter: await this.socketIo(() => streamsAdapter(this.redis())),
      lock: this.lock(),
      limiter: this.limiter(),
      cache: await this.cache(),
      listReader: this.listReader(),
      streamReader: this.streamReader(),
      group: this.group(),
      script: this.script(),
    };
  }

  private redis(options = {}) {
    const redis = this.opened.redis(this, { ...RECONNECTING, ...options });
    // Libraries make their own connections with `duplicate`, and some never close them.
    redis.duplicate = (more) => this.redis(more);
    return redis;
  }

  private async bullmq(): Promise<LastingClient> {
    const options = { connection: this.connection };
    const queue = new Queue('mq', options);
    const events = new QueueEvents('mq', { ...options, lastEventId: '0' });
    const worker = new Worker('mq', async ({ data }) => data.step, {
      ...options,
      runRetryDelay: 20,
    });
    for (const one of [queue, events, worker]) one.on('error', ignore);
    this.opened.keep({
      close: () => Promise.all([worker.close(true), events.close(), queue.close()]),
    });
    const results = [];
    events.on('completed', ({ returnvalue }) => results.push(returnvalue));
    return {
      async observe(step) {
        await queue.add('job', { step });
        await expect.poll(() => results).toContain(step);
        return results.splice(0);
      },
    };
  }

  private async bull(): Promise<LastingClient> {
    const createClient = () => this.redis({ enableReadyCheck: false });
    const queue = new Bull('classic', { createClient, settings: { retryProcessDelay: 20 } });
    queue.on('error', ignore).process(async ({ data }) => data.step);
    this.opened.keep({ close: () => queue.close(true) });
    return { observe: async (step) => (await queue.add({ step })).finished() };
  }

  /** One server broadcasts to the client of another. */
  private async socketIo(adapter): Promise<LastingClient> {
    const [sender, receiver] = [0, 1].map(() => {
      const http = createHttpServer().listen(0, '127.0.0.1');
      return this.opened.keep(new SocketServer(http, { adapter: adapter() }));
    });
    await once(receiver.httpServer, 'listening');
    const { port } = receiver.httpServer.address();
    const socket = this.opened.keep(connectSocket(`http://127.0.0.1:${port}`));
    const steps = [];
    socket.on('step', (step) => steps.push(step));
    await once(socket, 'connect');
    return {
      async observe(step) {
        sender.emit('step', step);
        await expect.poll(() => steps).toContain(step);
        return steps.splice(0);
      },
    };
  }

  private lock(): LastingClient {
    const redlock = new Redlock([this.redis()], { retryCount: 0 }).on('error', ignore);
    return {
      prepare: (step, ttlMs) => redlock.acquire([`lock:${step}`], ttlMs),
      observe: (step) => outcomeOf(redlock.acquire([`lock:${step}`], 60_000)),
    };
  }

  private limiter(): LastingClient {
    const limiter = new RateLimiterRedis({ storeClient: this.redis(), points: 1, duration: 60 });
    return {
      prepare: (step, ttlMs) => limiter.consume(step, 1, { customDuration: ttlMs / 1000 }),
      observe: (step) => outcomeOf(limiter.consume(step)),
    };
  }

  /** The local copy must follow the server. */
  private async cache(): Promise<LastingClient> {
    const socket = { reconnectStrategy: 20 };
    const client = createClient({ url: this.url, RESP: 3, clientSideCache: {}, socket });
    await client.on('error', ignore).connect();
    this.opened.keep({ close: () => client.destroy() });
    const writer = this.redis();
    return {
      async prepare(step, ttlMs) {
        await writer.set('cached', step, 'PX', ttlMs);
        await expect.poll(() => client.mGet(['cached'])).toEqual([String(step)]);
        await client.get('fixture');
      },
      async observe() {
        const values = await writer.mget('cached', 'fixture');
        const local = async () => [...(await client.mGet(['cached'])), await client.get('fixture')];
        await expect.poll(local).toEqual(values);
        return values;
      },
    };
  }

  private listReader(): LastingClient {
    const [reader, writer] = [this.redis(), this.redis()];
    let popped: Promise<unknown>;
    return {
      async prepare() {
        popped = reader.blpop('list', 0);
      },
      observe: (step) => writer.rpush('list', step).then(() => popped),
    };
  }

  /** It polls, so it is never blocked during a control. */
  private streamReader(): LastingClient {
    const [reader, writer] = [this.redis(), this.redis()];
    let lastId = '0';
    return {
      async observe(step) {
        await writer.xadd('polled', '*', 'step', step);
        const [[, entries]] = await reader.xread('BLOCK', 0, 'STREAMS', 'polled', lastId);
        [lastId] = entries.at(-1);
        return entries.map(([, fields]) => fields);
      },
    };
  }

  /** The fixture has its group. */
  private group(): LastingClient {
    const redis = this.redis();
    const read = () => redis.xreadgroup('GROUP', 'group', 'worker', 'STREAMS', 'orders', '>');
    return {
      async prepare(step) {
        await redis.xgroup('CREATE', 'orders', 'group', '$', 'MKSTREAM').catch(ignore);
        await redis.xadd('orders', '*', 'before', step);
        await read();
      },
      async observe(step) {
        await redis.xadd('orders', '*', 'after', step);
        const reply = await read().catch(({ message }) => message.split(' ')[0]);
        if (typeof reply === 'string') return reply;
        const [pending] = await redis.xpending('orders', 'group');
        return [reply[0][1].map(([, fields]) => fields), pending];
      },
    };
  }

  private script(): LastingClient {
    const redis = this.redis();
    let digest: unknown;
    return {
      async prepare(step) {
        digest = await redis.script('LOAD', `return ${step}`);
      },
      observe: () => redis.evalsha(digest, 0).catch(({ message }) => message.split(' ')[0]),
    };
  }
}
