/** Runs the worker on the Redis at REDIS_URL. At a signal, it finishes its deliveries and exits. */
const { createWorker } = require('./webhooks.js');

const worker = createWorker({ url: process.env.REDIS_URL });
worker.on('ready', () => console.log('Waiting for webhooks'));
worker.on('failed', (job, error) => console.error(`Job ${job?.id}: ${error.message}`));
worker.on('error', console.error);

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => worker.close());
