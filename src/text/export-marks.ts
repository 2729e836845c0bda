/** The first and last line of an export (transfer/export-file.ts). `dataFile` checks them too. */
export const HEADER = '# respd export, version 1';
export const TRAILER = '# End of export';
export const TRUNCATED = `The export is truncated: "${TRAILER}" is missing.`;
