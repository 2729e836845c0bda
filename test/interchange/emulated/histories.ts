/**
 * Short random histories, from the generators of the differential test. Each starts from a few known
 * keys and stays mostly within one command group, so that its requests meet each other's data.
 */
import { coreCommands } from '../../../src/commands/index.js';
import { randomRules } from '../../differential/acl-rules.js';
import { type Form, FormTable, formsOf } from '../../differential/forms.js';
import { hitsKnownBug, type Peer } from '../../differential/known-bugs.js';
import { latin1 } from '../../differential/pools.js';
import { Random } from '../../differential/random.js';
import { type Request, RequestGenerator } from '../../differential/requests.js';
import { ruleOf, weightOf } from '../../differential/rules.js';
import { hasKeysOfItsOwn, Values } from '../../differential/values.js';

const ALL_FORMS = formsOf(coreCommands);
export const FORMS = new FormTable(ALL_FORMS);

const LENGTH = 100;
/** Scripts and directives have their own tests. The rest would change or describe the process. */
const NOT_SENT = new RegExp(
  '^(eval|fcall|script|function|config|replicaof|slaveof|module|latency|slowlog|commandlog|' +
    'lolwut|lastsave|hotkeys|backup|pfdebug|reset|auth|hello|sflush|trimslots|client\\|(import|unblock)|' +
    'cluster(?!\\|(keyslot|countkeysinslot|slots|shards)$))',
);
const CATEGORIES = (
  'keyspace read write set sortedset list hash string bitmap hyperloglog geo stream pubsub ' +
  'admin fast slow blocking dangerous connection transaction scripting'
).split(' ');
const START = [
  'MSET string:0 10 string:1 1.5 bitmap:0 abc',
  'RPUSH list:0 3 1 2 1',
  'HSET hash:0 a 1 b 0.1 c x',
  'SADD set:0 1 2 3',
  'SADD set:1 a b 1',
  'ZADD sorted-set:0 1.1 a 0.00001 b 1e20 c 3 d',
  'GEOADD geo:0 13.361389 38.115556 a 15.087269 37.502669 b',
  'PFADD hyperloglog:0 a b',
  ...['1-1', '1-2', '2-0', '3-3', '5-5'].map((id) => `XADD stream:0 ${id} f v`),
  'XGROUP CREATE stream:0 g1 0',
  'XREADGROUP GROUP g1 ann COUNT 3 STREAMS stream:0 >',
  'XDEL stream:0 1-2',
];
/** Valid requests that the generator seldom finds. */
const RARE = [
  ...['XAUTOCLAIM stream:0 g1 ben 0 0', 'XAUTOCLAIM stream:0 g1 cy 0 0 COUNT 2 JUSTID'],
  ...['XCLAIM stream:0 g1 ben 0 1-1 1-2', 'XCLAIM stream:0 g1 dan 0 9', 'XPENDING stream:0 g1'],
  ...['XREADGROUP GROUP g1 eve STREAMS stream:0 >', 'XREADGROUP GROUP g1 ann STREAMS stream:0 0'],
  ...['XINFO CONSUMERS stream:0 g1', 'XINFO GROUPS stream:0', 'XINFO STREAM stream:0'],
  ...['SORT list:0 BY string:*', 'SORT list:0 GET string:*', 'SORT list:0 BY nosort GET #'],
  ...['CLIENT LIST', 'CLIENT INFO', 'CLUSTER SLOTS', 'CLUSTER KEYSLOT a', 'ACL GETUSER default'],
];

/** States in which a server refuses some commands, with OOM or NOREPLICAS, and the way back. */
const STATES = ['CONFIG SET maxmemory 1', 'CONFIG SET min-replicas-to-write 1'];
export const NORMAL_STATE = ['CONFIG SET maxmemory 0', 'CONFIG SET min-replicas-to-write 0'];

export const requestOf = (line: string): Request => line.split(' ').map(latin1);

export class Histories {
  private readonly random: Random;
  private readonly forms: Form[];
  /** The second one also writes options that the peer lacks. */
  private readonly generators: RequestGenerator[];

  /** @param names of the peer's commands, without subcommands */
  constructor(
    seed: number,
    private readonly peer: Peer,
    names: readonly string[],
  ) {
    this.random = new Random(seed);
    this.forms = ALL_FORMS.filter(
      (form) => names.includes(form.words[0]) && weightOf(form) > 0 && !NOT_SENT.test(form.name),
    );
    const groups = new Set(this.forms.flatMap(({ spec }) => (spec.keys?.length ? spec.group : [])));
    const values = new Values(this.random, [...groups].filter(hasKeysOfItsOwn), 2, 8);
    this.generators = [peer.startsWith('Valkey') ? '7.2.4' : peer.split(' ')[1], '999'].map(
      (version) => new RequestGenerator(this.random, values, version),
    );
  }

  /** `setup` is not compared. */
  next(): { setup: Request[]; requests: Request[] } {
    const { random } = this;
    const setup = ['FLUSHALL', 'ACL DELUSER u v', ...START, `HELLO ${random.pick([2, 3])}`];
    if (random.chance(0.1)) setup.push(random.pick(STATES));
    const requests = random.chance(0.15) ? this.users() : [];
    const { group } = random.pick(this.forms).spec;
    const related = this.forms.filter(({ spec }) => spec.group === group);
    const some = () => this.step(random.chance(0.7) ? related : this.forms);
    // The peers find keys in a malformed XREAD, and may abort a transaction (known-bugs.ts).
    const queued = () => some().filter(([name]) => !/^xread/i.test(`${name}`));
    while (requests.length < LENGTH) {
      if (random.chance(0.04)) requests.push(...prepared(requestOf(random.pick(RARE))));
      else if (random.chance(0.98)) requests.push(...some());
      else requests.push(requestOf('MULTI'), ...queued(), ...queued(), requestOf('EXEC'));
    }
    return { setup: setup.map(requestOf), requests };
  }

  /** Describes one random user, and logs in as another. */
  private users(): Request[] {
    const { random } = this;
    const categories = CATEGORIES.map((name) => `@${name}`);
    const names = [...this.forms.map(({ name }) => name), ...categories];
    const changes = Array.from({ length: 4 }, () =>
      ['ACL', 'SETUSER', 'v', ...randomRules(random, names)].map(latin1),
    );
    const rules = [
      random.pick(['~* &*', '~* &*', '~*:0 resetchannels &a']),
      random.pick(['+@all', '+@all -@dangerous', '+@read +@write']),
      ...['+', '-'].map((sign) => sign + random.pick(categories)),
    ];
    const login = [`ACL SETUSER u on >p ${rules.join(' ')} +multi +exec +reset`, 'AUTH u p'];
    return [...changes, ...['ACL GETUSER v', 'ACL LIST', ...login].map(requestOf)];
  }

  private step(forms: readonly Form[]): Request[] {
    const { random } = this;
    for (;;) {
      const picked = random.pick(forms);
      if (!random.chance(weightOf(picked))) continue;
      const generator = this.generators[Number(random.chance(0.15))];
      const request = generator
        .request(picked, () => this.step(this.forms).at(-1))
        // Units in upper case would hide the other options from Redis 6.2.
        .map((word) => (/^(k?m|ft|mi)$/i.test(`${word}`) ? latin1(`${word}`.toLowerCase()) : word));
      const form = FORMS.of(request);
      if (!this.forms.includes(form) || hitsKnownBug(this.peer, request)) continue;
      if (request.filter((word) => /^prefix$/i.test(`${word}`)).length > 2) continue;
      if (!ruleOf(form).avoid?.(request)) return prepared(request);
    }
  }
}

/** A request, after one that it needs. */
function prepared(request: Request): Request[] {
  const first = ruleOf(FORMS.of(request)).before?.(request);
  return first ? [first.map(latin1), request] : [request];
}
