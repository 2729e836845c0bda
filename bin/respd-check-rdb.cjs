#!/usr/bin/env node
/** The program `respd-check-rdb`. Its source is src/cli/tools/check-rdb.ts. */
require('./require-build.cjs');
import('../dist/check-rdb.js');
