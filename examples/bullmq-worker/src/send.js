/** Adds a test event for the URL on the command line. */
const { randomUUID } = require('node:crypto');
const { createQueue, enqueue } = require('./webhooks.js');

const url = new URL(process.argv[2]).href;
const queue = createQueue({ url: process.env.REDIS_URL });

enqueue(queue, url, { id: randomUUID(), type: 'ping' })
  .then((job) => console.log(`Added job ${job.id}`))
  .finally(() => queue.close());
