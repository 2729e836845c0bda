import assert from 'node:assert/strict';
import { after, beforeEach, test } from 'node:test';
import { createClient } from 'redis';
import { server } from 'respd/test';
import supertest from 'supertest';
import { createApp } from '../src/app.js';
import { ensureIndex } from '../src/catalog.js';

const redis = await createClient({ url: server.url }).connect();
const api = supertest(createApp(redis));

beforeEach(async () => {
  await server.reset(); // Returns to the products of seed.redis.
  await ensureIndex(redis);
});
after(() => redis.close());

async function namesOf(query) {
  const { body } = await api.get('/products').query(query).expect(200);
  return body.map(({ name }) => name);
}

test('a word finds its other forms, cheapest first', async () => {
  const expected = ['Running socks', 'Road running shoes', 'Trail running shoes'];
  assert.deepEqual(await namesOf({ text: 'run' }), expected);
});

test('a tag and a price narrow the search', async () => {
  await api
    .get('/products?tag=outdoor&maxPrice=100')
    .expect(200, [{ id: '5', name: 'Rain jacket', price: 95, tags: ['clothes', 'outdoor'] }]);
});

test('query syntax in the input has no effect', async () => {
  assert.deepEqual(await namesOf({ text: '-tent*' }), ['Tent for two']);
  assert.deepEqual(await namesOf({ tag: 'shoes | clothes' }), []);
});

test('a changed product is found by its new name only', async () => {
  await api.put('/products/6').send({ name: 'Hammock', price: 60 }).expect(204);

  assert.deepEqual(await namesOf({ text: 'hammock' }), ['Hammock']);
  assert.deepEqual(await namesOf({ text: 'tent' }), []);
});

test('products are counted by tag', async () => {
  await api.get('/tags').expect(200, { clothes: 2, outdoor: 4, shoes: 3 });
});
