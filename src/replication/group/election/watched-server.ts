/** One address of `synchronous-members`, and the connection on which the server there reports. */
import type { MasterAddress } from '../../../server/api/replication/replication.js';
import type { Transport } from '../../../server/clients/transport.js';
import { addressText } from '../../../text/host-port.js';
import { LineReader } from '../../replica/line-reader.js';
import type { ElectionParts } from '../parts.js';
import { type MemberReport, parseReport, WATCH } from '../state/member-report.js';
import type { AwakeClock } from './awake-clock.js';
import { dialMember } from './member-dial.js';

/** Rule E2: how long the first connection, or one that replaces a closed one, may take to bring a report. */
const GRACE_MS = 200;
const RETRY_MS = 500;
const ASK = Buffer.from('\n');
const SILENT = 'it does not answer';
const UNREADABLE = 'its report is from a release that this one cannot work with';

/** Error replies that have a known cause. */
const CAUSES: readonly (readonly [RegExp, string])[] = [
  [
    /^-WRONGPASS/,
    "it refuses the password, which is this server's masterauth if it has one, and else its requirepass",
  ],
  [/^-NOAUTH/, 'it wants a password. Give this server the same requirepass, or a masterauth'],
  [/^-ERR AUTH/, 'it has no password, unlike this server'],
  [/^-DENIED/, 'it is in protected mode. Give all members the same requirepass'],
  [/^-ERR Unrecognized REPLCONF/, 'it is not respd 0.11.0 or later'],
];

export class WatchedServer {
  /** Undefined once it has lapsed. */
  report: MemberReport | undefined = undefined;
  /** Why there is no report. */
  problem: string | undefined = undefined;
  /** Whether the last attempt has reached this very process. */
  isSelf = false;
  private close: (() => void) | undefined = undefined;
  /** Set from the first report on a connection. */
  private transport: Transport | undefined = undefined;
  /** When the connection was begun, or last brought an answer. */
  activeMs = 0;
  private lapseMs: number;
  private retryMs = 0;

  constructor(
    private readonly parts: Pick<ElectionParts, 'clock' | 'config' | 'dial' | 'runId'>,
    private readonly time: AwakeClock,
    readonly address: MasterAddress,
    private readonly onChange: () => void,
  ) {
    this.lapseMs = time.nowMs + GRACE_MS;
    this.connect();
  }

  get name(): string {
    return addressText(this.address.host, this.address.port);
  }

  /** Whether the first attempt is still under way. */
  get isAwaited(): boolean {
    return this.report === undefined && this.problem === undefined && !this.isSelf;
  }

  tick(): void {
    const { nowMs, timeoutMs } = this.time;
    if (nowMs >= this.lapseMs && !this.isSelf) {
      this.report = undefined;
      this.problem ??= SILENT;
    }
    if (this.close === undefined) {
      if (nowMs >= this.retryMs) this.connect();
    } else if (nowMs - this.activeMs >= timeoutMs) {
      this.failed(SILENT);
      this.connect();
    } else if (this.transport?.hasRoom) this.transport.writeOwned(ASK);
  }

  /** Tries at once, unless an attempt is under way. */
  retry(): void {
    if (this.close === undefined && !this.isSelf) this.connect();
  }

  stop(): void {
    this.close?.();
    this.close = this.transport = undefined;
  }

  private connect(): void {
    this.activeMs = this.time.nowMs;
    this.close = dialMember(this.parts, {
      address: this.address,
      request: ['REPLCONF', 'group-watch', WATCH],
      isOwn: true,
      onAnswer: (status, transport, rest) => this.opened(status, transport, rest),
      onFailure: (why) =>
        this.failed(CAUSES.find(([error]) => error.test(why))?.[1] ?? why.replace(/^-|\.$/g, '')),
    });
  }

  private opened(status: string, transport: Transport, rest: Buffer): void {
    const lines = new LineReader();
    const isCurrent = () => this.transport === transport;
    const onData = (buf: Buffer, length: number): void => {
      lines.push(Buffer.from(buf.subarray(0, length)));
      for (let line = lines.next(); line !== undefined && isCurrent(); line = lines.next())
        this.take(line.slice(1), line.startsWith('+'));
      if (lines.isTooLong) this.failed(UNREADABLE);
    };
    const onClose = (): void => {
      if (!isCurrent()) return;
      this.stop();
      this.lapseMs = Math.min(this.lapseMs, this.time.nowMs + GRACE_MS);
      this.connect();
    };
    this.transport = transport;
    transport.listen({ onData, onEnd: onClose, onDrain() {}, onClose });
    this.take(status, true);
    onData(rest, rest.length);
  }

  /** Only an answer keeps the report valid, because news also comes from a server that receives nothing. */
  private take(text: string, isAnswer: boolean): void {
    const report = parseReport(text);
    if (report === undefined || report.runId === this.parts.runId) {
      this.failed(report ? undefined : UNREADABLE);
      return;
    }
    this.report = report;
    this.problem = undefined;
    this.isSelf = false;
    if (isAnswer) this.activeMs = this.time.nowMs;
    this.lapseMs = this.activeMs + this.time.timeoutMs;
    this.onChange();
  }

  /** @param problem undefined if the address is this server's own */
  private failed(problem: string | undefined): void {
    this.stop();
    this.report = undefined;
    this.problem = problem;
    this.isSelf = problem === undefined;
    this.retryMs = this.time.nowMs + RETRY_MS;
    this.onChange();
  }
}
