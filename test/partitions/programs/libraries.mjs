/**
 * Applications that use the usual libraries in the usual way. Each has a variant with a default connection,
 * and one with the options that it needs to leave a master or a Sentinel that has gone silent.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { createClient, createSentinel } from 'redis';

const require = createRequire(new URL('../../libraries/', import.meta.url));

// The options of docs/synchronous-groups.md. A client with a URL ignores those for Sentinels.
const IOREDIS = {
  connectTimeout: 1000,
  socketTimeout: 3000,
  retryStrategy: () => 50,
  maxRetriesPerRequest: null,
  sentinelCommandTimeout: 1000,
  failoverDetector: true,
  sentinelReconnectStrategy: () => 1000,
};
const NODE_REDIS = {
  pingInterval: 1000,
  socket: { connectTimeout: 1000, socketTimeout: 3000, reconnectStrategy: 50 },
};
/** ioredis notices silence only while it waits for a reply, so a subscriber without Sentinels must ask. */
const SUBSCRIBER_PING_MS = 1000;

const DELIVERY_TIMEOUT_MS = 500;
/** Both outlast a failover, so that a job or a lock that it loses is missed. */
const JOB_DELAY_MS = 10_000;
const LOCK_TTL_MS = 60_000;
/** Odd, so that every second request is for the lock of an earlier one. */
const RETRY_DISTANCE = 11;

const ignore = () => {};

function connectionOf({ name, password, sentinels, tls, url, username }, options) {
  if (url) return { url, ...options };
  const login = { username, password, sentinelUsername: username, sentinelPassword: password };
  const secured = tls && { tls: {}, sentinelTLS: {}, enableTLSForSentinelMode: true };
  return { sentinels, name, ...login, ...secured, ...options };
}

function connectIoredis(target, options) {
  const { url, ...rest } = connectionOf(target, options);
  return (url ? new Redis(url, rest) : new Redis(rest)).on('error', ignore);
}

function ioredis(options) {
  return (target) => {
    const redis = connectIoredis(target, options);
    return (serial) => redis.rpush(target.client, serial);
  };
}

function nodeRedis(options) {
  return async ({ client, name, password, sentinels, tls, url, username }) => {
    const each = { ...options, username, password, socket: { ...options.socket, tls } };
    const ofNodes = { nodeClientOptions: each, sentinelClientOptions: each };
    const redis = url
      ? createClient({ url, ...structuredClone(options) })
      : createSentinel({ sentinelRootNodes: sentinels, name, ...ofNodes });
    await redis.on('error', ignore).connect();
    return (serial) => redis.rPush(client, `${serial}`);
  };
}

/** A write is a broadcast that reaches a browser of another Socket.IO server. Its subscriber is idle. */
function socketIo(options, pingMs) {
  return async (target) => {
    const { createAdapter } = require('@socket.io/redis-adapter');
    const { Server } = require('socket.io');
    const [sender, receiver] = [0, 0].map((port) => {
      const publisher = connectIoredis(target, options);
      const subscriber = publisher.duplicate().on('error', ignore);
      if (pingMs && target.url) setInterval(() => subscriber.ping().catch(ignore), pingMs);
      const adapter = createAdapter(publisher, subscriber, { key: target.client });
      return new Server(createServer().listen(port, '127.0.0.1'), { adapter });
    });
    await once(receiver.httpServer, 'listening');
    const { port } = receiver.httpServer.address();
    const browser = require('socket.io-client').io(`ws://127.0.0.1:${port}`);
    return async (serial) => {
      const signal = AbortSignal.timeout(DELIVERY_TIMEOUT_MS);
      sender.emit(`serial ${serial}`);
      await once(browser, `serial ${serial}`, { signal });
    };
  };
}

function bullmq(ofQueue, ofWorker) {
  return (target, report) => {
    const name = target.client;
    const connection = (options) => connectionOf(target, options);
    // The defaults would make the test wait a minute for a job whose delivery was interrupted,
    // and would fail a job that two faults interrupt.
    const stalls = { lockDuration: 10_000, stalledInterval: 5000, maxStalledCount: 5 };
    const work = async ({ data }) => report({ processed: data });
    new Worker(name, work, { connection: connection(ofWorker), ...stalls })
      .on('error', ({ message }) => report({ warning: message }))
      .on('stalled', (id) => report({ warning: `Job ${id} has stalled.` }));
    const streams = { events: { maxLen: 100 } };
    const queue = new Queue(name, { connection: connection(ofQueue), streams }).on('error', ignore);
    return async (serial) => {
      const delay = serial % 2 === 0 ? 0 : JOB_DELAY_MS;
      // A job whose completion gets NOREPLICAS has failed an attempt.
      await queue.add('job', serial, { delay, attempts: 5, removeOnComplete: true });
    };
  };
}

/** It never releases a lock, so every acquisition counts as a new holder for the whole TTL. */
function redlock(target) {
  const { Redlock } = require('@sesamecare-oss/redlock');
  const redis = connectIoredis(target, IOREDIS);
  const locks = new Redlock([redis], { retryCount: 0 }).on('error', ignore);
  return async (serial) => {
    const lock = `lock:${serial % 2 === 0 ? serial : serial - RETRY_DISTANCE}`;
    const expiresAt = Date.now() + LOCK_TTL_MS;
    await locks.acquire([lock], LOCK_TTL_MS);
    return { lock, expiresAt };
  };
}

export const LIBRARIES = {
  ioredis: ioredis({}),
  'ioredis+options': ioredis(IOREDIS),
  'node-redis': nodeRedis({}),
  'node-redis+options': nodeRedis(NODE_REDIS),
  BullMQ: bullmq({}, {}),
  // A worker's commands block for up to 10 s.
  'BullMQ+options': bullmq(IOREDIS, { ...IOREDIS, socketTimeout: 11_000 }),
  'Socket.IO': socketIo({}),
  'Socket.IO+options': socketIo(IOREDIS, SUBSCRIBER_PING_MS),
  Redlock: redlock,
};
