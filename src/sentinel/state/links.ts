/**
 * Connections to servers and other Sentinels: connects, authenticates, sends commands, and drops
 * silent links. Redis: `sentinelReconnectInstance`.
 */
import { HELLO_CHANNEL, OWN_SENTINEL_PREFIX } from '../../server/api/replication/replication.js';
import type { Address } from './addresses.js';
import type { DataServer, Instance, InstanceLink, Link } from './group.js';
import type { Answer } from './outside.js';
import type { SentinelView } from './view.js';

/**
 * Periodic commands are skipped while this many replies are pending per instance that shares the
 * link.
 */
const PENDING_MAX = 100;
/**
 * A hello link receives this Sentinel's own hellos, so it is dead after this many silent publish
 * periods.
 */
const SILENT_PERIODS = 3;
/** Errors that are not logged: they are transient, or a consequence of another error. */
const TRANSIENT = /^(LOADING|MASTERDOWN|BUSY|NOTBUSY|EXECABORT)/;
const SHOWN_ERROR_MAX = 200;

type Purpose = 'commands' | 'hellos';

export class Links {
  onHello: (text: string) => void = () => {};

  constructor(private readonly view: SentinelView) {}

  /** Called on each tick: closes silent links and opens missing ones. */
  keep(instance: Instance): void {
    const { addresses, nowMs, periods } = this.view;
    const { address, instanceLink, kind } = instance;
    this.closeSilent(instance);
    const lacksHellos = kind !== 'sentinel' && instanceLink.hellos === undefined;
    if (instanceLink.commands !== undefined && !lacksHellos) return;
    if (nowMs - instanceLink.dialledMs < periods['ping-period']) return;
    instanceLink.dialledMs = nowMs;
    const ip = addresses.ipOf(address.host);
    addresses.lookUp(address.host, () => {
      if (addresses.ipOf(address.host) === ip) return;
      this.disconnect(instanceLink);
      instanceLink.dialledMs = 0;
    });
    if (ip === '') return;
    if (instanceLink.commands === undefined) this.openCommands(instance, ip);
    // One attempt at a time is enough for a dead server. `opened` adds the hello link.
    const isDead = instance.isSdown && !instanceLink.commands?.isOpen;
    if (lacksHellos && !isDead) this.openHellos(instance, ip);
  }

  /** Whether the command link is connected and can take another periodic command. */
  canSend({ instanceLink }: Instance): boolean {
    return (
      instanceLink.commands?.isOpen === true &&
      instanceLink.commands.pending < PENDING_MAX * instanceLink.users
    );
  }

  /** Does nothing if there is no command link. */
  send(instance: Instance, words: readonly string[], onAnswer?: (answer: Answer) => void): void {
    const { commands } = instance.instanceLink;
    if (commands !== undefined) this.sendOn(commands, instance, words, onAnswer);
  }

  /**
   * Sends SLAVEOF and CONFIG REWRITE, and disconnects the server's clients so that they look up the
   * master again (Redis: `sentinelSendSlaveOf`).
   * @param master undefined to promote the server
   * @param wasAskedToHandOver whether it may be running a FAILOVER that its last INFO does not show
   */
  sendSlaveOf(server: DataServer, master: Address | undefined, wasAskedToHandOver = false): void {
    this.send(server, ['MULTI']);
    // It refuses SLAVEOF until then.
    if (wasAskedToHandOver || server.report.isHandingOver) this.send(server, ['FAILOVER', 'ABORT']);
    this.send(server, [
      'SLAVEOF',
      ...(master === undefined ? ['NO', 'ONE'] : this.view.words(master)),
    ]);
    this.send(server, ['CONFIG', 'REWRITE']);
    for (const type of ['normal', 'pubsub']) this.send(server, ['CLIENT', 'KILL', 'TYPE', type]);
    this.send(server, ['EXEC']);
    server.askedMs = 0;
  }

  disconnect(instanceLink: InstanceLink): void {
    close(instanceLink, 'commands');
    close(instanceLink, 'hellos');
  }

  /** Reconnects at the next tick with new credentials. Time spent locked out under the old ones is no downtime. */
  reauthenticate(instanceLink: InstanceLink): void {
    if (instanceLink.isLockedOut) instanceLink.waitingSinceMs = this.view.nowMs;
    instanceLink.refusals.clear();
    this.reconnect(instanceLink);
  }

  /** Replaces the links at the next tick. */
  reconnect(instanceLink: InstanceLink): void {
    instanceLink.dialledMs = 0;
    this.disconnect(instanceLink);
  }

  private closeSilent({ instanceLink, group }: Instance): void {
    const { nowMs, periods } = this.view;
    const { answeredMs, commands, hellos, waitingSinceMs } = instanceLink;
    const oldMs = nowMs - periods['min-link-reconnect-period'];
    const waitedMs = waitingSinceMs === 0 ? 0 : nowMs - Math.max(waitingSinceMs, answeredMs);
    if (commands !== undefined && commands.createdMs < oldMs) {
      if (waitedMs > group.options['down-after-milliseconds'] / 2) close(instanceLink, 'commands');
    }
    if (hellos !== undefined && hellos.createdMs < oldMs) {
      if (nowMs - hellos.heardMs > SILENT_PERIODS * periods['publish-period'])
        close(instanceLink, 'hellos');
    }
  }

  private openCommands(instance: Instance, ip: string): void {
    const { instanceLink } = instance;
    // Start the down timer now, although the first PING is sent only after connecting.
    instanceLink.waitingSinceMs ||= this.view.nowMs;
    instanceLink.pingedMs = 0;
    this.open(instance, ip, 'commands');
  }

  private openHellos(instance: Instance, ip: string): void {
    const link = this.open(instance, ip, 'hellos');
    if (link === undefined) return;
    this.sendOn(link, instance, ['SUBSCRIBE', HELLO_CHANNEL], (answer) => {
      if (answer instanceof Error) close(instance.instanceLink, 'hellos');
      else link.isOpen = true;
    });
  }

  private open(instance: Instance, ip: string, purpose: Purpose): Link | undefined {
    const { view } = this;
    const { address, instanceLink } = instance;
    const connection = view.outside.connect(ip, address.port, {
      onOpen: () => {
        if (purpose === 'commands' && !link.isOpen) this.opened(link, instance, ip);
      },
      onMessage: view.input((message) => {
        link.heardMs = view.nowMs;
        const text = Array.isArray(message) && message[0] === 'message' ? message[2] : undefined;
        if (typeof text === 'string') this.onHello(text);
      }),
      onClose: () => {
        instanceLink[purpose] = undefined;
      },
    });
    if (connection === undefined) return undefined;
    const link = {
      connection,
      createdMs: view.nowMs,
      heardMs: view.nowMs,
      isOpen: false,
      pending: 0,
    };
    instanceLink[purpose] = link;
    const [user, password] = this.credentials(instance);
    if (password !== '')
      this.sendOn(link, instance, ['AUTH', ...(user === '' ? [] : [user]), password]);
    const id = view.myId.slice(0, 8);
    const name =
      purpose === 'commands' ? `sentinel-${id}-cmd` : `${OWN_SENTINEL_PREFIX}${id}-pubsub`;
    this.sendOn(link, instance, ['CLIENT', 'SETNAME', name]);
    return link;
  }

  private opened(commands: Link, instance: Instance, ip: string): void {
    commands.isOpen = true;
    const { instanceLink, isSdown, kind } = instance;
    if (isSdown && kind !== 'sentinel' && instanceLink.hellos === undefined)
      this.openHellos(instance, ip);
  }

  private credentials({ group, kind }: Instance): [user: string, password: string] {
    const { outside, settings } = this.view;
    if (kind !== 'sentinel') return [group.options['auth-user'], group.options['auth-pass']];
    if (settings['sentinel-pass'] === '') return ['', outside.password];
    return [settings['sentinel-user'], settings['sentinel-pass']];
  }

  private sendOn(
    link: Link,
    instance: Instance,
    words: readonly string[],
    onAnswer?: (answer: Answer) => void,
  ): void {
    const { instanceLink, group } = instance;
    const name = words[0]!;
    const renamed = group.renames.get(name);
    link.pending++;
    link.connection.send(renamed === undefined ? words : [renamed, ...words.slice(1)], (answer) => {
      this.view.wake();
      link.pending--;
      if (answer instanceof Error) this.refused(instance, name, answer.message);
      else if (instanceLink.refusals.size > 0) instanceLink.refusals.delete(name);
      onAnswer?.(answer);
    });
  }

  /** Logs an error reply once. Otherwise a wrong password would look like a dead server. */
  private refused(instance: Instance, command: string, error: string): void {
    const { instanceLink, kind } = instance;
    const [code = ''] = error.split(' ', 1);
    if (code === 'NOAUTH') {
      // PING would get the same reply. `last-ping-reply` thus shows that the server is alive.
      instanceLink.answeredMs = this.view.nowMs;
      // Reconnect and authenticate again: the server may accept the password by then.
      this.disconnect(instanceLink);
    }
    if (TRANSIENT.test(code) || instanceLink.refusals.get(command) === code) return;
    instanceLink.refusals.set(command, code);
    const names =
      kind === 'sentinel' ? 'sentinel-user and sentinel-pass' : 'auth-user and auth-pass';
    const hint = /^(NOAUTH|WRONGPASS|NOPERM)/.test(code)
      ? ` Check ${names}, and that user's ACL rules.`
      : '';
    // An "unknown command" error echoes the arguments, which may include a password.
    const said = error.replace(/, with args.*/s, '').slice(0, SHOWN_ERROR_MAX);
    this.view.outside.log(
      'warning',
      `${this.view.describe(instance)} is alive, but refuses ${command}: "${said}".${hint}`,
    );
  }
}

function close(instanceLink: InstanceLink, purpose: Purpose): void {
  instanceLink[purpose]?.connection.close();
  instanceLink[purpose] = undefined;
}
