/** A Sentinel's state machine on a simulated machine. Its file is the real directives. */
import { ReplyError } from '../../../src/resp/reply-error.js';
import { readDirectives, writeDirectives } from '../../../src/sentinel/directives.js';
import type { Vote } from '../../../src/sentinel/state/group.js';
import type { Answer, Outside } from '../../../src/sentinel/state/outside.js';
import { SentinelState } from '../../../src/sentinel/state/sentinel-state.js';
import type { Fault } from '../faults.js';
import { type End, Station } from './lines.js';

export const SENTINEL_PORT = 26379;
const START_MS = 1_000_000_000;

/** An observer that checks what Sentinels do. */
export interface Witness {
  started(watcher: Watcher): void;
  event(watcher: Watcher, name: string, payload: string): void;
  voted(watcher: Watcher, port: number, vote: Vote): void;
  /** Called when its state may have changed. */
  changed(watcher: Watcher): void;
}

export class Watcher extends Station {
  readonly id = this.host.name.padEnd(40, '-');
  state!: SentinelState;
  file: (readonly string[])[] = [];
  witness!: Witness;
  /** If nonzero, the power fails for this long during the next save. */
  tearsForMs = 0;
  tornSaves = 0;
  private waiting: ((isSaved: boolean) => void)[] = [];
  private writingUntilUs = 0;

  protected begin(): void {
    const { host } = this;
    const state = new SentinelState(this.outside(), this.id);
    this.state = state;
    this.waiting = [];
    readDirectives(state, this.file);
    this.witness.started(this);
    const tick = () => {
      host.world.after(state.nextTickMs() * 1000, host, 'tick', tick);
      state.tick();
    };
    tick();
  }

  serve(words: readonly string[], _end: End, reply: (answer: Answer) => void): void {
    const { hellos, view, votes } = this.state;
    view.wake();
    if (words[0] !== 'SENTINEL') {
      if (words[0] === 'PUBLISH') hellos.hear(words[2]);
      reply(words[0] === 'PING' ? 'PONG' : 'OK');
      return;
    }
    const [, , host, port, epoch, leader] = words;
    votes.answer({ host, port: Number(port) }, { epoch: Number(epoch), leader }, (opinion) => {
      this.witness.voted(this, Number(port), opinion);
      reply([Number(opinion.isSdown), opinion.leader, opinion.epoch]);
    });
  }

  undergoes({ forMs, kind, size }: Fault): void {
    if (kind === 'torn') this.tearsForMs = forMs;
    else if (this.host.isUp)
      this.host.world.after(0, this.host, 'operator', () => this.handOver(size));
  }

  private handOver(which: number): void {
    const { admin, view } = this.state;
    view.wake();
    try {
      admin.failover(
        [...view.groups.values()][Math.floor(which * view.groups.size)],
        'coordinated',
      );
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
    }
  }

  private outside(): Outside {
    const { host, lines } = this;
    const { world } = host;
    const draws = world.draws(`${host.name} ${host.life}`);
    const now = () => START_MS + world.nowUs / 1000;
    const unused = () => {
      throw new Error('no names, scripts or crashes are configured');
    };
    return {
      port: SENTINEL_PORT,
      password: '',
      monotonicMs: now,
      uptimeMs: now,
      unixMs: () => now() + host.wallOffsetMs,
      random: () => draws.fraction(),
      connect: (ip, port, events) => lines.dial(this, ip, port, events),
      save: (done) => {
        if (this.waiting.push(done) > 1) return;
        world.at(Math.max(world.nowUs, this.writingUntilUs), host, 'write', () => this.write());
      },
      publish: (name, payload) => this.witness.event(this, name, payload),
      log: (_, text) => world.note(host, text.length, () => text.replaceAll(/--+/g, '')),
      resolve: unused,
      isExecutable: unused,
      runScript: unused,
      crash: unused,
    };
  }

  private write(): void {
    const { disk, host } = this;
    const { world } = host;
    const served = this.waiting.splice(0);
    const file = writeDirectives(this.state.view).map(({ words }) => words);
    this.witness.changed(this);
    this.writingUntilUs = world.nowUs + disk.syncUs;
    world.at(this.writingUntilUs, host, 'synced', () => {
      if (this.tearsForMs > 0) return this.tear();
      const isSaved = disk.freeBytes === Infinity;
      if (isSaved) this.file = file;
      for (const done of served) done(isSaved);
    });
  }

  private tear(): void {
    this.tornSaves++;
    this.dies(true);
    this.host.world.after(
      this.tearsForMs * 1000,
      undefined,
      'mend',
      () => this.host.isUp || this.start(),
    );
    this.tearsForMs = 0;
  }
}
