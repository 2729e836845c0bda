/**
 * The client's connection for commands. After a disconnect or a redirection it reconnects, as the
 * same user and to the same database. No command goes to another database than the one asked for.
 */

import { redirectionOf } from '../../resp/redirection.js';
import type { TypedReply } from '../../resp/reply-tagger.js';
import { CommandError, Link } from '../../server/network/link.js';
import { UsageError } from '../usage-error.js';
import type { ClientOptions } from './client-options.js';
import {
  addressOf,
  dial,
  type Handshake,
  type HandshakeError,
  handshakeOf,
  MAX_REDIRECTIONS,
  shakeHands,
} from './connection.js';
import { SUBSCRIPTION_COMMAND, Subscriptions } from './subscriptions.js';

/** The commands that may lead to the database after a refused SELECT. */
const MAY_SELECT = /^(auth|hello|select|reset|quit)$/;

/** A command was held back, because it would have run in another database. */
export class NotSelectedError extends UsageError {}

export interface SessionEvents {
  /** @param request undefined for a message of MONITOR or Pub/Sub */
  onReply(reply: TypedReply, request?: readonly Buffer[]): void;
  /** Receives RESP3 pushes outside Pub/Sub. */
  onPush(message: TypedReply): void;
  onRedirection?(slot: number, address: string): void;
  /** If present, the connection stays in use after the server has refused a handshake command. */
  onRefusal?(error: CommandError): void;
}

export class Session {
  /** Wraps the output of a message that arrives unasked, so that a prompt can be redrawn. */
  aroundMessage = (show: () => void): void => show();
  /** Called if a subscribed connection ends between commands. */
  onSubscriptionsLost: (error: CommandError) => void = () => {};
  /** Nobody reads the replies, so a refused SELECT among the commands counts like that of -n. */
  isUnattended = false;
  private readonly subscriptions = new Subscriptions();
  private interruption = new AbortController();
  private link: Link | undefined = undefined;
  private isInTransaction = false;
  private readonly handshake: Handshake;
  /** The server has refused a handshake command, which AUTH may make possible. */
  private isHandshakeIncomplete = false;
  /** The error code with which the server has refused the handshake's SELECT. */
  private selectRefusal: string | undefined = undefined;

  constructor(
    private readonly options: ClientOptions,
    private readonly events: SessionEvents,
  ) {
    this.handshake = handshakeOf(options);
  }

  get address(): string {
    return addressOf(this.options);
  }

  get prompt(): string {
    const db = String(this.handshake.get('select')?.[1] ?? 0);
    const mode = this.isSubscribed ? '(subscribed mode)' : '';
    return `${this.address}${db === '0' ? '' : `[${db}]`}${this.isInTransaction ? '(TX)' : ''}${mode}> `;
  }

  get isSubscribed(): boolean {
    return !this.subscriptions.isEmpty;
  }

  /** Aborted by the next `interrupt`. */
  get signal(): AbortSignal {
    return this.interruption.signal;
  }

  /** Ends the running command, its repetitions, and all subscriptions. */
  interrupt(): void {
    this.interruption.abort();
    this.interruption = new AbortController();
    this.close();
  }

  /** If there are subscriptions, waits while messages are shown. @throws CommandError at their end */
  async readMessages(): Promise<void> {
    if (!this.isSubscribed) return;
    await new Promise((_, reject) => {
      this.onSubscriptionsLost = reject;
    });
  }

  /**
   * Sends a command and shows its reply. For MONITOR it shows all messages until the
   * connection ends.
   * @returns false for an error reply
   * @throws CommandError if there is no connection; NotSelectedError
   */
  async run(words: readonly Buffer[]): Promise<boolean> {
    const name = String(words[0]).toLowerCase();
    let isAsked = false;
    for (let redirections = 0; ; redirections++) {
      const link = await this.connected();
      this.checkDatabase(name);
      if (isAsked) await link.command('ASKING');
      const reply = await this.ask(link, name, words);
      if (reply === undefined) return true;
      const target = redirectionOf(reply);
      const mayFollow =
        this.options.followsRedirections &&
        !this.isInTransaction &&
        redirections < MAX_REDIRECTIONS;
      if (target === undefined || !mayFollow) {
        const hasWorked = reply.type !== 'error';
        this.note(name, words, reply);
        this.events.onReply(reply, words);
        const hasLoggedIn = hasWorked && (name === 'auth' || name === 'hello');
        if (hasLoggedIn && this.isHandshakeIncomplete && !this.isInTransaction)
          await this.sendHandshake(link);
        return hasWorked;
      }
      isAsked = target.isAsk;
      this.switchServer(target.host || this.options.host, target.port);
      this.events.onRedirection?.(target.slot, this.address);
    }
  }

  /** Makes the next command connect to another server. */
  switchServer(host: string, port: number): void {
    this.close();
    Object.assign(this.options, { host, port, path: '' });
  }

  /** Closes the connection, which also ends a blocked command. */
  close(): void {
    const { link } = this;
    this.link = undefined;
    this.isInTransaction = false;
    this.subscriptions.clear();
    link?.close();
  }

  /** @throws CommandError */
  async connected(): Promise<Link> {
    if (this.link?.isOpen) return this.link;
    if (this.isInTransaction) {
      // After a reconnect, the rest of the transaction would run as separate commands.
      this.close();
      throw new CommandError('CLOSED the connection was lost during a transaction');
    }
    // The link exists before the socket is connected, so that `close` can abort the attempt.
    const link = await dial(this.options, (socket) => {
      this.link = new Link(socket);
      return this.link;
    });
    link.onMessage = (message) =>
      this.aroundMessage(() => {
        if (this.pubSubKind(message) === undefined) this.events.onPush(message);
        else this.events.onReply(message);
      });
    link.onClose = (error) => {
      if (!this.isSubscribed) return;
      this.subscriptions.clear();
      this.onSubscriptionsLost(error);
    };
    await this.sendHandshake(link);
    return link;
  }

  private async sendHandshake(link: Link): Promise<void> {
    const { onRefusal } = this.events;
    this.selectRefusal = undefined;
    try {
      await shakeHands(link, this.handshake);
      this.isHandshakeIncomplete = false;
    } catch (error) {
      if (onRefusal === undefined || !link.isOpen) {
        link.close();
        throw error;
      }
      this.isHandshakeIncomplete = true;
      const refusal = error as HandshakeError;
      onRefusal(refusal);
      this.selectRefusal = refusal.isOfSelect ? refusal.code : await this.trySelect(link);
    }
  }

  /** Sends the SELECT that another refusal may have prevented. @returns the code of its error */
  private async trySelect(link: Link): Promise<string | undefined> {
    const words = this.handshake.get('select');
    try {
      if (words !== undefined) await link.command(...words);
      return undefined;
    } catch (error) {
      return (error as CommandError).code;
    }
  }

  private checkDatabase(name: string): void {
    // Until a login, the server refuses the commands itself.
    if ([undefined, 'NOAUTH'].includes(this.selectRefusal) || MAY_SELECT.test(name)) return;
    const db = this.handshake.get('select')?.[1] ?? '';
    throw new NotSelectedError(`The command was not sent, because SELECT ${db} has failed.`);
  }

  /** @returns undefined if there is no reply to show */
  private async ask(
    link: Link,
    name: string,
    words: readonly Buffer[],
  ): Promise<TypedReply | undefined> {
    // SHUTDOWN closes the connection instead of replying, so check with PING that the server is
    // there.
    if (name === 'shutdown' && !this.isSubscribed)
      return link.request(['PING']).then(() => link.request(words).catch(() => undefined));
    try {
      const isStream =
        (name === 'monitor' || SUBSCRIPTION_COMMAND.test(name)) && !this.isInTransaction;
      if (link.isOpen && (isStream || this.isSubscribed))
        return await this.listen(link, name, words);
      return await link.request(words);
    } catch (error) {
      if (link === this.link) throw error;
      return undefined;
    }
  }

  /**
   * Sends a command, and shows the messages that arrive until it is answered.
   * @returns its reply, or undefined after its last confirmation
   */
  private listen(
    link: Link,
    name: string,
    words: readonly Buffer[],
  ): Promise<TypedReply | undefined> {
    const { onClose, onMessage } = link;
    let left = this.subscriptions.confirmationCount(name, words.length - 1);
    return new Promise((resolve, reject) => {
      const finish = (reply?: TypedReply) => {
        Object.assign(link, { onClose, onMessage });
        resolve(reply);
      };
      link.onClose = (error) => {
        this.subscriptions.clear();
        reject(error);
      };
      link.onMessage = (message) => {
        const kind = this.pubSubKind(message);
        const isMessage = kind !== undefined || message.type === 'push' || name === 'monitor';
        if (!isMessage || message.type === 'error') return finish(message);
        this.events.onReply(message);
        if (kind === name && --left === 0) finish();
      };
      link.send(words);
    });
  }

  private pubSubKind(message: TypedReply): string | undefined {
    // A refused handshake may have left the connection in RESP2.
    const isResp3 = String(this.handshake.get('hello')?.[1]) === '3' && !this.isHandshakeIncomplete;
    return this.subscriptions.note(message, isResp3);
  }

  private note(name: string, words: readonly Buffer[], reply: TypedReply): void {
    if (['exec', 'discard', 'reset'].includes(name)) this.isInTransaction = false;
    if (this.isInTransaction) return;
    if (reply.type === 'error') {
      if (name !== 'select' || !this.isUnattended) return;
      const current = this.handshake.get(name)?.[1] ?? 0;
      if (this.selectRefusal === undefined && String(words[1]) === String(current)) return;
      this.handshake.set(name, words);
      this.isHandshakeIncomplete = true;
      [this.selectRefusal] = String(reply.bytes).split(' ');
      return;
    }
    if (name === 'select' || name === 'reset') this.selectRefusal = undefined;
    if (name === 'multi') this.isInTransaction = true;
    if (name === 'reset') this.handshake.clear();
    if (name === 'reset' || name === 'quit') this.subscriptions.clear();
    if (['auth', 'hello', 'select'].includes(name) && words.length > 1)
      this.handshake.set(name, words);
  }
}
