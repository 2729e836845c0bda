/**
 * The main thread's handle for one I/O thread and its connections. The thread runs worker-main.ts.
 */
import type { Socket } from 'node:net';
import { Worker } from 'node:worker_threads';
import { embeddedFile } from '../../platform/embedded.js';
import { descriptorOf } from '../../platform/socket-handles.js';
import { stackOf } from '../../platform/stack-trace.js';
import { clearTimeout, setTimeout } from '../../platform/timers.js';
import type { Peer } from '../clients/peers.js';
import type { SocketThreadsParts } from '../network/socket-threads.js';
import type { TlsSettings } from '../network/tls/acceptor.js';
import type { ThreadCounters } from '../stats.js';
import { Channel } from './channel.js';
import { RING_BYTES, type ThreadData, type ThreadMessage, ToMain, ToThread } from './records.js';
import { copyShared, newRingMemory } from './ring.js';
import { RingTransport, type RingTransportHost } from './ring-transport.js';
import { WakeListener } from './wake-listener.js';

/** Connection IDs wrap around here, long after the last record of an earlier connection. */
const ID_LIMIT = 2 ** 30;
/** How long a stopping thread may take to send its last replies. */
const STOP_LIMIT_MS = 1000;

export class IoThread implements RingTransportHost {
  readonly channel: Channel;
  readonly counters: ThreadCounters;
  readonly refused = new Set<RingTransport>();
  /** Connections whose TLS handshake is in progress. */
  readonly handshakes = new Map<number, Peer>();
  private readonly transports = new Map<number, RingTransport>();
  private readonly rings = {
    toMain: newRingMemory(RING_BYTES),
    toThread: newRingMemory(RING_BYTES),
  };
  private worker: Worker | undefined = undefined;
  private lastId = 0;

  /**
   * @param onEnd called once, when the thread and its connections are gone or it failed to start
   */
  constructor(
    private readonly parts: SocketThreadsParts,
    readonly number: number,
    private readonly onEnd: (why: string) => void,
  ) {
    this.counters = parts.stats.threads[number - 1] ??= { reads: 0, writes: 0 };
    this.channel = new Channel({
      input: this.rings.toMain,
      output: this.rings.toThread,
      onRecord: (id, kind, bytes, start, end) => this.take(id, kind, bytes, start, end),
      onDrain: () => {
        const refused = [...this.refused];
        this.refused.clear();
        for (const transport of refused) transport.drained();
      },
      wake: () => this.post({ kind: 'wake' }),
    });
  }

  get connections(): number {
    return this.transports.size + this.handshakes.size;
  }

  /** @returns whether the thread started */
  async start(): Promise<boolean> {
    const listener = new WakeListener();
    let onStarted = () => {};
    const wakePath = await listener.open((socket) => {
      this.channel.wakeBy(socket.unref());
      onStarted();
    });
    try {
      const worker = this.launch({ ...this.rings, wakePath });
      await new Promise<void>((resolve) => {
        onStarted = resolve;
        worker.once('exit', onStarted);
        if (wakePath === undefined) worker.once('online', onStarted);
      });
      if (!this.parts.keepsProcess) worker.unref();
    } catch (error) {
      this.ended((error as Error).message);
    }
    listener.close();
    return this.worker !== undefined;
  }

  private launch(workerData: ThreadData): Worker {
    const worker = new Worker(embeddedFile('build/workers/io.cjs'), {
      eval: true,
      workerData,
      execArgv: [],
      name: 'respd-io',
    });
    let failure: string | undefined;
    worker.on('message', () => this.channel.receive());
    worker.on('error', (error) => {
      failure = stackOf(error);
    });
    worker.on('exit', (code) => this.ended(failure ?? `exit code ${code}`));
    this.worker = worker;
    return worker;
  }

  /** Stops the thread after it has written its pending output. */
  async stop(): Promise<void> {
    const { worker } = this;
    if (worker === undefined) return;
    worker.ref();
    this.channel.send(0, ToThread.Stop);
    const limit = setTimeout(() => void worker.terminate(), STOP_LIMIT_MS);
    await new Promise((resolve) => worker.once('exit', resolve));
    clearTimeout(limit);
  }

  useTls(settings: TlsSettings | undefined): void {
    this.post({ kind: 'tls', settings });
  }

  /** Transfers a socket that has not been read from yet. */
  adopt(socket: Socket, peer: Peer): void {
    const id = this.newId();
    const descriptor = descriptorOf(socket);
    try {
      this.post({ kind: 'socket', id, socket, tlsPeer: peer.isTls ? peer : undefined }, [socket]);
    } catch {
      // The transfer briefly needs a second descriptor, and none was free.
      this.parts.stats.connectionsRejected++;
      socket.destroy();
      return;
    }
    if (peer.isTls) this.handshakes.set(id, peer);
    else this.open(id, descriptor, peer);
  }

  private post(message: ThreadMessage, sockets: Socket[] = []): void {
    // The type definitions predate transferable sockets.
    this.worker?.postMessage(message, sockets as never[]);
  }

  private newId(): number {
    do this.lastId = (this.lastId + 1) % ID_LIMIT;
    while (this.transports.has(this.lastId));
    return this.lastId;
  }

  private open(id: number, descriptor: number, peer: Peer): void {
    const transport = new RingTransport(this, id, descriptor);
    this.transports.set(id, transport);
    this.parts.onConnection(transport, peer);
  }

  private take(id: number, kind: ToMain, bytes: Buffer, start: number, end: number): void {
    const transport = this.transports.get(id);
    if (transport === undefined) this.endHandshake(id, kind, bytes.subarray(start, end));
    else if (kind === ToMain.Data) {
      // Copy to the usual read buffer, so that commands never see shared memory.
      const { readBuffer } = this.parts;
      copyShared(bytes, start, end, readBuffer, 0);
      this.counters.reads++;
      transport.received(readBuffer, end - start);
    } else if (kind === ToMain.Open) this.renumber(transport, bytes.readInt32LE(start));
    else if (kind === ToMain.End) transport.peerEnded();
    else if (kind === ToMain.Close) {
      this.transports.delete(id);
      transport.closed();
    } else transport.sent(bytes.readInt32LE(start), kind === ToMain.Stalled);
  }

  private endHandshake(id: number, kind: ToMain, bytes: Buffer): void {
    const peer = this.handshakes.get(id);
    if (peer === undefined) return;
    if (kind === ToMain.UserName) {
      const userNames = [...(peer.userNames ?? []), bytes.toString('latin1')];
      this.handshakes.set(id, { ...peer, userNames });
      return;
    }
    this.handshakes.delete(id);
    if (kind === ToMain.Open) this.open(id, bytes.readInt32LE(), peer);
    else this.parts.onHandshakeFailed(peer, bytes.toString());
  }

  /**
   * A transferred socket gets a new descriptor, and only that one shows how many files are open.
   */
  private renumber(transport: RingTransport, descriptor: number): void {
    transport.descriptor = descriptor;
    if (!this.parts.files.isTouchedBy(descriptor)) return;
    this.parts.stats.connectionsRejected++;
    transport.destroy();
  }

  private ended(why: string): void {
    const transports = [...this.transports.values()];
    this.worker = undefined;
    this.transports.clear();
    this.handshakes.clear();
    for (const transport of transports) transport.closed();
    this.onEnd(why);
  }
}
