/**
 * A module's auxiliary data in an RDB file (RdbOpcode.ModuleAux), such as index definitions. The
 * RDB code does not interpret it, and keeps its raw bytes, including the opcode and the EOF tag.
 */
export interface ModuleData {
  /** The name and ID of the module's data type. */
  readonly module: string;
  readonly id: bigint;
  /** Whether it is stored after the keys rather than before them. */
  readonly isBehindKeys: boolean;
  readonly bytes: Uint8Array;
  /** State that the module's format cannot hold. Each item is an AUX field, which other servers ignore. */
  readonly extras?: readonly string[];
}

/** The AUX field that holds one of the `extras` of the next module data. */
export const MODULE_EXTRA_AUX = 'respd-module-extra';

/** The `when` field of auxiliary data. A module may save data at both points. */
export const ModuleDataWhen = { BeforeKeys: 1, BehindKeys: 2 } as const;
