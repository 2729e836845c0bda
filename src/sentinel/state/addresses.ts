/**
 * Instance addresses and their DNS cache. A host name is stored as given and resolved in the
 * background. If it stops resolving, it keeps its last IP and still compares equal to itself, so
 * the name of a dead host never delays a failover.
 */
import { isIP } from 'node:net';
import { isHost, MAX_PORT, parseCount, type Settings } from './settings.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Name {
  /** The last resolved IP, or '' if there never was one. */
  ip: string;
  /** Whether the last lookup succeeded. Undefined until the first has finished. */
  isFound: boolean | undefined;
  /** Callbacks for the running lookup. Undefined if none is running. */
  waiting: (() => void)[] | undefined;
}

const NAMES_MAX = 10_000;

/** @returns undefined if the host or the port is invalid */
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

  /** Host names are accepted only with `resolve-hostnames yes`. */
  isAllowed(host: string): boolean {
    return this.settings['resolve-hostnames'] || isIP(host) !== 0;
  }

  /** Returns '' for a name that has not resolved yet. */
  ipOf(host: string): string {
    return this.names.get(host)?.ip ?? (isIP(host) === 0 ? '' : host);
  }

  /** The host to announce: the name with `announce-hostnames yes`, otherwise the IP if known. */
  shown({ host }: Address): string {
    return this.settings['announce-hostnames'] ? host : this.names.get(host)?.ip || host;
  }

  areSame(a: Address, b: Address): boolean {
    if (a.port !== b.port) return false;
    if (a.host === b.host || a.host.toLowerCase() === b.host.toLowerCase()) return true;
    const [ofA, ofB] = [this.names.get(a.host), this.names.get(b.host)];
    // A stale IP may belong to another host by now.
    if (ofA !== undefined && ofB !== undefined && !(ofA.isFound && ofB.isFound)) return false;
    return (ofA?.ip ?? a.host) === (ofB?.ip ?? b.host);
  }

  /**
   * Calls `then` once the first lookup of the host has finished, successfully or not. Usually that
   * is synchronous.
   */
  whenKnown(host: string, then: () => void): void {
    if (this.names.get(host)?.isFound === undefined) this.lookUp(host, then);
    else then();
  }

  /** Resolves a name again. For an IP, `then` is called synchronously. */
  lookUp(host: string, then: () => void = () => {}): void {
    if (!this.settings['resolve-hostnames'] || isIP(host) !== 0) {
      then();
      return;
    }
    const { names } = this;
    if (!names.has(host) && names.size >= NAMES_MAX) names.clear();
    const name = names.getOrInsertComputed(host, () => ({
      ip: '',
      isFound: undefined,
      waiting: undefined,
    }));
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
