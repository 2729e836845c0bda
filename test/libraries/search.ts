/** Libraries that were written for RediSearch. `npm run test:long` installs them: see package.json here. */
import { createRequire } from 'node:module';

export {
  FluentRedisVectorStore,
  Num,
  RedisChatMessageHistory,
  RedisVectorStore,
  Tag,
} from '@langchain/redis';
export { Client, Repository, Schema } from 'redis-om';

/** The version of node-redis that a library depends on. */
export function nodeRedisOf(library: string) {
  return createRequire(createRequire(import.meta.url).resolve(library))('redis');
}
