#!/usr/bin/env node
/** `respd-sentinel FILE` is `respd FILE --sentinel`. A file of its own, for Windows has no links to tell a name by. */
export {};

await import(new URL('./main.js', import.meta.url).href);
