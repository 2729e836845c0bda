/** A shopping cart API. Redis holds the sessions, and the counters of the rate limiter. */
import { RedisStore as SessionStore } from 'connect-redis';
import express, { type ErrorRequestHandler, type Express } from 'express';
import { rateLimit } from 'express-rate-limit';
import session from 'express-session';
import { RedisStore as LimitStore } from 'rate-limit-redis';
import type { RedisClientType } from 'redis';

export const SESSION_MS = 30 * 60_000;
export const WINDOW_MS = 60_000;
export const WRITES_PER_WINDOW = 5;

declare module 'express-session' {
  interface SessionData {
    cart: string[];
  }
}

export function createApp(redis: RedisClientType, secret: string): Express {
  const app = express();
  const sessions = session({
    store: new SessionStore({ client: redis, prefix: 'session:' }),
    secret,
    resave: false,
    saveUninitialized: false,
    rolling: true,
    cookie: { maxAge: SESSION_MS, sameSite: 'lax', secure: 'auto' },
  });
  const limiter = rateLimit({
    store: new LimitStore({ sendCommand: (...args) => redis.sendCommand(args), prefix: 'limit:' }),
    windowMs: WINDOW_MS,
    limit: WRITES_PER_WINDOW,
  });

  app.use(sessions);

  app.get('/cart', (request, response) => {
    response.json(request.session.cart ?? []);
  });

  app.post('/cart', limiter, express.json(), (request, response) => {
    const item: unknown = request.body?.item;
    if (typeof item !== 'string') {
      response.status(400).json({ error: 'item must be a string' });
      return;
    }
    request.session.cart = [...(request.session.cart ?? []), item];
    response.status(201).json(request.session.cart);
  });

  app.use(replyWithError);
  return app;
}

/** Errors in the request have a status. The others come from Redis. */
const replyWithError: ErrorRequestHandler = (error, _request, response, next) => {
  if (error.status || response.headersSent) return next(error);
  console.error(error.message);
  response.status(503).json({ error: 'try again later' });
};
