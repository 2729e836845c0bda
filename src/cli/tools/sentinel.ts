#!/usr/bin/env node
/**
 * `respd-sentinel FILE` is the same as `respd FILE --sentinel`. It is a separate file because on
 * Windows there is no symlink whose name could select the mode.
 */
import { URL } from 'node:url';

await import(new URL('./main.js', import.meta.url).href);
