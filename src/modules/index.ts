/**
 * The features that Redis ships as modules. Each is one folder here: its value type, and its commands in
 * `commands/`. This file and loaders.ts are all that the rest of the server imports. Only the command
 * declarations are read at startup; handlers and types are loaded on first use (platform/on-demand.ts).
 */
import type { CommandSpec } from '../server/api/command.js';
import type { ModulePartClass } from '../server/api/module.js';
import { jsonCommands } from './json/commands/index.js';
import { searchCommands } from './search/commands/index.js';
import { SearchPart } from './search/engine/part.js';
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

/** The modules that have state outside the keyspace. */
export const moduleParts: readonly ModulePartClass[] = [SearchPart];
