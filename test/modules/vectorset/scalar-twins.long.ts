/** A server that cannot use the SIMD kernels builds the same graphs and gives the same replies. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { distFile } from '../../support/dist.js';
import { Opened } from '../../support/opened.js';
import { type Arg, showReply } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';
import { ServerProcess } from '../../support/server-process.js';

const opened = new Opened();
/** Leaves a remainder in each kernel. */
const DIMENSIONS = 523;

function workload(elements: number): Arg[][] {
  const below = seeded(1);
  const vector = () =>
    Buffer.from(new Float32Array(DIMENSIONS).map(() => below(2000) / 999 - 1).buffer);
  const commands: Arg[][] = [];
  for (const key of ['Q8', 'NOQUANT', 'BIN']) {
    for (let i = 0; i < elements; i++) {
      commands.push(['VADD', key, 'FP32', vector(), `${i}`, key, 'M', '6', 'EF', '40']);
      if (i % 10 === 9) commands.push(['VREM', key, `${below(i)}`]);
      if (i % 20 === 0) commands.push(['VSIM', key, 'FP32', vector(), 'EF', '10', 'WITHSCORES']);
    }
    for (let i = 0; i < elements; i++) commands.push(['VLINKS', key, `${i}`, 'WITHSCORES']);
  }
  return commands;
}

async function repliesOf(
  start: (dir: string) => ServerProcess,
  commands: Arg[][],
): Promise<string[]> {
  const dir = mkdtempSync(join(tmpdir(), 'respd-twins-'));
  opened.keep({ close: () => rmSync(dir, { recursive: true }) });
  const server = start(dir);
  opened.keep({ close: () => server.kill() });
  const client = opened.keep(await (await server.ready()).connect());
  return (await client.pipeline(commands)).map(({ reply }) => showReply(reply));
}

const withSimd = (RESPD_SIMD: string) => (dir: string) =>
  ServerProcess.withEnvironment({ RESPD_SIMD }, dir);
const jitless = (dir: string) =>
  ServerProcess.other([process.execPath, '--jitless', distFile('main.js')], dir);

test.each([
  ['RESPD_SIMD=0', 600, withSimd('0')],
  ['--jitless', 60, jitless],
])('vector sets are the same with %s (%i elements)', async (_name, elements, start) => {
  const commands = workload(elements);
  const expected = await repliesOf(withSimd('1'), commands);
  expect(expected.filter((reply) => reply.startsWith('-'))).toEqual([]);
  expect(await repliesOf(start, commands)).toEqual(expected);
});
