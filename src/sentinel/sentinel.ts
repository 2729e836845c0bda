/**
 * Sentinel mode: connects the Sentinel state machine to real sockets, DNS, clocks, the config file
 * and scripts.
 */
import { uptime } from 'node:os';
import type { TimerHandle } from '../server/api/clock.js';
import { ConfigError } from '../server/config/config-error.js';
import { fromLatin1, toLatin1 } from '../server/config/config-text.js';
import type { FileExtras } from '../server/config/file.js';
import type { Cron } from '../server/cron.js';
import type { Dial } from '../server/network/dial.js';
import { findAddresses } from '../server/network/host-lookups.js';
import { addressOf } from '../server/network/listeners.js';
import type { Network } from '../server/network/network.js';
import { type Reply, RespClient } from '../server/network/resp-client.js';
import type { ServerPart } from '../server/part.js';
import type { Pubsub } from '../server/pubsub/pubsub.js';
import { ConfigStore, type ConfigStoreParts } from './config-store.js';
import { DirectiveError, readDirectives } from './directives.js';
import { ScriptQueue } from './script-queue.js';
import type { Answer, Connection, ConnectionEvents, Outside } from './state/outside.js';
import { SentinelState } from './state/sentinel-state.js';

export interface SentinelParts extends ConfigStoreParts {
  readonly cron: Cron;
  readonly dial: Dial;
  readonly network: Network;
  readonly pubsub: Pubsub;
  /** The Sentinel ID to use if the config file has no `myid`. */
  readonly runId: string;
  random(): number;
  exit(code: number): void;
}

const SIMULATED_CRASH = 99;

export class Sentinel implements ServerPart {
  readonly state: SentinelState;
  readonly scripts: ScriptQueue;
  readonly store: ConfigStore;
  private timer: TimerHandle | undefined = undefined;
  private isStopped = false;

  constructor(private readonly parts: SentinelParts) {
    this.state = new SentinelState(this.outside(), parts.runId);
    this.scripts = new ScriptQueue(this.state.view, parts.config);
    this.store = new ConfigStore(parts, this.state.view);
  }

  /** @throws ConfigError */
  configure(lines: FileExtras['sentinel']): void {
    try {
      readDirectives(
        this.state,
        lines.map(({ words }) => words.map(toLatin1)),
      );
    } catch (error) {
      if (!(error instanceof DirectiveError)) throw error;
      throw new ConfigError('BAD_VALUE', error.message, lines[error.index]);
    }
  }

  begin(): void {
    const { admin, view } = this.state;
    // A slow startup must not trigger TILT.
    view.nowMs = this.parts.clock.monotonicNow();
    view.save();
    this.parts.log.notice(`Sentinel ID is ${view.myId}`);
    for (const group of view.groups.values()) admin.announce(group);
    this.tick();
  }

  stop(): void {
    this.isStopped = true;
    this.parts.clock.clearTimer(this.timer);
    this.state.stop();
  }

  private tick(): void {
    const { clock, cron } = this.parts;
    this.timer = clock.setTimer(() => this.tick(), this.state.nextTickMs(), 'tick');
    if (cron.paused) return;
    this.state.tick();
    this.scripts.tick();
    this.store.retry();
  }

  private outside(): Outside {
    const { clock, config, exit, log, network, pubsub, random } = this.parts;
    return {
      get port() {
        return (config.values['tls-replication'] && network.tlsPort) || network.port;
      },
      get password() {
        return toLatin1(config.values.requirepass);
      },
      monotonicMs: () => clock.monotonicNow(),
      unixMs: () => clock.now(),
      uptimeMs: () => uptime() * 1000,
      random,
      connect: (ip, port, events) => this.connect(ip, port, events),
      resolve: (name, done) =>
        void addressOf(name, findAddresses).then(done, () => done(undefined)),
      save: (done) => this.isStopped || this.store.save(done),
      publish: (channel, message) =>
        void pubsub.announce(Buffer.from(channel), Buffer.from(message, 'latin1')),
      log: (level, text) => log[level](fromLatin1(text)),
      isExecutable: (path) => this.scripts.isExecutable(path),
      runScript: (argv) => this.scripts.add(argv),
      crash: () => exit(SIMULATED_CRASH),
    };
  }

  private connect(host: string, port: number, events: ConnectionEvents): Connection | undefined {
    const { config, dial, log } = this.parts;
    const { 'bind-source-addr': from, 'tls-replication': tls } = config.values;
    const tell = ({ message }: Error) =>
      log.verbose(`No connection to ${host}:${port}: ${message}`);
    // Node.js creates a costly error for the writes to a socket that fails to connect.
    const unsent: (() => void)[] = [];
    try {
      const client = new RespClient((onReady) => dial({ host, port, tls, from }, onReady), {
        onWritable: () => {
          for (const send of unsent.splice(0)) send();
          events.onOpen();
        },
        onReply: (reply) => events.onMessage(answerOf(reply)),
        onClose: (error) => {
          if (error !== undefined) tell(error);
          events.onClose();
        },
      });
      return {
        get localIp() {
          return client.localIp;
        },
        send: (words, onAnswer) => {
          const send = () => client.send(words, (reply) => onAnswer(answerOf(reply)));
          if (client.state === 'connecting') unsent.push(send);
          else send();
        },
        close: () => client.close(),
      };
    } catch (error) {
      tell(error as Error);
      return undefined;
    }
  }
}

/** Converts a reply. Nested arrays become null, since no reply that a Sentinel reads has any. */
function answerOf(reply: Reply): Answer {
  if (Array.isArray(reply))
    return reply.map((item) => (Array.isArray(item) ? null : answerOf(item)));
  return Buffer.isBuffer(reply) ? reply.toString('latin1') : reply;
}
