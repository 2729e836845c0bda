/** The application: it writes hashes, changes definitions and queries, on any node of the cluster. */
import { slotOfName } from '../../../../src/keyspace/key-slot.js';
import type { Reply } from '../../../../src/server/network/resp-client.js';
import type { Draws } from '../../random.js';
import type { World } from '../../world.js';
import { type Caller, NO_ANSWER } from '../servers/caller.js';
import type { DefinitionChecks } from './checks.js';
import { ALIAS, createCommand, KEYS, NAMES, PREFIXES, STABLE } from './data.js';
import type { History, Intent, Request } from './history.js';
import type { SearchNode } from './search-node.js';

/** The mean time between requests. Some come in bursts, so that they overlap. */
const GAP_US = 350_000;
const BURST_GAP_US = 3000;
const BURST = 0.3;
/** About how long a change takes. */
const REQUEST_US = 12_000;
const REFUSAL = /^(?!.*Shard).*(already exists|unknown index|no such index|not found|READONLY)/i;

export class Clients {
  readonly counts = { create: 0, alter: 0, drop: 0, alias: 0, query: 0, failedRequests: 0 };
  private readonly draws: Draws;
  private readonly idle: Caller[] = [];
  private readonly creations = new Map<string, Intent>();
  private fields = 0;

  constructor(
    private readonly world: World,
    private readonly nodes: readonly SearchNode[],
    private readonly history: History,
    private readonly checks: DefinitionChecks,
    private readonly newCaller: () => Caller,
  ) {
    this.draws = world.draws('clients');
  }

  /** Creates all keys and indexes. */
  fill(): void {
    this.write(KEYS);
    const command = createCommand(STABLE, STABLE, STABLE, false);
    const intents = NAMES.map((name) => this.creation(name));
    const next = (intent?: Intent) =>
      intent && this.send(this.nodes[0]!, intent, () => next(intents.pop()));
    next({ kind: 'create', name: STABLE, field: STABLE, command });
  }

  /** Schedules requests up to a time, and one just before each fault, for that to interrupt. */
  schedule(untilUs: number, faultTimesUs: readonly number[]): void {
    const { draws, world } = this;
    const times = faultTimesUs.map((us) => Math.max(world.nowUs, us - draws.below(REQUEST_US)));
    for (
      let us = world.nowUs;
      us < untilUs;
      us += draws.about(draws.chance(BURST) ? BURST_GAP_US : GAP_US)
    )
      times.push(us);
    for (const us of times) world.at(us, undefined, 'client', () => this.step());
  }

  /** No draw depends on a reply, so removing a fault leaves the requests as they are. */
  private step(): void {
    const { draws, nodes } = this;
    const node = draws.pick(nodes);
    this.write([draws.pick(KEYS.filter((key) => !key.startsWith(STABLE)))]);
    const intent = draws.chance(0.35)
      ? this.query(draws.pick([STABLE, ALIAS, ...NAMES]))
      : this.change();
    if (!node.isOutside && node.isReady) this.send(node, intent);
  }

  query(name: string): Intent {
    const command = this.draws.pick([
      `FT.SEARCH ${name} * NOCONTENT`,
      `FT.AGGREGATE ${name} * LOAD 1 @__key`,
    ]);
    return { kind: 'query', name, command: `${command} TIMEOUT 200` };
  }

  send(node: SearchNode, intent: Intent, then: (reply: Reply) => void = () => {}): void {
    const { checks, counts, history, world } = this;
    const request: Request = {
      ...intent,
      node,
      sentUs: world.nowUs,
      endedUs: Infinity,
      outcome: 'pending',
      restores: 0,
    };
    history.requests.push(request);
    world.milestone(node.host, `is sent ${intent.command}`);
    this.call(node, intent.command, (reply) => {
      world.milestone(node.host, `${intent.kind} ${intent.name}: ${reply}`);
      request.endedUs = world.nowUs;
      if (reply === NO_ANSWER) request.outcome = 'unanswered';
      else if (reply instanceof Error) {
        request.outcome = REFUSAL.test(reply.message) ? 'refused' : 'failed';
        if (request.outcome === 'failed') counts.failedRequests++;
      } else {
        request.outcome = 'ok';
        counts[intent.kind]++;
        if (intent.kind === 'query') checks.checkAnswer(request, keysOf(reply));
      }
      then(reply);
    });
  }

  private change(): Intent {
    const { draws } = this;
    const kind = draws.pick(['create', 'create', 'drop', 'drop', 'alter', 'alias'] as const);
    const name = draws.pick(kind === 'create' || kind === 'drop' ? NAMES : [STABLE, ...NAMES]);
    if (kind === 'create')
      return draws.chance(0.2) ? this.creations.get(name)! : this.creation(name);
    if (kind === 'drop') {
      const deletesKeys = draws.chance(0.6);
      return {
        kind,
        name,
        deletesKeys,
        command: `FT.DROPINDEX ${name}${deletesKeys ? ' DD' : ''}`,
      };
    }
    if (kind === 'alias') {
      const commands = [
        `FT.ALIASADD ${ALIAS} ${name}`,
        `FT.ALIASUPDATE ${ALIAS} ${name}`,
        `FT.ALIASDEL ${ALIAS}`,
      ];
      return { kind, name, command: draws.pick(commands) };
    }
    const field = `f${++this.fields}`;
    return { kind, name, field, command: `FT.ALTER ${name} SCHEMA ADD ${field} TAG` };
  }

  private creation(name: string): Intent {
    const field = `f${++this.fields}`;
    const deletesKeys = this.draws.chance(0.25);
    const command = createCommand(name, this.draws.pick(PREFIXES), field, deletesKeys);
    const intent: Intent = { kind: 'create', name, field, deletesKeys, command };
    this.creations.set(name, intent);
    return intent;
  }

  private write([key, ...rest]: readonly string[]): void {
    if (key === undefined) return;
    const owner = this.nodes.find((node) => node.owns(slotOfName(key)));
    if (owner !== undefined) this.call(owner, `HSET ${key} t v`, () => this.write(rest));
  }

  /** A connection carries one request at a time. */
  private call({ host }: SearchNode, command: string, then: (reply: Reply) => void): void {
    const caller = this.idle.pop() ?? this.newCaller();
    caller.call(host.address, command.split(' '), (reply) => {
      this.idle.push(caller);
      then(reply);
    });
  }
}

function keysOf(reply: Reply): string[] {
  return (reply as Reply[]).slice(1).map((row) => String(Array.isArray(row) ? row[1] : row));
}
