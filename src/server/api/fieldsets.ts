/** The lists of fields that one connection has named with HIMPORT PREPARE. */

export interface Fieldset {
  /** In the order in which they are stored; `place` is that of the value in a request, from 0. */
  readonly fields: readonly { readonly name: Uint8Array; readonly place: number }[];
  readonly bytes: number;
}

export interface Fieldsets {
  readonly byName: Map<string, Fieldset>;
  /** Of all of them. */
  bytes: number;
}
