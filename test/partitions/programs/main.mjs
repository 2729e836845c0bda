/**
 * Runs in the private network: `node main.mjs SENTINELS CLIENTS`, both in JSON. Each client writes
 * serial numbers, one at a time. Every outcome is printed as a line of JSON, which applications.ts reads.
 * Any input stops the writes, and the process ends when its input does.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { LIBRARIES } from './libraries.mjs';
import { PROBES } from './probes.mjs';

const PAUSE_MS = 50;
const [sentinels, names] = process.argv.slice(2).map((text) => JSON.parse(text));
let isStopped = false;

async function run(client) {
  const report = (event) => console.log(JSON.stringify({ client, ...event }));
  const write = await (PROBES[client] ?? LIBRARIES[client])(sentinels, client, report);
  for (let serial = 0; !isStopped; serial++) {
    const sentAt = Date.now();
    try {
      const reply = await write(serial);
      report({ serial, reply, sentAt, at: Date.now() });
    } catch (error) {
      report({ error: error.message });
    }
    await sleep(PAUSE_MS);
  }
}

process.stdin.on('data', () => {
  isStopped = true;
});
process.stdin.on('end', () => process.exit());
await Promise.all(names.map(run));
