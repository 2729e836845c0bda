/**
 * An opaque value of a module type that respd does not implement. Generic key commands work on it,
 * and it is saved exactly as it was loaded.
 */

import type { Work } from '../../datastructs/work.js';
import { ModuleValue, type ModuleWriter } from './module-value.js';

export class UnreadValue extends ModuleValue {
  constructor(
    readonly typeName: string,
    readonly version: number,
    private readonly parts: Uint8Array,
  ) {
    super();
  }

  get memoryBytes(): number {
    return this.parts.length;
  }

  copy(): UnreadValue {
    return new UnreadValue(this.typeName, this.version, this.parts);
  }

  save(out: ModuleWriter): Work {
    return out.unread(this.parts);
  }
}
