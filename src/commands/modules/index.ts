/** The commands that Redis has in modules. */
import type { CommandSpec } from '../../server/api/command.js';
import { jsonCommands } from '../json/index.js';
import { searchCommands } from '../search/index.js';
import { seriesCommands } from '../series/index.js';
import { sketchCommands } from '../sketches/index.js';
import { vectorSetCommands } from '../vectorset/index.js';

export const moduleCommands: readonly CommandSpec[] = [
  ...vectorSetCommands,
  ...jsonCommands,
  ...searchCommands,
  ...sketchCommands,
  ...seriesCommands,
];
