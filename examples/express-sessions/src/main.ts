/** Serves the application, with the Redis at REDIS_URL. */
import { createClient, type RedisClientType } from 'redis';
import { createApp } from './app.js';

const { REDIS_URL, SESSION_SECRET, HOST = '127.0.0.1', PORT = '3000' } = process.env;
if (!REDIS_URL || !SESSION_SECRET) throw new Error('Set REDIS_URL and SESSION_SECRET.');

const redis: RedisClientType = createClient({ url: REDIS_URL });
await redis.on('error', console.error).connect();

createApp(redis, SESSION_SECRET).listen(Number(PORT), HOST, (error) => {
  if (error) throw error;
  console.log(`Listening on http://${HOST}:${PORT}/cart`);
});
