/**
 * Implements `record`, `fail`, `hang`, `delay` and the clients' side of `pause` with an interceptor in the
 * command processor. The interceptor is installed only while one of them is active, so it costs nothing
 * otherwise. The recording and the faults outlive a restart: `attach` moves them to the new server.
 */
import type { Server } from '../../app/server.js';
import type { Args } from '../../resp/args.js';
import type { ReplyError } from '../../resp/reply-error.js';
import { ClientFlag } from '../../server/api/client.js';
import type { Command } from '../../server/api/command-table.js';
import { isWebUi } from '../../server/api/emulation.js';
import { Trait } from '../../server/api/traits.js';
import type { Client } from '../../server/clients/client.js';
import type { Interceptor } from '../../server/execution/command-processor.js';
import { ServerGate, type Verdict } from '../../server/execution/gate.js';
import type { Fault } from '../server-types.js';
import { inspectAs } from '../summaries.js';
import { nextTurn } from '../until.js';
import { FaultRule } from './fault-rule.js';
import { type Cause, HeldReplies } from './held-replies.js';
import type { AnyFaultOptions, FaultKind } from './helper-arguments.js';
import { recordedWord } from './recorded-word.js';

const PAUSE: Cause = { ms: Number.POSITIVE_INFINITY };

export class Interception implements Interceptor {
  isPaused = false;
  held: HeldReplies = undefined!;
  private server: Server = undefined!;
  private readonly rules = new Set<FaultRule>();
  /** The faults that have not been ended. One that is used up may still hold a reply. */
  private readonly faults = new Set<Fault>();
  private recorded: string[][] | undefined = undefined;

  attach(server: Server): void {
    this.server = server;
    this.held = new HeldReplies(server.clock);
    this.isPaused = false;
    this.update();
  }

  record(): string[][] {
    this.recorded = [];
    this.update();
    return this.recorded;
  }

  /** @throws TypeError or RangeError for an invalid option */
  add(kind: FaultKind, options: AnyFaultOptions): Fault {
    const rule = new FaultRule(kind, options, this.server.commands);
    this.rules.add(rule);
    this.update();
    const end = () => {
      this.faults.delete(fault);
      this.rules.delete(rule);
      this.update();
      this.held.release(rule);
      this.server.pauses.release();
    };
    const fault: Fault = { end, [Symbol.dispose]: end };
    this.faults.add(fault);
    return inspectAs(fault, 'Fault', () => ({ kind, ...options }));
  }

  endFaults(): void {
    for (const fault of this.faults) fault.end();
  }

  /** Holds all requests, and all output, such as the reply to a blocking command that times out. */
  pause(): void {
    const { clients, pauses } = this.server;
    this.isPaused = true;
    this.update();
    pauses.set('frozen', { waits: 'all' });
    for (const client of clients.all()) if (isOrdinary(client)) this.held.add(client, 0, PAUSE);
  }

  resume(): void {
    this.isPaused = false;
    this.update();
    this.held.release(PAUSE);
    this.server.pauses.end('frozen');
  }

  private update(): void {
    const isOn = this.rules.size > 0 || this.recorded !== undefined || this.isPaused;
    this.server.gate.set(ServerGate.Intercepted, isOn);
    this.server.execution.processor.interceptor = isOn ? this : undefined;
  }

  onRequest(
    client: Client,
    command: Command,
    args: Args,
    pass: () => Verdict,
  ): Verdict | ReplyError {
    if (!isOrdinary(client)) return pass();
    if (this.isPaused) return 'postponed';
    if (command.has(Trait.TestControl) || isWebUi(client)) return pass();
    const isRecorded = this.recorded !== undefined && !command.has(Trait.Handshake);
    const words = isRecorded
      ? Array.from({ length: args.count }, (_, i) => recordedWord(args.view(i)))
      : undefined;
    const rules = [...this.rules];
    if (rules.some(({ hanging }) => hanging.has(client))) return 'postponed';
    const met = rules.filter((rule) => rule.meetsRequest(command, args));
    const unsentBytes = this.unsentBytes(client);
    const fault = met.find(({ kind }) => kind !== 'delay');
    const outcome = fault === undefined ? pass() : this.refuse(client, fault);
    // A postponed request passes through here again, and is recorded and delayed then.
    if (outcome === 'postponed' || outcome === 'preparing') return outcome;
    if (words !== undefined) this.recorded!.push(words.with(0, String(words[0]).toUpperCase()));
    for (const rule of met) if (rule.kind === 'delay') this.holdReply(client, unsentBytes, rule);
    return outcome;
  }

  /** A script cannot wait halfway, so `hang` and `delay` let it run and hold its reply. */
  inScript(client: Client, command: Command, args: Args): ReplyError | undefined {
    if (!isOrdinary(client)) return undefined;
    const met = [...this.rules].filter((rule) => rule.meetsInScript(command, args));
    for (const rule of met) {
      if (rule.kind !== 'fail') this.holdReply(client, this.unsentBytes(client), rule);
    }
    const failure = met.find(({ kind }) => kind === 'fail');
    if (failure !== undefined) this.count(failure);
    return failure?.error;
  }

  private refuse(client: Client, rule: FaultRule): ReplyError | 'postponed' {
    this.count(rule);
    if (rule.kind === 'fail') return rule.error;
    rule.hanging.add(client);
    return 'postponed';
  }

  private holdReply(client: Client, unsentBytes: number, rule: FaultRule): void {
    if (this.held.add(client, unsentBytes, rule)) this.count(rule);
  }

  /** The output that precedes the reply to the client's running command. */
  private unsentBytes(client: Client): number {
    return client.output.ownBytes + this.server.replyWriter.size;
  }

  private count(rule: FaultRule): void {
    if (--rule.left > 0 || rule.kind === 'hang') return;
    this.rules.delete(rule);
    this.update();
  }
}

/** Resolves once the commands that an ended fault or pause has held have run. */
export async function heldCommandsRun(): Promise<void> {
  await nextTurn();
  await nextTurn();
}

/** Replication links are exempt, and so are the server's internal clients, whose ID is 0. */
function isOrdinary({ flags, id }: Client): boolean {
  return id !== 0 && (flags & (ClientFlag.Master | ClientFlag.Replica)) === 0;
}
