/** Serves the catalog, with the Redis at REDIS_URL. */
import { createClient } from 'redis';
import { createApp } from './app.js';
import { ensureIndex } from './catalog.js';

const { REDIS_URL, HOST = '127.0.0.1', PORT = '3000' } = process.env;

const redis = await createClient({ url: REDIS_URL }).on('error', console.error).connect();
await ensureIndex(redis);

createApp(redis).listen(Number(PORT), HOST, (error) => {
  if (error) throw error;
  console.log(`Listening on http://${HOST}:${PORT}/products`);
});
