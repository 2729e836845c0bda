/** The field lists that one connection has defined with HIMPORT PREPARE. */

export interface Fieldset {
  /** In storage order. `place` is the zero-based position of the field's value in a request. */
  readonly fields: readonly { readonly name: Uint8Array; readonly place: number }[];
  readonly bytes: number;
}

export interface Fieldsets {
  readonly byName: Map<string, Fieldset>;
  /** The memory of all fieldsets. */
  bytes: number;
}
