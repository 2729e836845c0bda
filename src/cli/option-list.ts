/** The options of `respd cluster` and `respd run`: each is `--name=value`, or `--name` and any number of values. */
import { type Option, splitOptions } from '../server/config/command-line.js';
import { UsageError, wholeNumber } from './usage-error.js';

export class OptionList {
  readonly all: Option[];

  /** @throws UsageError */
  constructor(args: readonly string[], program: string) {
    if (args[0]?.startsWith('--') === false)
      throw new UsageError(`${args[0]} is not an option. See ${program} --help.`);
    this.all = splitOptions(args, /^/).map(
      ([name, ...values]) => [...name.split(/=(.*)/s, 2), ...values] as Option,
    );
  }

  /** The values of the option's last occurrence. */
  text(option: string): string | undefined {
    return this.all
      .findLast(([name]) => name === option)
      ?.slice(1)
      .join(' ');
  }

  /** @throws UsageError */
  number(option: string, min: number, max: number): number | undefined {
    const text = this.text(option);
    return text === undefined ? undefined : wholeNumber(`--${option}`, text, min, max);
  }
}
