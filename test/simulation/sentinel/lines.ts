/** Connections that carry whole requests and answers over the network's paths, and the machines at their ends. */
import type { Answer, Connection, ConnectionEvents } from '../../../src/sentinel/state/outside.js';
import type { Target } from '../faults.js';
import { Network, type Sender } from '../network.js';
import type { Host } from '../world.js';

const SYNC_US = 2000;

export abstract class Station implements Target {
  readonly ends = new Set<End>();
  readonly disk = {
    freeBytes: Infinity,
    syncUs: SYNC_US,
    heal() {
      this.freeBytes = Infinity;
      this.syncUs = SYNC_US;
    },
  };
  staysDown = false;

  constructor(
    readonly lines: Lines,
    readonly host: Host,
  ) {
    lines.stations.set(host.address, this);
  }

  protected abstract begin(): void;

  abstract serve(words: readonly string[], end: End, reply: (answer: Answer) => void): void;

  start(): void {
    if (this.staysDown) return;
    this.host.starts();
    this.begin();
  }

  dies(isPowerFailure: boolean): void {
    if (!this.host.isUp) return;
    this.host.dies(isPowerFailure, () => {
      for (const end of this.ends) end.close();
    });
  }
}

/** One end of a connection. */
export class End implements Connection, Sender {
  peer: End = this;
  readonly host: Host;
  readonly packets: (() => void)[] = [];
  arrivalUs = 0;
  isOpen = false;
  isSubscribed = false;
  /** Unanswered requests, served one at a time. */
  private readonly requests: [readonly string[], (answer: Answer) => void][] = [];

  /** @param events undefined at the end that serves */
  constructor(
    readonly station: Station,
    readonly port: number,
    readonly events?: ConnectionEvents,
  ) {
    this.host = station.host;
  }

  get localIp(): string {
    return this.host.address;
  }

  open(): void {
    this.isOpen = true;
    this.station.ends.add(this);
  }

  send(words: readonly string[], onAnswer: (answer: Answer) => void): void {
    const { peer } = this;
    if (words[0] === 'SLAVEOF') this.station.lines.onOrder(this, words);
    this.carry(() => peer.requests.push([words, onAnswer]) === 1 && peer.serveNext());
  }

  /** Runs a callback at the other end, if it is still open. */
  carry(arrives: () => void): void {
    const { peer } = this;
    this.station.lines.send(this, () => (peer.isOpen ? arrives() : peer.hangUp()));
  }

  close(): void {
    this.isOpen = false;
    if (this.station.ends.delete(this) && this.host.hasPower) this.hangUp();
  }

  hangUp(): void {
    if (this.peer.isOpen) this.station.lines.send(this, () => this.peer.breaks());
  }

  breaks(): void {
    this.isOpen = false;
    if (this.station.ends.delete(this)) this.events?.onClose();
  }

  private serveNext(): void {
    const [words, onAnswer] = this.requests[0]!;
    this.station.serve(words, this, (answer) => {
      this.requests.shift();
      if (!this.isOpen) return;
      this.carry(() => onAnswer(answer));
      if (this.requests.length > 0) this.serveNext();
    });
  }
}

export class Lines extends Network {
  readonly stations = new Map<string, Station>();
  onOrder: (from: End, words: readonly string[]) => void = () => {};

  dial(from: Station, ip: string, port: number, events: ConnectionEvents): End {
    const near = new End(from, port, events);
    const far = new End(this.stations.get(ip)!, port);
    near.peer = far;
    far.peer = near;
    near.open();
    this.send(near, () => {
      if (!far.host.isUp || !near.isOpen) return far.hangUp();
      far.open();
      far.carry(events.onOpen);
    });
    return near;
  }

  override reset(a: Host, b: Host): void {
    for (const end of this.stations.get(a.address)!.ends) {
      if (end.peer.host !== b) continue;
      for (const each of [end, end.peer])
        this.world.after(0, each.host, 'reset', () => each.breaks());
    }
  }
}
