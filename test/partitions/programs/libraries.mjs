/**
 * Applications that use the usual libraries in the usual way. Each has a variant with a default connection,
 * and one with the options that it needs to leave a master or a Sentinel that has gone silent.
 */
import { createRequire } from 'node:module';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';

const TIMEOUT_MS = 1000;
const IOREDIS = {
  socketTimeout: 3000,
  sentinelCommandTimeout: TIMEOUT_MS,
  connectTimeout: TIMEOUT_MS,
};
const NODE_REDIS = {
  sentinelClientOptions: {
    pingInterval: TIMEOUT_MS,
    socket: { connectTimeout: TIMEOUT_MS, socketTimeout: 3000 },
  },
};
/** Both outlast a failover, so that a job or a lock that it loses is missed. */
const JOB_DELAY_MS = 10_000;
const LOCK_TTL_MS = 60_000;
/** Odd, so that every second request is for the lock of an earlier one. */
const RETRY_DISTANCE = 11;

const ignore = () => {};

function ioredis(options) {
  return (sentinels, key) => {
    const redis = new Redis({ sentinels, name: 'm', ...options }).on('error', ignore);
    return (serial) => redis.rpush(key, serial);
  };
}

function nodeRedis(options) {
  return async (sentinelRootNodes, key) => {
    const redis = createSentinel({ sentinelRootNodes, name: 'm', ...options }).on('error', ignore);
    await redis.connect();
    return (serial) => redis.rPush(key, `${serial}`);
  };
}

function bullmq(ofQueue, ofWorker) {
  return (sentinels, name, report) => {
    const connection = (options) => ({ sentinels, name: 'm', ...options });
    // The defaults would make the test wait a minute for a job whose delivery was interrupted,
    // and would fail a job that two faults interrupt.
    const stalls = { lockDuration: 10_000, stalledInterval: 5000, maxStalledCount: 5 };
    const work = async ({ data }) => report({ processed: data });
    new Worker(name, work, { connection: connection(ofWorker), ...stalls })
      .on('error', ignore)
      .on('stalled', (id) => report({ error: `Job ${id} has stalled.` }));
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
function redlock(sentinels) {
  const require = createRequire(new URL('../../libraries/', import.meta.url));
  const { Redlock } = require('@sesamecare-oss/redlock');
  const redis = new Redis({ sentinels, name: 'm', ...IOREDIS }).on('error', ignore);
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
  Redlock: redlock,
};
