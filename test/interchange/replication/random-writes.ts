/** Generates random writes to all data types from the command specs. */
import { coreCommands } from '../../../src/commands/index.js';
import { type Form, formsOf } from '../../differential/forms.js';
import { latin1 } from '../../differential/pools.js';
import type { Random } from '../../differential/random.js';
import { type Request, RequestGenerator } from '../../differential/requests.js';
import { ruleOf } from '../../differential/rules.js';
import { hasKeysOfItsOwn, Values } from '../../differential/values.js';
import { existsIn } from '../../differential/versions.js';

export interface WriteOptions {
  /** Version of the oldest server. Commands that it lacks are not sent. */
  readonly version: string;
  /** Number of keys per type. */
  readonly keys: number;
  /** Number of distinct members for collection keys. */
  readonly members: number;
  /** Probability that a command runs inside a script. */
  readonly scripts: number;
}

/** Probability that several commands are sent as a transaction. */
const TRANSACTION = 0.03;
/** Commands that discard too much data to be sent often. */
const TOO_SWEEPING = new Set(['flushall', 'flushdb', 'swapdb']);
const SWEEPING = 0.0005;
const CALLS = latin1("return redis.pcall(unpack(ARGV)) and 'done'");

export class RandomWrites {
  private readonly generator: RequestGenerator;
  private readonly forms: readonly Form[];

  constructor(
    private readonly random: Random,
    private readonly options: WriteOptions,
  ) {
    const { keys, members, version } = options;
    const forms = formsOf(coreCommands).filter(
      (form) =>
        ruleOf(form).excluded === undefined &&
        existsIn(version, form.spec) &&
        form.spec.flags.includes('write') &&
        !form.spec.flags.includes('blocking') &&
        form.spec.group !== 'scripting',
    );
    const groups = [...new Set(forms.map(({ spec }) => spec.group))].filter(hasKeysOfItsOwn);
    this.forms = forms;
    this.generator = new RequestGenerator(
      random,
      new Values(random, groups, keys, members),
      version,
    );
  }

  /** One command, or a whole transaction. */
  next(): Request[] {
    const { options, random } = this;
    if (random.chance(TRANSACTION)) {
      const commands = [this.command(), this.command(), this.command()];
      return [[latin1('MULTI')], ...commands, [latin1('EXEC')]];
    }
    const command = this.command();
    if (!random.chance(options.scripts)) return [command];
    return [[latin1('EVAL'), CALLS, latin1('0'), ...command]];
  }

  private command(): Request {
    const { generator, random } = this;
    for (;;) {
      const form = random.pick(this.forms);
      if (TOO_SWEEPING.has(form.name) && !random.chance(SWEEPING)) continue;
      return generator.request(form, () => []);
    }
  }
}
