/** The components that the files of this folder share. */
import type { DefinitionStore } from '../../server/api/cluster/definitions.js';
import type { FanOutParts } from '../fan-out/parts.js';
import type { Waits } from '../fan-out/waits.js';
import type { Ledger } from './ledger.js';

export interface DefinitionParts extends FanOutParts {
  readonly ledger: Ledger;
  readonly store: DefinitionStore;
  readonly waits: Waits;
}
