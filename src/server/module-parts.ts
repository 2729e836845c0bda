/**
 * The module parts of one server (api/module.ts). Forwards the cron, role changes, saves and loads
 * to each.
 */
import type { ModuleData } from '../formats/rdb/module-data.js';
import type { Args } from '../resp/args.js';
import type { DefinitionStore } from './api/cluster/definitions.js';
import type {
  ModuleDataOwner,
  ModuleHost,
  ModulePart,
  ModulePartClass,
  ModulesApi,
} from './api/module.js';
import type { Cron } from './cron.js';
import type { ServerPart } from './part.js';

export class ModuleParts implements ModulesApi, ModuleDataOwner, ServerPart {
  private readonly parts: readonly ModulePart[];

  constructor(
    private readonly kinds: readonly ModulePartClass[],
    host: ModuleHost,
  ) {
    this.parts = kinds.map((Part) => new Part(host));
  }

  part<Part extends ModulePart>(kind: ModulePartClass<Part>): Part {
    return this.parts[this.kinds.indexOf(kind)] as Part;
  }

  infoLines(): [string, number][] {
    return this.parts.flatMap((part) => [...part.infoLines()]);
  }

  definitions(): DefinitionStore {
    return this.parts.find((part) => part.definitions)!.definitions!();
  }

  schedule(cron: Cron): void {
    for (const part of this.parts) cron.every(0, () => part.cron());
  }

  reduceBacklog(micros: number): void {
    for (const part of this.parts) part.reduceBacklog(micros);
  }

  stop(): void {
    for (const part of this.parts) part.stop();
  }

  roleChanged(): void {
    for (const part of this.parts) part.roleChanged();
  }

  get isEmpty(): boolean {
    return this.parts.every((part) => part.isEmpty);
  }

  save(): ModuleData[] {
    return this.parts.flatMap((part) => part.save());
  }

  requests(): Args[] {
    return this.parts.flatMap((part) => part.requests());
  }

  take(loaded: readonly ModuleData[]): readonly ModuleData[] {
    return this.parts.reduce((left, part) => part.take(left), loaded);
  }
}
