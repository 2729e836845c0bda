/** The HTTP routes of the catalog. */
import express from 'express';
import { countTags, findProducts, saveProduct } from './catalog.js';

export function createApp(redis) {
  const app = express();

  app.get('/products', async (request, response) => {
    const { text = '', tag = '', maxPrice } = request.query;
    if (maxPrice !== undefined && !/^\d+$/.test(maxPrice))
      return response.status(400).json({ error: 'maxPrice must be a whole number' });
    response.json(await findProducts(redis, { text: String(text), tag: String(tag), maxPrice }));
  });

  app.put('/products/:id', express.json(), async (request, response) => {
    const { name, price, tags = [] } = request.body ?? {};
    const hasTags = Array.isArray(tags) && tags.every((tag) => typeof tag === 'string');
    if (typeof name !== 'string' || typeof price !== 'number' || price < 0 || !hasTags)
      return response.status(400).json({ error: 'invalid name, price or tags' });
    await saveProduct(redis, request.params.id, { name, price, tags });
    response.sendStatus(204);
  });

  app.get('/tags', async (_request, response) => {
    response.json(await countTags(redis));
  });

  return app;
}
