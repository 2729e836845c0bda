/**
 * A server with in-memory clients and a manual clock, for tests of blocking commands.
 * It adds test commands that cover every way of blocking. They operate on a string of letters that
 * the server treats as a list.
 *
 *     wpush key letters              appends letters; replies with the length
 *     wpop key [key ...] timeout     pops the first letter of the first non-empty key
 *     wmove source target timeout    moves the first letter of one key to the end of another
 *     wtake key n timeout            pops n letters at once; fails with NOGROUP if the key is deleted
 *
 * Tests that use them do not depend on lists or on the details of BLPOP.
 */
import { tmpdir } from 'node:os';
import type { Duplex } from 'node:stream';
import { Server } from '../../src/app/server.js';
import type { ServerOptions } from '../../src/app/server-options.js';
import { parseTimeout } from '../../src/commands/block-timeout.js';
import { coreCommands } from '../../src/commands/index.js';
import { Kind, KindSet } from '../../src/keyspace/kinds.js';
import { ReplyError } from '../../src/resp/reply-error.js';
import type { Call } from '../../src/server/api/call.js';
import type { CommandFlag, CommandSpec } from '../../src/server/api/command.js';
import { ManualClock } from '../../src/server/clock/clock.js';
import { Config } from '../../src/server/config/config.js';
import type { DirectiveOptions } from '../../src/server/config/directives/index.js';
import { nodeFiles } from '../../src/server/config/node-files.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { pair } from './connection.js';
import { infoField } from './info.js';
import { setDirective } from './set-directive.js';
import { turns, until } from './wait.js';

/** Event-loop turns needed for an in-memory round trip. */
const TURNS = 4;
const CRLF = Buffer.from('\r\n');
const GONE = new ReplyError('NOGROUP the key is gone');

export class WaitingRig {
  readonly clock = new ManualClock(1_700_000_000_000);
  readonly server: Server;
  private readonly clients: RigClient[] = [];

  constructor(directives: DirectiveOptions = {}, options: Partial<ServerOptions> = {}) {
    const config = new Config({ workingDirectory: tmpdir(), directories: nodeFiles() });
    setDirective(config, 'port', 0);
    for (const [name, value] of Object.entries(directives)) {
      setDirective(config, name, value);
    }
    const { clock } = this;
    const commands = [...coreCommands, ...waitingCommands];
    this.server = new Server({
      config,
      clock,
      log: silentLog,
      debugArena: true,
      commands,
      ...options,
    });
  }

  connect(): RigClient {
    const [mine, its] = pair();
    this.server.attach(its);
    const client = new RigClient(mine);
    this.clients.push(client);
    return client;
  }

  /** Lets pending I/O complete. */
  settle(): Promise<void> {
    return turns(TURNS);
  }

  /** Advances the clock. */
  async advance(ms: number): Promise<void> {
    this.clock.advance(ms);
    await this.settle();
  }

  /** Sends requests in one write and returns all replies since the last call. */
  async ask(client: RigClient, ...requests: string[]): Promise<string> {
    client.send(...requests);
    await this.settle();
    return client.taken();
  }

  /** A field of INFO. */
  info(section: string, field: string): string | undefined {
    return infoField(this.server.info.render([section]), field);
  }

  async close(): Promise<void> {
    for (const client of this.clients) client.hangUp();
    await this.server.stop();
  }
}

export class RigClient {
  /** Whether the server has ended the connection. */
  isEnded = false;
  private text = '';
  private asked = 0;

  constructor(private readonly stream: Duplex) {
    stream.on('data', (chunk: Buffer) => (this.text += chunk.toString('latin1')));
    stream.on('error', () => {});
    stream.on('end', () => (this.isEnded = true));
  }

  /** Sends inline requests. */
  send(...requests: string[]): void {
    this.stream.write(requests.map((request) => `${request}\r\n`).join(''));
  }

  /** Sends binary requests. @returns the replies, once the last has arrived */
  async askBytes(requests: readonly (readonly Uint8Array[])[]): Promise<string> {
    const end = `end of ${++this.asked}`;
    const parts: Uint8Array[] = [];
    for (const words of [...requests, [Buffer.from('ECHO'), Buffer.from(end)]]) {
      parts.push(Buffer.from(`*${words.length}\r\n`));
      for (const word of words) parts.push(Buffer.from(`$${word.length}\r\n`), word, CRLF);
    }
    this.stream.write(Buffer.concat(parts));
    await until(() => this.text.endsWith(`${end}\r\n`));
    return this.taken();
  }

  /** The data received since the last call, with lines joined by spaces. */
  taken(): string {
    const { text } = this;
    this.text = '';
    return text.trimEnd().replaceAll('\r\n', ' ');
  }

  /** Like `taken`, as an array of lines. */
  takenLines(): string[] {
    const { text } = this;
    this.text = '';
    return text.split('\r\n').slice(0, -1);
  }

  hangUp(): void {
    this.stream.destroy();
  }
}

function command(
  name: string,
  arity: number,
  flags: CommandFlag[],
  run: (call: Call) => void,
): CommandSpec {
  return {
    name,
    summary: 'For tests.',
    since: '7.2.0',
    group: 'list',
    complexity: 'O(1)',
    arity,
    flags,
    reply: 'any',
    run,
  };
}

export const waitingCommands: readonly CommandSpec[] = [
  command('wpush', 3, ['write', 'fast'], (call) => {
    call.reply.int(push(call, 1, call.args.view(2)));
  }),
  command('wpop', -3, ['write', 'blocking'], (call) => {
    const { args, reply } = call;
    const deadlineMs = parseTimeout(call, args.count - 1);
    const keys = Array.from({ length: args.count - 2 }, (_, i) => i + 1);
    for (const i of keys) {
      const letter = take(call, i, 1);
      if (letter === undefined) continue;
      reply.array(2);
      reply.bulk(args.buf, args.off(i), args.len(i));
      reply.bulk(letter, 0, 1);
      call.propagateAs('wtake', args.bytes(i), '1', '0');
      return;
    }
    call.blockOnKeys({ keys, deadlineMs, nullReply: 'array' });
  }),
  command('wmove', 4, ['write', 'fast', 'blocking'], (call) => {
    const deadlineMs = parseTimeout(call, 3);
    call.writeKind(2, KindSet.List);
    const letter = take(call, 1, 1);
    if (letter === undefined) {
      call.blockOnKeys({ keys: [1], deadlineMs, nullReply: 'bulk' });
      return;
    }
    push(call, 2, letter);
    call.reply.bulk(letter, 0, 1);
  }),
  command('wtake', 4, ['write', 'blocking'], (call) => {
    const { args, reply } = call;
    const n = args.int(2);
    const deadlineMs = parseTimeout(call, 3);
    if (call.writeKind(1, KindSet.List) === 0) throw GONE;
    const letters = take(call, 1, n);
    if (letters !== undefined) reply.bulk(letters, 0, n);
    else call.blockOnKeys({ keys: [1], deadlineMs, nullReply: 'array', onDeletion: true });
  }),
];

/** Appends letters to a key. @returns the new length */
function push(call: Call, i: number, letters: Uint8Array): number {
  const { db } = call;
  const e = call.writeKind(i, KindSet.List);
  const before = e === 0 ? Buffer.alloc(0) : db.rawValue(e);
  const after = Buffer.concat([before, letters]);
  if (e === 0) {
    call.addRaw(i, Kind.ListListpack, after, 0, after.length);
  } else {
    db.resizeRaw(e, after.length);
    db.buf.set(after, db.off);
    call.signalReady(i);
  }
  call.dirty++;
  return after.length;
}

/** Pops `n` letters from a key, all or none. */
function take(call: Call, i: number, n: number): Buffer | undefined {
  const { db } = call;
  const e = call.writeKind(i, KindSet.List);
  if (e === 0) return undefined;
  const letters = db.rawValue(e);
  if (letters.length < n) return undefined;
  if (letters.length === n) {
    db.remove(e);
  } else {
    const rest = letters.subarray(n);
    db.resizeRaw(e, rest.length);
    db.buf.set(rest, db.off);
  }
  call.dirty++;
  return letters.subarray(0, n);
}
