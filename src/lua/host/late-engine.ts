/** Lazy loading of an engine: its code is loaded when the first script or library needs it. */
import type { Probe } from './debugging.js';
import type { CodeKeeper, Execution, LibraryHost, Script, ScriptEngine } from './engine.js';

export class LateEngine implements ScriptEngine {
  private made: ScriptEngine | undefined = undefined;

  constructor(
    readonly name: string,
    private readonly make: () => ScriptEngine,
  ) {}

  get evalBytes(): number {
    return this.made?.evalBytes ?? 0;
  }

  get functionBytes(): number {
    return this.made?.functionBytes ?? 0;
  }

  compile(source: string, keeper: CodeKeeper): Script {
    return this.engine.compile(source, keeper);
  }

  compileForDebugging(source: string, probe: Probe): Script {
    return this.engine.compileForDebugging(source, probe);
  }

  reset(): void {
    this.made?.reset();
  }

  forgetLastRun(): void {
    this.made?.forgetLastRun?.();
  }

  dropCaches(): boolean {
    return this.made?.dropCaches?.() ?? false;
  }

  loadLibrary(source: string, host: LibraryHost): Execution {
    return this.engine.loadLibrary(source, host);
  }

  private get engine(): ScriptEngine {
    this.made ??= this.make();
    return this.made;
  }
}
