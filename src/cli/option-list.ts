/** The options of `respd cluster` and `respd run`: each is `--name=value`, or `--name` and any number of values. */
import { UsageError, wholeNumber } from './usage-error.js';

export class OptionList {
  readonly all: [name: string, ...values: string[]][] = [];

  /** @throws UsageError */
  constructor(args: readonly string[], program: string) {
    const { all } = this;
    for (const arg of args) {
      if (arg.startsWith('--')) all.push(arg.slice(2).split(/=(.*)/s, 2) as [string]);
      else if (all.length > 0) all.at(-1)!.push(arg);
      else throw new UsageError(`${arg} is not an option. See ${program} --help.`);
    }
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
