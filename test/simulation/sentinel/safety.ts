/**
 * Sentinel's safety invariants, which hold at every instant.
 *
 *     S1  one vote per master and epoch, even across crashes
 *     S2  one leader per master and epoch, with a majority of that epoch's votes
 *     S3  no epoch decreases; after a crash none is below the saved one
 *     S4  a config epoch was won and names one address, which has reported the master role
 *     S5  no failover or SLAVEOF without its preconditions
 *     S7  a coordinated failover announces only a server to which the master has handed over
 */
import type { Group, Vote } from '../../../src/sentinel/state/group.js';
import { Violation } from '../world.js';
import type { DataHost } from './data-host.js';
import type { End, Lines } from './lines.js';
import type { Watcher, Witness } from './watcher.js';

/** Events that the runs must exercise. */
const COUNTED = [
  '+elected-leader',
  '-failover-abort-not-elected',
  '+convert-to-slave',
  '+fix-slave-config',
  '+tilt',
];

export class Safety implements Witness {
  readonly counts = Object.fromEntries(
    [...COUNTED, 'secondRounds', 'sharedEpochs'].map((name) => [name, 0]),
  );
  /** Values that may be decided only once. */
  private readonly settled = new Map<string, string>();
  private readonly epochs = new Map<Watcher, number[]>();
  private readonly wonEpochs = new Set<number>();

  constructor(
    private readonly lines: Lines,
    private readonly watchers: readonly Watcher[],
    private readonly plant: (watcher: Watcher) => void,
  ) {
    lines.onOrder = (from, words) => this.ordered(from, words);
  }

  started(watcher: Watcher): void {
    this.plant(watcher);
    this.epochs.set(
      watcher,
      watcher.file.filter(([name]) => name.endsWith('-epoch')).map((words) => Number(words.at(-1))),
    );
    this.changed(watcher);
  }

  voted({ host }: Watcher, port: number, { epoch, leader }: Vote): void {
    if (leader !== '*') this.once(voteOf(host.name, port, epoch), leader);
  }

  event(watcher: Watcher, name: string, payload: string): void {
    if (name in this.counts) this.counts[name]++;
    if (name === '+promoted-slave') this.promoted(watcher, payload.split(' ')[5]);
    if (name !== '+elected-leader' && name !== '+try-failover') return;
    const group = watcher.state.view.groups.get(payload.split(' ')[1])!;
    if (name === '+elected-leader') this.elected(watcher, group);
    else if (group.failover!.cause === 'odown' && group.odownSinceMs === 0) {
      throw new Violation(`S5: ${watcher.host.name} begins a failover without odown`);
    }
  }

  changed(watcher: Watcher): void {
    const { currentEpoch, groups } = watcher.state.view;
    const all = [...groups.values()];
    const now = [
      ...all.flatMap(({ configEpoch, vote }) => [configEpoch, vote.epoch]),
      currentEpoch,
    ];
    const before = this.epochs.get(watcher)!;
    if (now.some((epoch, i) => epoch < before[i] || epoch > currentEpoch)) {
      throw new Violation(`S3: the epochs of ${watcher.host.name} were ${before}, and are ${now}`);
    }
    this.epochs.set(watcher, now);
    for (const { configEpoch, currentMaster, name } of all) {
      const { host, port } = currentMaster.address;
      this.once(`S4: the address of ${name} in epoch ${configEpoch}`, host);
      if (configEpoch > 0 && !this.settled.has(leaderOf(name, configEpoch))) {
        throw new Violation(
          `S4: ${watcher.host.name} has ${name} in epoch ${configEpoch}, which nobody has won`,
        );
      }
      if (configEpoch > 0 && !(this.lines.stations.get(host) as DataHost).saidMaster.has(port)) {
        throw new Violation(
          `S4: ${watcher.host.name} names ${host}, which has never been the master of ${name}`,
        );
      }
    }
  }

  private promoted({ host, state: { view } }: Watcher, name: string): void {
    const { cause, promoted, startMs } = view.groups.get(name)!.failover!;
    const successor = this.lines.stations.get(promoted!.address.host) as DataHost;
    const agoUs =
      host.world.nowUs - (successor.handedOverUs.get(promoted!.address.port) ?? -Infinity);
    if (cause === 'coordinated' && agoUs > 1000 * (view.nowMs - startMs + 1))
      throw new Violation(`S7: ${host.name} announces ${successor.host.name} without a handover`);
  }

  private elected(watcher: Watcher, { attemptMs, failover, master, name }: Group): void {
    const { epoch, startMs } = failover!;
    const { port } = master.address;
    this.voted(watcher, port, { leader: watcher.id, epoch });
    this.once(leaderOf(name, epoch), `${watcher.host.name} in life ${watcher.host.life}`);
    const votes = this.watchers.filter(
      ({ host }) => this.settled.get(voteOf(host.name, port, epoch)) === watcher.id,
    ).length;
    if (2 * votes <= this.watchers.length) {
      throw new Violation(
        `S2: ${watcher.host.name} leads ${name} in epoch ${epoch} with ${votes} votes`,
      );
    }
    if (attemptMs - startMs > 1000) this.counts.secondRounds++;
    if (this.wonEpochs.has(epoch)) this.counts.sharedEpochs++;
    this.wonEpochs.add(epoch);
  }

  private ordered({ host, peer, port, station }: End, words: readonly string[]): void {
    const { groups, nowMs, tilt } = (station as Watcher).state.view;
    const { failover, options, replicas } = groups.get(`m${port}`)!;
    const fail = (why: string) => {
      throw new Violation(`S5: ${host.name} sends ${words.join(' ')} to ${peer.host.name} ${why}`);
    };
    if (tilt.isOn) fail('in TILT');
    if (words[1] === 'NO' && failover?.promoted?.address.host !== peer.host.address)
      fail('and has not chosen it');
    if (
      failover?.state !== 'reconf_slaves' ||
      nowMs - failover.stateMs > options['failover-timeout']
    )
      return;
    const underWay = replicas.filter(({ reconf }) => reconf === 'sent' || reconf === 'inprog');
    if (underWay.length >= options['parallel-syncs']) fail('beyond parallel-syncs');
  }

  private once(what: string, value: string): void {
    const before = this.settled.get(what) ?? value;
    if (before !== value) throw new Violation(`${what} was ${before}, and is ${value}`);
    this.settled.set(what, value);
  }
}

function leaderOf(name: string, epoch: number): string {
  return `S2: the leader of ${name} in epoch ${epoch}`;
}

function voteOf(voter: string, port: number, epoch: number): string {
  return `S1: the vote of ${voter} for m${port} in epoch ${epoch}`;
}
