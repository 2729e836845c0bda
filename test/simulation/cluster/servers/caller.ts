/** A client's connections to the nodes of a cluster: one per node, opened on demand. */
import { type Reply, RespClient } from '../../../../src/server/network/resp-client.js';
import type { Network } from '../../network.js';
import { SERVER_PORT } from '../../ports.js';
import { type Host, Violation } from '../../world.js';

/** The reply timeout. */
const PATIENCE_US = 1_000_000;
/** The most redirections that a request follows. */
const MOST_REDIRECTS = 2;
const MOVED = /^MOVED \d+ (.*):\d+$/;

export const NO_ANSWER = new Error('no answer');

export class Caller {
  redirects = 0;
  private readonly links = new Map<string, RespClient>();

  constructor(
    private readonly network: Network,
    readonly host: Host,
  ) {
    host.isUp = true;
  }

  /** @param then called once; with an error if no answer comes */
  call(address: string, words: readonly string[], then: (reply: Reply) => void): void {
    const { host } = this;
    const link = this.linkTo(address);
    const timeout = host.world.after(PATIENCE_US, host, 'client', () => {
      link.close();
      then(NO_ANSWER);
    });
    link.send(words, (reply) => {
      timeout.isCancelled = true;
      host.world.attempt(() => then(reply));
    });
  }

  /** Follows MOVED redirections. @param then also receives the node that gave the final reply */
  route(
    address: string,
    words: readonly string[],
    then: (reply: Reply, address: string, host: Host) => void,
    left = MOST_REDIRECTS,
  ): void {
    const host = this.host.world.hosts.find((each) => each.address === address)!;
    this.call(address, words, (reply) => {
      const next = reply instanceof Error ? MOVED.exec(reply.message)?.[1] : undefined;
      if (next === address) throw new Violation(`C9: ${address} sends a client to itself`);
      if (next === undefined || left === 0) {
        then(reply, address, host);
        return;
      }
      this.redirects++;
      this.route(next, words, then, left - 1);
    });
  }

  private linkTo(address: string): RespClient {
    const { host, links, network } = this;
    const known = links.get(address);
    if (known !== undefined && known.state !== 'closed') return known;
    const link = new RespClient((onReady) => network.connect(host, address, SERVER_PORT, onReady), {
      onClose: () => {},
    });
    links.set(address, link);
    return link;
  }
}
