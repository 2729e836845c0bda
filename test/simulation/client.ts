/**
 * A client that writes increasing numbers and records which were acknowledged.
 *
 *     SET c1:7 41   SET c1:7 42   SET c1:7 43
 *               +OK           +OK     |
 *                                     └── sent, not acknowledged: it may or may not be stored
 *
 * Each connection has its own key, because a write on an earlier connection may arrive late.
 */
import type { Duplex } from 'node:stream';
import type { Network } from './network.js';
import type { Draws } from './random.js';
import { SERVER_PORT } from './whole-server.js';
import type { Host } from './world.js';

/** The reply timeout and the reconnect delay, in ms. */
const PATIENCE_MS = 1000;
const PAUSE_MS = 100;
/** The probability and length of a pipeline. */
const PIPELINE = 0.2;
const PIPELINE_LENGTH = 3;

/** One connection's writes and acknowledgments. */
export class Account {
  sent = 0;
  answered = 0;
  /** The highest number that WAITAOF has confirmed. */
  confirmed = 0;
  /** Numbers up to this were allowed to be lost, even if their replies are still on the way. */
  excused = 0;
  /** The acknowledged numbers and their times in µs, both increasing. */
  private readonly acks: { readonly value: number; readonly atUs: number }[] = [];

  constructor(readonly key: string) {}

  get acknowledged(): number {
    return this.acks.at(-1)?.value ?? 0;
  }

  /** The highest number that had been acknowledged by then. */
  acknowledgedBy(atUs: number): number {
    return this.acks.findLast((ack) => ack.atUs <= atUs)?.value ?? 0;
  }

  /** Records the reply to the oldest unanswered request. */
  answer(line: string, atUs: number): void {
    const value = ++this.answered;
    if (line === '+OK' && value > this.excused) this.acks.push({ value, atUs });
  }

  /** Forgets acknowledgments above the stored value, whether or not their loss was allowed. */
  settle(stored: number): void {
    while (this.acknowledged > stored) this.acks.pop();
    this.confirmed = Math.min(this.confirmed, stored);
  }
}

export interface Habits {
  /** Time between a reply and the next request, on average, in µs. */
  readonly gapUs: number;
  /** The maximum value length. */
  readonly valueBytes: number;
  /** The probability that WAITAOF follows the reply to a write. */
  readonly waitsForAof?: number;
}

export class AccountingClient {
  readonly accounts: Account[] = [];
  /** Called when WAITAOF has confirmed a write. */
  onConfirmed: (() => void) | undefined = undefined;
  private stream: Duplex | undefined = undefined;
  private isOver = false;

  /** @param server the address of the server to write to */
  constructor(
    private readonly network: Network,
    readonly host: Host,
    private readonly server: string,
    private readonly habits: Habits,
    private readonly draws: Draws,
  ) {
    host.isUp = true;
  }

  /** How many writes were acknowledged. */
  get acknowledged(): number {
    return this.accounts.reduce((sum, account) => sum + account.acknowledged, 0);
  }

  connect(): void {
    const { accounts, host, network, server } = this;
    const account = new Account(`${host.name}:${accounts.length}`);
    accounts.push(account);
    const stream = network.connect(host, server, SERVER_PORT, () => this.write(account, stream));
    this.stream = stream;
    let rest = '';
    let waitReply: string[] | undefined;
    stream.on('data', (bytes: Buffer) => {
      const lines = (rest + bytes.toString('latin1')).split('\r\n');
      rest = lines.pop()!;
      if (waitReply !== undefined) {
        if (waitReply.push(...lines) < 3) return;
        if (waitReply[1] === ':1') {
          account.confirmed = account.acknowledged;
          this.onConfirmed?.();
        }
        waitReply = undefined;
      } else {
        for (const line of lines) account.answer(line, network.world.nowUs);
        if (account.answered < account.sent) return;
        if (this.habits.waitsForAof && this.draws.chance(this.habits.waitsForAof)) {
          waitReply = [];
          stream.write(`WAITAOF 1 0 ${PATIENCE_MS}\r\n`);
          return;
        }
      }
      this.after(this.draws.about(this.habits.gapUs), () => this.write(account, stream));
    });
    stream.on('error', () => {});
    stream.on('close', () => {
      this.stream = undefined;
      this.after(PAUSE_MS * 1000, () => this.connect());
    });
    this.expectAnswer(account, stream);
  }

  /** Writes no more. */
  stop(): void {
    this.isOver = true;
    this.stream?.destroy();
  }

  private write(account: Account, stream: Duplex): void {
    if (stream.destroyed) return;
    const { draws } = this;
    const count = draws.chance(PIPELINE) ? PIPELINE_LENGTH : 1;
    let requests = '';
    for (let i = 0; i < count; i++) {
      const text = 'x'.repeat(draws.below(this.habits.valueBytes));
      requests += `SET ${account.key} ${++account.sent}:${text}\r\n`;
    }
    stream.write(requests);
    this.expectAnswer(account, stream);
  }

  private expectAnswer(account: Account, stream: Duplex): void {
    const { answered } = account;
    this.after(PATIENCE_MS * 1000, () => {
      if (account.answered === answered) stream.destroy();
    });
  }

  private after(us: number, run: () => void): void {
    this.network.world.after(us, this.host, 'client', () => {
      if (!this.isOver) run();
    });
  }
}
