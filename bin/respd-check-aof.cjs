#!/usr/bin/env node
/** The program `respd-check-aof`. Its source is src/cli/tools/check-aof.ts. */
require('./require-build.cjs');
import('../dist/check-aof.js');
