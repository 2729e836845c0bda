/**
 * The rules that a group must keep. D1, D4, D7 and D8 are checked at the end (scenario.ts, election.ts), the others after each event.
 *
 *     D1  The clients' histories are linearizable, and no message shows a write that is lost.
 *     D2  Only a restart, a divergence or a failed load lowers a position.
 *     D3  A master without a term appends nothing, deletes no key, and keeps its replication ID.
 *     D4  After the faults, the members serve again. Then all have the same data.
 *     D5  No term begins twice.
 *     D6  A member that is intact after a start has every term and write that it has acknowledged.
 *     D7  Two intact members serve without the third. Durable ones do so after a power cut too. If they elect, they
 *         do so within the failover timeout and a second, plus any sync.
 *     D8  While an elected master and one member hear each other, the term stays, whatever happens to the third.
 *
 * A run continues after a violation, so that it shows whether clients are harmed.
 */
import { isAhead, type Position } from '../../../src/replication/group/state/position.js';
import { Violation, type World } from '../world.js';
import type { Clients } from './clients.js';
import type { Machine, Step } from './machine.js';

type Rule = 'D1' | 'D2' | 'D3' | 'D4' | 'D5' | 'D6' | 'D7' | 'D8';

/** The rules for operation, by the log lines that show them at work. */
const LOGGED = {
  deposals: 'knows of term',
  timeouts: 'within synchronous-timeout',
  takenSeats: 'is taken by',
  oldSnapshots: 'Refusing a snapshot from before',
  unsavedPromises: 'Cannot write /group.conf',
  failovers: 'failover request from seat',
  divergences: 'has diverged from its master',
  repairs: 'corrupt AOF file tail',
};
const LOSES_POSITION = /has diverged from its master|Failed trying to load/;

/** Follows what a machine acknowledges. PINGs need not be on its disk, so only the offsets of writes count. */
class Debts {
  /** The least position at which it may be intact. */
  owed: Position | undefined = undefined;
  /** The events with writes that it has not acknowledged: the offsets before and after each. */
  private writes: { from: number; to: number }[] = [];
  private last: { dirty: number; offset: number } | undefined = undefined;

  constructor(private readonly machine: Machine) {}

  restart(): void {
    this.writes = [];
    this.last = undefined;
  }

  /** Called after each event. */
  observe(): void {
    const { acknowledged, server } = this.machine;
    const { applier, history } = server.replication;
    if (applier.hasLostPosition) return void this.restart();
    const now = { dirty: server.call.dirty, offset: history.offset };
    const { last = now, writes } = this;
    if (now.dirty !== last.dirty && now.offset > last.offset)
      writes.push({ from: last.offset, to: now.offset });
    this.last = now;
    if (acknowledged === undefined) return;
    const owed = { term: acknowledged.term, offset: 0 };
    while (writes[0]?.to <= acknowledged.offset) owed.offset = writes.shift()!.from + 1;
    if (isAhead(owed, this.owed)) this.owed = owed;
  }
}

export class GroupChecks {
  readonly counts: Record<string, number> = {
    terms: 0,
    termsOfAll: 0,
    fetches: 0,
    blankAdmissions: 0,
    intactStarts: 0,
    ...Object.fromEntries(Object.keys(LOGGED).map((name) => [name, 0])),
  };
  private readonly violations = new Map<Rule, string>();
  private readonly masters = new Map<number, string>();
  private readonly highest = new Map<Machine, Position>();
  /** The state of each master that has had neither a term nor a fetch since the last event. */
  private readonly idle = new Map<Machine, string>();
  private readonly blank = new Set<Machine>();
  private readonly debts = new Map<Machine, Debts>();

  constructor(private readonly world: World) {}

  count(name: string, more = 1): void {
    this.counts[name] = (this.counts[name] ?? 0) + more;
  }

  violate(rule: Rule, text: string): void {
    if (this.violations.has(rule)) return;
    this.world.milestone(undefined, `!!! ${rule} is violated`);
    this.violations.set(rule, `${rule}: ${text}`);
  }

  /** Fails the run with the first violation of each rule. */
  conclude(): void {
    const texts = [...this.violations.values()].sort();
    if (texts.length > 0) this.world.fail(new Violation(texts.join('\n')));
  }

  /** D1, after the clients have read the final state. */
  checkClients(clients: Clients): void {
    const { problems, ...counts } = clients.check();
    for (const [name, count] of Object.entries(counts)) this.count(name, count);
    if (problems.length > 0) this.violate('D1', problems.join('\n'));
  }

  /** Checks a server after each event. @param prepare is called with each new process */
  watch(machine: Machine, prepare: (machine: Machine) => void, onStep?: Machine['onStep']): void {
    machine.onMade = () => {
      // A server does not start on a failing disk.
      machine.disk.heal();
      this.highest.delete(machine);
      this.idle.delete(machine);
      prepare(machine);
      machine.watch();
      this.debts.getOrInsertComputed(machine, () => new Debts(machine)).restart();
    };
    machine.onReady = () => this.checkStart(machine);
    machine.onLog = (line) => {
      this.noteLog(machine, line);
      machine.noteLog(line);
    };
    machine.onStep = (step) => {
      this.noteStep(machine, step);
      onStep?.(step);
    };
    this.world.checks.push(() => {
      machine.observe();
      this.check(machine);
    });
  }

  private noteLog(machine: Machine, line: string): void {
    for (const [name, text] of Object.entries(LOGGED)) if (line.includes(text)) this.count(name);
    if (LOSES_POSITION.test(line)) this.highest.delete(machine);
  }

  private noteStep(machine: Machine, step: Step): void {
    const { host, server } = machine;
    const { group, asMaster, own } = server.replication.member ?? {};
    if (step === 'fetch') this.count('fetches');
    if (step === 'fetch' || step === 'begin') this.idle.delete(machine);
    // The first term admits only blank members.
    if (step === 'admit' && this.blank.has(machine) && own!.promise > 1)
      this.count('blankAdmissions');
    if (step !== 'begin') return;
    const term = own!.promise;
    const earlier = this.masters.get(term);
    if (earlier !== undefined)
      this.violate('D5', `${host.name} begins term ${term} after ${earlier}`);
    this.masters.set(term, host.name);
    this.count('terms');
    const hasIntactPair =
      machine.isIntact && asMaster!.rules.seats.some(({ report }) => report.isIntact);
    if (group!.size === 3 && !hasIntactPair) this.count('termsOfAll');
  }

  private checkStart(machine: Machine): void {
    const { isIntact, position } = machine.member?.own ?? {};
    const { owed } = this.debts.get(machine)!;
    if (!isIntact) return;
    this.count('intactStarts');
    if (!isAhead(owed, position)) return;
    const [at, least] = [position, owed].map((each) => JSON.stringify(each));
    this.violate(
      'D6',
      `${machine.host.name} starts intact at ${at}, but has acknowledged ${least}`,
    );
  }

  private check(machine: Machine): void {
    const { member } = machine;
    if (member === undefined) return;
    this.debts.get(machine)!.observe();
    if (member.own.isBlank) this.blank.add(machine);
    else this.blank.delete(machine);
    this.checkPosition(machine, member.own.position);
    const { rules } = member.asMaster ?? {};
    if (rules?.term === 0 && rules.source === undefined) this.checkIdle(machine);
    else this.idle.delete(machine);
  }

  private checkPosition(machine: Machine, position: Position | undefined): void {
    if (machine.server.persistence.dataLoading.isActive) return;
    const highest = this.highest.get(machine);
    if (isAhead(highest, position)) {
      const [from, to] = [highest, position ?? 'unknown'].map((each) => JSON.stringify(each));
      this.violate('D2', `${machine.host.name} has gone from ${from} to ${to}`);
    } else if (position !== undefined) this.highest.set(machine, position);
  }

  private checkIdle(machine: Machine): void {
    const { keyspace, persistence, replication } = machine.server;
    const { applier, history } = replication;
    // What an earlier link has received may still be applied.
    if (applier.hasLeftover || persistence.dataLoading.isActive)
      return void this.idle.delete(machine);
    const state = `${history.id}:${history.offset} with ${keyspace.databases[0].size} keys`;
    const before = this.idle.get(machine) ?? state;
    this.idle.set(machine, state);
    if (state !== before)
      this.violate(
        'D3',
        `${machine.host.name} has no term, and has gone from ${before} to ${state}`,
      );
  }
}
