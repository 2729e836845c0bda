/** The commands that Redis has in modules. */
import type { CommandSpec } from '../server/api/command.js';
import { jsonCommands } from './json/commands/index.js';
import { searchCommands } from './search/commands/index.js';
import { sketchCommands } from './sketches/commands/index.js';
import { seriesCommands } from './timeseries/commands/index.js';
import { vectorSetCommands } from './vectorset/commands/index.js';

export const moduleCommands: readonly CommandSpec[] = [
  ...vectorSetCommands,
  ...jsonCommands,
  ...searchCommands,
  ...sketchCommands,
  ...seriesCommands,
];
