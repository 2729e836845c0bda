/** The function libraries of a server, behind the FUNCTION commands (Redis's functions.c). */
import { readFunctions, writeFunctions } from '../../formats/rdb/functions-payload.js';
import { isPayload } from '../../formats/rdb/payload.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { FunctionsApi, SpareFunctions } from '../api/scripting.js';
import { Libraries, type Library, type LibraryEntry, type LibraryLoading } from './libraries.js';

export interface FunctionsParts extends LibraryLoading {
  /** `rdbcompression` */
  compresses(): boolean;
}

export class Functions implements FunctionsApi {
  private current = new Libraries();

  constructor(private readonly parts: FunctionsParts) {}

  /** Looks up a function by name, case-insensitively. */
  find(name: string): LibraryEntry | undefined {
    return this.current.find(name);
  }

  libraries(): Iterable<Library> {
    return this.current.byName.values();
  }

  get libraryCount(): number {
    return this.current.byName.size;
  }

  get functionCount(): number {
    return this.current.functionCount;
  }

  get bytes(): number {
    return this.current.bytes;
  }

  engines(): readonly { name: string; libraries: number; functions: number }[] {
    return this.parts.engines.all.map(({ name }) => {
      const own = [...this.libraries()].filter(({ engine }) => engine === name);
      const functions = own.reduce((sum, { byName }) => sum + byName.size, 0);
      return { name, libraries: own.length, functions };
    });
  }

  load(source: string, replaces: boolean, isNew: boolean): string {
    return this.current.load(source, replaces, isNew, this.parts);
  }

  /**
   * Loads a library from an RDB file, without a time limit.
   * @param replaces whether it may replace a library of the same name
   * @returns an error message if it cannot be loaded
   */
  loadFrom(code: Buffer, replaces: boolean): string | undefined {
    try {
      this.load(code.toString('latin1'), replaces, false);
      return undefined;
    } catch (error) {
      if (error instanceof ReplyError) return error.text.replace(/^ERR /, '');
      throw error;
    }
  }

  /** The source of every library, for persistence. */
  codes(): readonly Buffer[] {
    return [...this.libraries()].map(({ source }) => Buffer.from(source, 'latin1'));
  }

  delete(name: string): boolean {
    const library = this.current.byName.get(name);
    if (library === undefined) return false;
    this.current.remove(library);
    return true;
  }

  flush(): void {
    this.current = new Libraries();
  }

  /** Creates an empty staging set, whose libraries replace the current ones on `adopt`. */
  makeSpare(): SpareFunctions {
    const spare = new Functions(this.parts);
    return {
      loadFrom: (code) => spare.loadFrom(code, false),
      adopt: () => {
        this.current = spare.current;
      },
    };
  }

  dump(): Buffer {
    return writeFunctions(this.codes(), this.parts.compresses());
  }

  restore(payload: Uint8Array, policy: 'flush' | 'append' | 'replace'): void {
    if (!isPayload(payload, 0, payload.length, true)) {
      throw new ReplyError('ERR DUMP payload version or checksum are wrong');
    }
    const codes = readFunctions(payload);
    if (typeof codes === 'string') throw new ReplyError(`ERR ${codes}`);
    const restored = new Libraries();
    for (const code of codes) {
      restored.load(code.toString('latin1'), false, false, this.parts);
    }
    if (policy === 'flush') this.current = restored;
    else this.current.join(restored, policy === 'replace');
  }
}
