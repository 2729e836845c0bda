/** The client's standard streams and environment. Tests pass their own in place of `process`. */
import type { Readable, Writable } from 'node:stream';
import { setTimeout } from '../../platform/timers.js';

type Output = Writable & { readonly isTTY?: boolean; readonly columns?: number };

export interface Stdio {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Output;
  readonly stderr: Output;
  readonly env: NodeJS.ProcessEnv;
}

const MAX_TIMER_MS = 2 ** 31 - 1;

/** The lines of standard input as latin1 strings, which preserves their bytes. Only LF ends a line. */
export async function* inputLines({ stdin }: Stdio): AsyncGenerator<string, undefined> {
  let partial = '';
  for await (const chunk of stdin) {
    const lines = (chunk as Buffer).toString('latin1').split('\n');
    lines[0] = partial + lines[0];
    partial = lines.pop()!;
    for (const line of lines) yield line.replace(/\r$/, '');
  }
  if (partial !== '') yield partial;
}

/** Reads one line without echoing it, and leaves the rest of standard input unread. */
export async function askPassword({ stderr, stdin }: Stdio): Promise<string> {
  if (stdin.isTTY) {
    const { createInterface } = process.getBuiltinModule('node:readline/promises');
    const editor = createInterface({ input: stdin, terminal: true });
    editor.on('SIGINT', () => process.exit(1));
    stderr.write('Please input password: ');
    const password = await editor.question('');
    editor.close();
    stderr.write('\n');
    return password;
  }
  let bytes = Buffer.alloc(0);
  for await (const chunk of stdin.iterator({ destroyOnReturn: false })) {
    bytes = Buffer.concat([bytes, chunk]);
    const end = bytes.indexOf('\n');
    if (end < 0) continue;
    stdin.unshift(bytes.subarray(end + 1));
    return bytes.toString('utf8', 0, end).replace(/\r$/, '');
  }
  return String(bytes);
}

/** Waits between two rounds of output, and longer if the reader of standard output is behind. */
export async function pause({ stdout }: Stdio, ms: number): Promise<void> {
  if (ms > 0) await new Promise<void>((resolve) => setTimeout(resolve, Math.min(ms, MAX_TIMER_MS)));
  if (stdout.writableNeedDrain) await new Promise((resolve) => stdout.once('drain', resolve));
}
