/**
 * The entry point of an I/O thread: it receives sockets and does their TLS handshakes, reads and
 * writes.
 */
import { connect } from 'node:net';
import {
  type MessagePort,
  parentPort,
  receiveMessageOnPort,
  workerData,
} from 'node:worker_threads';
import { setImmediate } from '../../platform/timers.js';
import { socketTransport } from '../clients/handle-transport.js';
import { OutputBudget } from '../clients/output-budget.js';
import type { Peer } from '../clients/peers.js';
import { newReadBuffer, type Transport } from '../clients/transport.js';
import { RealClock } from '../clock/clock.js';
import { TlsAcceptor } from '../network/tls/acceptor.js';
import { Channel } from './channel.js';
import { RECORD_BYTES, type ThreadData, type ThreadMessage, ToMain, ToThread } from './records.js';
import { type ConnectionHost, ThreadConnection } from './thread-connection.js';

class SocketWorker implements ConnectionHost {
  readonly channel: Channel;
  readonly budget = new OutputBudget();
  readonly connections = new Map<number, ThreadConnection>();
  private readonly readBuffer = newReadBuffer();
  /** The IDs of connections that need a TLS handshake. */
  private readonly ids = new WeakMap<Peer, number>();
  private readonly acceptor = new TlsAcceptor({
    clock: new RealClock(),
    onConnection: (transport, peer, userNames) => {
      const id = this.ids.get(peer)!;
      for (const name of userNames) {
        if (name.length > RECORD_BYTES) continue;
        this.channel.sendBlocking(id, ToMain.UserName, Buffer.from(name, 'latin1'), 0, name.length);
      }
      this.open(id, transport);
    },
    onFailed: (peer, words) => {
      const text = Buffer.from(words);
      this.channel.sendBlocking(this.ids.get(peer)!, ToMain.Failed, text, 0, text.length);
    },
  });

  constructor(
    private readonly port: MessagePort,
    private readonly data: ThreadData,
  ) {
    this.channel = new Channel({
      input: data.toThread,
      output: data.toMain,
      onRecord: (id, kind, bytes, start, end) => {
        // In a worker, process.exit ends only the thread.
        if (kind === ToThread.Stop) setImmediate(() => process.exit());
        else (this.connections.get(id) ?? this.findNew(id))?.take(kind, bytes, start, end);
      },
      wake: () => port.postMessage(undefined),
    });
  }

  start(): void {
    this.port.on('message', (message) => this.take(message));
    if (this.data.wakePath === undefined) return;
    const socket = connect(this.data.wakePath, () => this.channel.wakeBy(socket));
  }

  private take(message: ThreadMessage): void {
    if (message.kind === 'wake') this.channel.receive();
    else if (message.kind === 'tls') this.acceptor.use(message.settings);
    else if (message.tlsPeer === undefined) {
      this.open(message.id, socketTransport(message.socket, this.readBuffer));
    } else {
      this.ids.set(message.tlsPeer, message.id);
      this.acceptor.accept(message.socket, message.tlsPeer);
    }
  }

  private open(id: number, transport: Transport): void {
    this.connections.set(id, new ThreadConnection(this, id, transport));
  }

  /**
   * A record can overtake the message with its socket. @returns undefined if the connection is
   * closed
   */
  private findNew(id: number): ThreadConnection | undefined {
    for (;;) {
      const message: ThreadMessage | undefined = receiveMessageOnPort(this.port)?.message;
      if (message === undefined) return this.connections.get(id);
      if (message.kind !== 'wake') this.take(message);
    }
  }
}

new SocketWorker(parentPort!, workerData).start();
