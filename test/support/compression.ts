/**
 * About half of the servers in the differential and matrix tests keep all raw strings in compressed form.
 * TEST_COMPRESSION=1 makes that all servers, and TEST_COMPRESSION=0 none.
 */

/** @returns options for `createServer` */
export function compressionFor(number: number) {
  return { 'value-compression-force': Number(process.env.TEST_COMPRESSION ?? number) % 2 === 1 };
}
