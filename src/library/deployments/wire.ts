/**
 * A connection between two nodes that a test can block. As in a network partition, events are delayed until
 * it is unblocked, and the connection reports no error.
 */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

export interface WireOptions {
  /** Called when the connection has been established. */
  onReady(): void;
  /** Called for each event that is delivered, in either direction. */
  onEvent(): void;
  isBlocked(): boolean;
}

export class Wire extends Duplex {
  private isOpen = false;
  private socket: Duplex | undefined = undefined;
  /** Events from one end that have not been delivered to the other. */
  private readonly held: (() => void)[] = [];

  constructor(
    dial: (onReady: () => void) => Duplex,
    private readonly options: WireOptions,
  ) {
    super({ allowHalfOpen: false });
    this.pass(() => {
      const socket = dial(() => {
        this.isOpen = true;
        this.pass(options.onReady);
      });
      this.socket = socket;
      socket.on('data', (bytes) => {
        if (options.isBlocked()) socket.pause();
        this.pass(() => (this.push(bytes) ? socket.resume() : socket.pause()));
      });
      socket.on('end', () => this.pass(() => this.push(null)));
      socket.on('error', (error) => this.pass(() => this.destroy(error)));
      socket.on('close', () => this.pass(() => this.destroy()));
    });
  }

  /** Whether the socket is still in its TCP or TLS handshake. */
  get isConnecting(): boolean {
    return !this.isOpen && this.socket?.destroyed === false;
  }

  get localAddress(): string | undefined {
    return (this.socket as Socket | undefined)?.localAddress;
  }

  /** Delivers the held events. Call it whenever the connection may have been unblocked. */
  releaseHeld(): void {
    const { held, options } = this;
    while (held.length > 0 && !this.destroyed && !options.isBlocked()) {
      options.onEvent();
      held.shift()!();
    }
  }

  private pass(event: () => void): void {
    this.held.push(event);
    this.releaseHeld();
  }

  override _read(): void {
    this.socket?.resume();
  }

  override _write(bytes: Buffer, _encoding: string, done: () => void): void {
    this.pass(() => this.socket!.write(bytes, () => done()));
  }

  override _final(done: () => void): void {
    this.pass(() => this.socket!.end(() => done()));
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.socket?.destroy();
    done(error);
  }
}
