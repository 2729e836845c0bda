/**
 * State that all copies of a module share within a thread, or within Jest's sandbox. `respd` and `respd/test` each
 * have their own copies, and a runner loads them again for each test file.
 *
 * A closure holds the value, because Jest deletes the properties of global objects after a test file, when a socket or
 * a timer may still use them.
 */
export class ThreadState<Value> {
  private readonly key: symbol;

  constructor(name: string) {
    this.key = Symbol.for(`respd.${name}`);
  }

  find(): Value | undefined {
    return Reflect.get(globalThis, this.key)?.();
  }

  findOrCreate(create: () => Value): Value {
    const value = this.find() ?? create();
    Reflect.set(globalThis, this.key, () => value);
    return value;
  }
}
