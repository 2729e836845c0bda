/** The registry of a server's scripting engines. */
import type { ScriptEngine } from '../../lua/host/engine.js';

export class Engines {
  private readonly byLowerName: ReadonlyMap<string, ScriptEngine>;

  constructor(readonly all: readonly ScriptEngine[]) {
    this.byLowerName = new Map(all.map((engine) => [engine.name.toLowerCase(), engine]));
  }

  /** Case-insensitive lookup, used for function libraries. */
  byName(name: string): ScriptEngine | undefined {
    return this.byLowerName.get(name.toLowerCase());
  }

  /** Lookup by lowercase name only, used for EVAL scripts. */
  byExactName(name: string): ScriptEngine | undefined {
    return this.byLowerName.get(name);
  }

  get evalBytes(): number {
    return this.all.reduce((sum, engine) => sum + engine.evalBytes, 0);
  }

  get functionBytes(): number {
    return this.all.reduce((sum, engine) => sum + engine.functionBytes, 0);
  }
}
