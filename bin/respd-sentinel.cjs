#!/usr/bin/env node
/** The program `respd-sentinel`. Its source is src/cli/tools/sentinel.ts. */
require('./require-build.cjs');
import('../dist/respd-sentinel.js');
