/** Libraries that keep connections and state in Redis. `npm run test:long` installs them: see package.json here. */
export { Redlock } from '@sesamecare-oss/redlock';
export { createAdapter as pubSubAdapter } from '@socket.io/redis-adapter';
export { createAdapter as streamsAdapter } from '@socket.io/redis-streams-adapter';
export { default as Bull } from 'bull';
export { RateLimiterRedis } from 'rate-limiter-flexible';
export { Server as SocketServer } from 'socket.io';
export { io as connectSocket } from 'socket.io-client';
