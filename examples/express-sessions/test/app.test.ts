import { createClient, type RedisClientType } from 'redis';
import { server } from 'respd/test';
import supertest from 'supertest';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { createApp, SESSION_MS, WINDOW_MS, WRITES_PER_WINDOW } from '../src/app.js';

const redis: RedisClientType = createClient({ url: server.url });
await redis.connect();
const app = createApp(redis, 'test');

beforeEach(() => server.reset());
afterAll(() => redis.close());

/** A browser, which keeps its cookies. */
function visitor() {
  const agent = supertest.agent(app);
  return {
    add: (item: unknown) => agent.post('/cart').send({ item }),
    cart: () => agent.get('/cart'),
  };
}

test('each visitor has a cart', async () => {
  const [first, second] = [visitor(), visitor()];
  await first.add('tea').expect(201);
  await first.add('milk').expect(201);
  await second.add('rice').expect(201);

  await first.cart().expect(200, ['tea', 'milk']);
  await second.cart().expect(200, ['rice']);
});

test('a visitor who adds nothing gets no session', async () => {
  const user = visitor();
  await user.cart().expect(200, []);
  await user.add(7).expect(400);

  expect(await server.keys('session:*')).toEqual([]);
});

test('an idle session expires', async () => {
  const user = visitor();
  await user.add('tea').expect(201);

  await server.advance(SESSION_MS + 1000);
  await user.cart().expect(200, []);
});

test('each request extends the session', async () => {
  const user = visitor();
  await user.add('tea').expect(201);

  for (let visit = 0; visit < 3; visit++) {
    await server.advance(SESSION_MS / 2);
    await user.cart().expect(200, ['tea']);
  }
});

test('too many writes are refused until the window ends', async () => {
  const user = visitor();
  for (let write = 0; write < WRITES_PER_WINDOW; write++) await user.add('tea').expect(201);
  await user.add('tea').expect(429);

  await server.advance(WINDOW_MS + 1000);
  await user.add('tea').expect(201);
});

test('a Redis error gives 503, and does not empty the cart', async () => {
  const user = visitor();
  await user.add('tea').expect(201);

  await server.fail({ key: 'session:*', error: 'LOADING Redis is loading the dataset in memory' });
  await user.add('milk').expect(503);
  await user.cart().expect(200, ['tea']);
});
