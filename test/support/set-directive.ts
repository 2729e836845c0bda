/** Sets one directive of a test's Config, without the checks of a whole configuration. */
import type { Config } from '../../src/server/config/config.js';
import { optionLines } from '../../src/server/config/option-lines.js';

export function setDirective(config: Config, name: string, value: unknown): void {
  for (const [, ...args] of optionLines({ [name]: value })) {
    const reason = config.load(name, args);
    if (reason !== undefined) throw new Error(`${name}: ${reason}`);
  }
}
