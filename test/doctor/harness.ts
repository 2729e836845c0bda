/** Runs `respd doctor` in this process. */
import { PassThrough } from 'node:stream';
import { generate } from 'selfsigned';
import { expect } from 'vitest';
import { runDoctor } from '../../src/cli/doctor/run-doctor.js';
import type { DoctorReport } from '../../src/doctor/report.js';

type Target = { port: number };

export async function doctor({ port }: Target, ...args: string[]) {
  const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
  const status = await runDoctor([`127.0.0.1:${port}`, '-t', '50', ...args], {
    stdin,
    stdout,
    stderr,
    env: {},
  });
  return { status, text: String(stdout.read() ?? stderr.read()) };
}

export async function report(target: Target, ...args: string[]): Promise<DoctorReport> {
  return JSON.parse((await doctor(target, '--json', ...args)).text);
}

/** Waits for a finding such as `warning save-failed`, and returns it. */
export async function finding(target: Target, wanted: string, ...args: string[]) {
  let findings: DoctorReport['findings'] = [];
  const names = () => findings.map(({ id, severity }) => `${severity} ${id}`);
  const look = async () => {
    ({ findings } = await report(target, ...args));
    return names();
  };
  await expect.poll(look, { timeout: 30_000 }).toContain(wanted);
  return findings[names().indexOf(wanted)];
}

/** On a loaded machine, any command can be slow. */
export async function expectHealthy(target: Target, nodes: number, ...args: string[]) {
  const found = await report(target, '--ignore', 'slow-commands', ...args);
  expect(found.findings.filter(({ severity }) => severity !== 'notice')).toEqual([]);
  expect(found).toMatchObject({ status: 'ok', skipped: [], nodes: { length: nodes } });
}

/** A self-signed certificate for localhost with its key, valid between two days from today. */
export async function certificate(from: number, to: number): Promise<string> {
  const [notBeforeDate, notAfterDate] = [from, to].map(
    (days) => new Date(Date.now() + days * 86_400_000),
  );
  const made = await generate([{ name: 'commonName', value: 'localhost' }], {
    keyType: 'ec',
    algorithm: 'sha256',
    notBeforeDate,
    notAfterDate,
  });
  return `${made.cert}\n${made.private}`;
}
