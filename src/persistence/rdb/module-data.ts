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
}

/** The `when` field of auxiliary data. A module may save data at both points. */
export const ModuleDataWhen = { BeforeKeys: 1, BehindKeys: 2 } as const;
