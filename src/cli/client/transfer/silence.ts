/** Names a server that keeps the client waiting. The client continues to wait: a large DUMP can take long. */
import { clearInterval, setInterval } from '../../../platform/timers.js';
import type { Stdio } from '../stdio.js';

const SILENT_SECONDS = 5;

export class SilenceWatch {
  private readonly servers = new Map<string, { pending: number; silentSeconds: number }>();
  private readonly timer = setInterval(() => this.onSecond(), 1000).unref();

  constructor(private readonly say: (line: string) => void) {}

  async watch<T>(address: string, answer: Promise<T>): Promise<T> {
    const server = this.servers.getOrInsertComputed(address, () => ({
      pending: 0,
      silentSeconds: 0,
    }));
    server.pending++;
    try {
      return await answer;
    } finally {
      server.pending--;
      server.silentSeconds = 0;
    }
  }

  close(): void {
    clearInterval(this.timer);
  }

  private onSecond(): void {
    for (const [address, server] of this.servers)
      if (server.pending > 0 && ++server.silentSeconds === SILENT_SECONDS + 1)
        this.say(
          `${address} has not answered for ${SILENT_SECONDS} s. Still waiting; Ctrl-C stops.`,
        );
  }
}

/** Waits for a single answer, such as the reply to the first login. */
export async function announceSilence(
  address: string,
  answer: Promise<unknown>,
  { stderr }: Stdio,
): Promise<void> {
  const silence = new SilenceWatch((line) => stderr.write(`${line}\n`));
  await silence.watch(address, answer).finally(() => silence.close());
}
