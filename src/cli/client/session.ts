/**
 * The connection of `respd cli`. After a disconnect or a redirection it reconnects, as the same
 * user and to the same database.
 */
import { readFileSync } from 'node:fs';
import { connect, isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import type { TypedReply } from '../../resp/reply-tagger.js';
import { type Argument, CommandError, Link } from '../../server/network/link.js';
import type { ClientOptions } from './client-options.js';

/** The commands that are followed by an endless stream of replies. */
const STREAMS = /^(monitor|[ps]?subscribe)$/;
/** In RESP3 these have no reply, only pushes. */
const UNSUBSCRIBES = /^[ps]?unsubscribe$/;
const REDIRECTION = /^(MOVED|ASK) \d+ (.*):(\d+)$/;
const MAX_REDIRECTIONS = 16;

export class Session {
  private link: Link | undefined = undefined;
  private isInTransaction = false;
  /** The commands that set up a new connection (AUTH, HELLO, SELECT), by name. */
  private readonly greetings = new Map<string, readonly Argument[]>();

  constructor(
    private readonly options: ClientOptions,
    private readonly show: (reply: TypedReply, request?: readonly Buffer[]) => void,
  ) {
    const { db, format, password, protocol = format === 'json' ? 3 : 2, user } = options;
    if (password !== '' || user !== '')
      this.greetings.set('auth', ['AUTH', ...(user === '' ? [] : [user]), password]);
    if (protocol === 3) this.greetings.set('hello', ['HELLO', 3]);
    if (db !== 0) this.greetings.set('select', ['SELECT', db]);
  }

  get address(): string {
    const { host, path, port } = this.options;
    return path || `${host}:${port}`;
  }

  get prompt(): string {
    const db = String(this.greetings.get('select')?.[1] ?? 0);
    return `${this.address}${db === '0' ? '' : `[${db}]`}${this.isInTransaction ? '(TX)' : ''}> `;
  }

  /**
   * Sends a command and shows its reply. For MONITOR and SUBSCRIBE it shows all messages until the
   * connection ends.
   * @returns false for an error reply
   * @throws CommandError if there is no connection
   */
  async run(words: readonly Buffer[]): Promise<boolean> {
    const name = String(words[0]).toLowerCase();
    let isAsked = false;
    for (let redirections = 0; ; redirections++) {
      const link = await this.connected();
      if (isAsked) await link.command('ASKING');
      const reply = await this.ask(link, name, words);
      if (reply === undefined) return true;
      const [, kind, host, port] =
        REDIRECTION.exec(reply.type === 'error' ? String(reply.bytes) : '') ?? [];
      if (kind === undefined || this.isInTransaction || redirections === MAX_REDIRECTIONS) {
        this.note(name, words, reply.type !== 'error');
        this.show(reply, words);
        return reply.type !== 'error';
      }
      isAsked = kind === 'ASK';
      this.close();
      Object.assign(this.options, {
        host: host || this.options.host,
        port: Number(port),
        path: '',
      });
    }
  }

  /** Closes the connection, which also ends a blocked command. */
  close(): void {
    const { link } = this;
    this.link = undefined;
    this.isInTransaction = false;
    link?.close();
  }

  /** @throws CommandError */
  async connected(): Promise<Link> {
    if (this.link?.isOpen) return this.link;
    if (this.isInTransaction) {
      // After a reconnect, the rest of the transaction would run as separate commands.
      this.close();
      throw new CommandError('CLOSED the connection has ended, and the transaction with it');
    }
    const link = new Link(this.dial());
    link.onMessage = (message) => this.show(message);
    this.link = link;
    try {
      for (const words of this.greetings.values()) await link.command(...words);
    } catch (error) {
      link.close();
      throw error;
    }
    return link;
  }

  private dial(): Duplex {
    const { host, path, port, tlsFiles, usesTls } = this.options;
    if (path !== '') return connect({ path });
    if (!usesTls) return connect({ host, port, noDelay: true });
    try {
      const files = Object.entries(tlsFiles).map(([name, file]) => [name, readFileSync(file)]);
      return connectTls({
        host,
        port,
        servername: isIP(host) === 0 ? host : undefined,
        ...Object.fromEntries(files),
      });
    } catch (error) {
      throw new CommandError(`CLOSED ${(error as Error).message}`);
    }
  }

  /** @returns undefined if there is no reply to show */
  private async ask(
    link: Link,
    name: string,
    words: readonly Buffer[],
  ): Promise<TypedReply | undefined> {
    // SHUTDOWN closes the connection instead of replying, so check with PING that the server is
    // there.
    if (name === 'shutdown')
      return link.request(['PING']).then(() => link.request(words).catch(() => undefined));
    try {
      if (STREAMS.test(name) && !this.isInTransaction)
        return await this.listen(link, words, Number.POSITIVE_INFINITY);
      if (UNSUBSCRIBES.test(name) && !this.isInTransaction)
        return await this.listen(link, words, words.length - 1);
      return await link.request(words);
    } catch (error) {
      if (link === this.link) throw error;
      return undefined;
    }
  }

  /** Shows incoming messages. @returns an error, or message number `count` */
  private listen(link: Link, words: readonly Buffer[], count: number): Promise<TypedReply> {
    const { onMessage } = link;
    let left = count;
    return new Promise((resolve, reject) => {
      link.onClose = reject;
      link.onMessage = (message) => {
        if (--left > 0 && message.type !== 'error') return onMessage(message);
        link.onMessage = onMessage;
        resolve(message);
      };
      link.send(words);
    });
  }

  private note(name: string, words: readonly Buffer[], hasWorked: boolean): void {
    if (['exec', 'discard', 'reset'].includes(name)) this.isInTransaction = false;
    if (!hasWorked || this.isInTransaction) return;
    if (name === 'multi') this.isInTransaction = true;
    if (name === 'reset') this.greetings.clear();
    if (['auth', 'hello', 'select'].includes(name) && words.length > 1)
      this.greetings.set(name, words);
  }
}

/** The message for a failed connection, with a hint where one helps. */
export function failureText({ address }: Session, { code, message }: CommandError): string {
  if (code !== 'CLOSED') return message;
  const reason = message.slice(code.length + 1);
  if (reason.includes('ECONNREFUSED'))
    return `No server listens at ${address}. -p names another port.`;
  const hint = /verify|self.signed/.test(reason)
    ? ' --cacert names the file of its authority.'
    : '';
  return `${address}: ${reason.trim()}.${hint}`;
}
