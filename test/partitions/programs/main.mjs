/**
 * Runs in the private network: `node main.mjs TARGETS PAUSE_MS`, both in JSON. A target names a client,
 * its program, and its URL or its Sentinels. Each client writes serial numbers, one at a time.
 * Every outcome is printed as a line of JSON, which applications.ts reads.
 * Any input stops the writes, and the process ends when its input does.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { LIBRARIES } from './libraries.mjs';
import { PROBES } from './probes.mjs';

const [targets, pauseMs] = process.argv.slice(2).map((text) => JSON.parse(text));
let isStopped = false;

async function run(target) {
  const { client, program } = target;
  const report = (event) => console.log(JSON.stringify({ client, ...event }));
  const write = await (PROBES[program] ?? LIBRARIES[program])(target, report);
  for (let serial = 0; !isStopped; serial++) {
    const sentAt = Date.now();
    try {
      const reply = await write(serial);
      report({ serial, reply, sentAt, at: Date.now() });
    } catch (error) {
      report({ error: error.message });
    }
    await sleep(pauseMs);
  }
}

process.stdin.on('data', () => {
  isStopped = true;
});
process.stdin.on('end', () => process.exit());
await Promise.all(targets.map(run));
