/**
 * Addresses, by IP or by name. A name is kept as it was given, and looked up beside all else: one that resolves no
 * more keeps its last IP, and still equals itself. So nothing ever waits for a dead host's name.
 */
import { isIP } from 'node:net';
import { isHost, MAX_PORT, parseCount, type Settings } from './settings.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Name {
  /** '': it has never had one. */
  ip: string;
  /** Of the last lookup; undefined: the first is under way. */
  isFound: boolean | undefined;
  /** Who waits for the lookup that is under way; undefined: none is. */
  waiting: (() => void)[] | undefined;
}

const NAMES_MAX = 10_000;

/** @returns undefined: these are no host and port */
export function parseAddress(host = '', portText = ''): Address | undefined {
  const port = parseCount(portText) ?? 0;
  return isHost(host) && port > 0 && port <= MAX_PORT ? { host, port } : undefined;
}

export class Addresses {
  private readonly names = new Map<string, Name>();

  constructor(
    private readonly settings: Settings,
    private readonly resolve: (name: string, done: (ip: string | undefined) => void) => void,
  ) {}

  /** Names are taken only with `resolve-hostnames yes`. */
  isAllowed(host: string): boolean {
    return this.settings['resolve-hostnames'] || isIP(host) !== 0;
  }

  /** '' while it is not known. */
  ipOf(host: string): string {
    return this.names.get(host)?.ip ?? (isIP(host) === 0 ? '' : host);
  }

  /** The host as others are told it. */
  shown({ host }: Address): string {
    return this.settings['announce-hostnames'] ? host : this.names.get(host)?.ip || host;
  }

  areSame(a: Address, b: Address): boolean {
    if (a.port !== b.port) return false;
    if (a.host === b.host || a.host.toLowerCase() === b.host.toLowerCase()) return true;
    const [ofA, ofB] = [this.names.get(a.host), this.names.get(b.host)];
    // The IP that a name once had may be another host's by now.
    if (ofA !== undefined && ofB !== undefined && !(ofA.isFound && ofB.isFound)) return false;
    return (ofA?.ip ?? a.host) === (ofB?.ip ?? b.host);
  }

  /** Calls once the host has been looked up for the first time, with or without success: mostly at once. */
  whenKnown(host: string, then: () => void): void {
    if (this.names.get(host)?.isFound === undefined) this.lookUp(host, then);
    else then();
  }

  /** Looks a name up anew; an IP needs no time. */
  lookUp(host: string, then: () => void = () => {}): void {
    if (!this.settings['resolve-hostnames'] || isIP(host) !== 0) {
      then();
      return;
    }
    const { names } = this;
    if (!names.has(host) && names.size >= NAMES_MAX) names.clear();
    const name = names.get(host) ?? { ip: '', isFound: undefined, waiting: undefined };
    names.set(host, name);
    if (name.waiting !== undefined) {
      name.waiting.push(then);
      return;
    }
    const waiting = [then];
    name.waiting = waiting;
    this.resolve(host, (ip) => {
      Object.assign(name, { ip: ip ?? name.ip, isFound: ip !== undefined, waiting: undefined });
      for (const go of waiting) go();
    });
  }
}
