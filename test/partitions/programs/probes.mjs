/**
 * Clients that measure the servers and not a library. They give up quickly, and never resend. Those for Redis's
 * protocol keep asking all Sentinels, and write to the master that two of them name.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';

const TIMEOUT_MS = 500;
const WAIT_MS = 400;
const ETCD_TIMEOUT_MS = 100;
const ASK_EVERY_MS = 200;

/** @returns a function that runs a request on one connection, which it replaces after a failure */
function connection() {
  let redis;
  return async ({ host, port }, request) => {
    if (redis?.options.host !== host) {
      redis?.disconnect();
      const timeouts = { commandTimeout: TIMEOUT_MS, connectTimeout: TIMEOUT_MS };
      const bare = { retryStrategy: null, enableReadyCheck: false, disableClientInfo: true };
      redis = new Redis({ host, port, ...timeouts, ...bare }).on('error', () => {});
    }
    try {
      return await request(redis);
    } catch (error) {
      redis.disconnect();
      redis = undefined;
      throw error;
    }
  };
}

/** @returns a function that gives the master's address */
function watch(sentinels) {
  const named = [];
  sentinels.forEach(async (sentinel, i) => {
    const send = connection();
    for (;;) {
      const asked = send(sentinel, (redis) => redis.sentinel('get-master-addr-by-name', 'm'));
      const [host, port] = await asked.catch(() => []);
      named[i] = { host, port };
      await sleep(ASK_EVERY_MS);
    }
  });
  return () => {
    const master = named.find((a) => a?.host && named.some((b) => b !== a && b?.host === a.host));
    if (!master) throw new Error('The Sentinels do not agree.');
    return master;
  };
}

function probe(write) {
  return ({ client: key, sentinels }) => {
    const master = watch(sentinels);
    const send = connection();
    return (serial) => send(master(), (redis) => write(redis, key, serial));
  };
}

/** Through the HTTP gateway of one member. A put that has gone to a lost leader would wait for seconds. */
function etcd({ client, host }) {
  return async (serial) => {
    const body = JSON.stringify({ key: btoa(client), value: btoa(serial) });
    const signal = AbortSignal.timeout(ETCD_TIMEOUT_MS);
    const reply = await fetch(`http://${host}:2379/v3/kv/put`, { method: 'POST', body, signal });
    const text = await reply.text();
    if (!reply.ok) throw new Error(text);
  };
}

export const PROBES = {
  etcd,
  probe: probe((redis, key, serial) => redis.rpush(key, serial)),
  'probe+WAIT': probe(async (redis, key, serial) => {
    const [, replicas] = await Promise.all([redis.rpush(key, serial), redis.wait(1, WAIT_MS)]);
    if (replicas === 0) throw new Error('No replica has confirmed the write.');
  }),
};
