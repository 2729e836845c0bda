/** A product catalog: JSON documents under `product:ID`, and a search index over them. */
const INDEX = 'products';
const PREFIX = 'product:';
const PAGE_SIZE = 20;

export async function ensureIndex(redis) {
  if ((await redis.ft._list()).includes(INDEX)) return;
  const schema = {
    '$.name': { type: 'TEXT', AS: 'name' },
    '$.price': { type: 'NUMERIC', AS: 'price', SORTABLE: true },
    '$.tags[*]': { type: 'TAG', AS: 'tag' },
  };
  await redis.ft.create(INDEX, schema, { ON: 'JSON', PREFIX });
}

export async function saveProduct(redis, id, { name, price, tags }) {
  await redis.json.set(PREFIX + id, '$', { name, price, tags });
}

/** The cheapest products that have all words of `text` in their name, and pass both filters. */
export async function findProducts(redis, { text = '', tag, maxPrice = '+inf' }) {
  // Input goes into parameters or is reduced to words, so that it cannot change the query.
  const words = text.match(/[\p{L}\p{N}]+/gu) ?? [];
  const query = ['@price:[0 $maxPrice]', ...words, ...(tag ? ['@tag:{$tag}'] : [])].join(' ');
  const { documents } = await redis.ft.search(INDEX, query, {
    PARAMS: { maxPrice, ...(tag && { tag }) },
    SORTBY: 'price',
    LIMIT: { from: 0, size: PAGE_SIZE },
    DIALECT: 2,
  });
  return documents.map(({ id, value }) => ({ id: id.slice(PREFIX.length), ...value }));
}

/** The number of products with each tag. */
export async function countTags(redis) {
  const tags = await redis.ft.tagVals(INDEX, 'tag');
  const count = async (tag) => {
    const options = { PARAMS: { tag }, LIMIT: { from: 0, size: 0 }, DIALECT: 2 };
    return [tag, (await redis.ft.search(INDEX, '@tag:{$tag}', options)).total];
  };
  return Object.fromEntries(await Promise.all(tags.map(count)));
}
