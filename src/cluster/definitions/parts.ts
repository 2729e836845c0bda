/** The components that the files of this folder share. */
import type { DefinitionStore } from '../../server/api/cluster/definitions.js';
import type { FanOutParts } from '../fan-out/parts.js';
import type { Ledger } from './ledger.js';
import type { Waits } from './waits.js';

export interface DefinitionParts extends FanOutParts {
  readonly ledger: Ledger;
  readonly store: DefinitionStore;
  readonly waits: Waits;
}
