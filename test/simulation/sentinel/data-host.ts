/** A machine with one server of each group, as far as a Sentinel can see them. When it dies, all of them do. */
import type { Answer } from '../../../src/sentinel/state/outside.js';
import { type End, Station } from './lines.js';

export class DataHost extends Station {
  /** By port: the address of each replica's master. It outlives a restart, as after CONFIG REWRITE. */
  readonly masters = new Map<number, string>();
  /** The ports on which it has ever reported the master role. */
  readonly saidMaster = new Set<number>();

  /** By port: when a master last handed over to it with all of its data. */
  readonly handedOverUs = new Map<number, number>();

  protected begin(): void {}

  serve(words: readonly string[], end: End, reply: (answer: Answer) => void): void {
    const [name, first, second] = words;
    const { port } = end;
    if (name === 'FAILOVER' && first === 'TO') {
      reply(this.handOver(port, second));
      return;
    }
    if (name === 'SUBSCRIBE') end.isSubscribed = true;
    else if (name === 'SLAVEOF') this.follow(port, first === 'NO' ? undefined : first);
    else if (name === 'PUBLISH') this.publish(port, first, second);
    else if (name === 'EXEC') {
      for (const other of this.ends) if (other.port === port && other !== end) other.close();
    }
    reply(name === 'PING' ? 'PONG' : name === 'INFO' ? this.info(port) : 'OK');
  }

  publish(port: number, channel: string, text: string): void {
    for (const end of this.ends) {
      if (end.port === port && end.isSubscribed)
        end.carry(() => end.peer.events!.onMessage(['message', channel, text]));
    }
  }

  private follow(port: number, master: string | undefined): void {
    this.host.world.milestone(this.host, `at ${port} follows ${master ?? 'nobody'}`);
    if (master === undefined) this.masters.delete(port);
    else this.masters.set(port, master);
  }

  private handOver(port: number, to: string): Answer {
    const successor = this.replicas(port).find(({ host }) => host.address === to);
    if (successor === undefined || this.masters.has(port)) return new Error('ERR not a replica');
    successor.handedOverUs.set(port, this.host.world.nowUs);
    successor.follow(port, undefined);
    this.follow(port, to);
    return 'OK';
  }

  /** The replicas that are connected to it. */
  private replicas(port: number): DataHost[] {
    const { host, lines } = this;
    return [...lines.stations.values()].filter(
      (other): other is DataHost =>
        other instanceof DataHost &&
        other.masters.get(port) === host.address &&
        host.isUp &&
        other.host.isUp &&
        !lines.path(host, other.host).isCut,
    );
  }

  private info(port: number): string {
    const head = `# Server\r\nrun_id:${this.host.name}-${this.host.life}\r\n`;
    const master = this.masters.get(port);
    if (master === undefined) {
      this.saidMaster.add(port);
      return `${head}role:master\r\n${this.replicas(port)
        .map(({ host }, i) => `slave${i}:ip=${host.address},port=${port}\r\n`)
        .join('')}`;
    }
    const isUp = (this.lines.stations.get(master) as DataHost).replicas(port).includes(this);
    const link = isUp ? 'up' : 'down\r\nmaster_link_down_since_seconds:1';
    return `${head}role:slave\r\nmaster_host:${master}\r\nmaster_port:${port}\r\nmaster_link_status:${link}\r\n`;
  }
}
