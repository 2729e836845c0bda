#!/usr/bin/env node
/** The program `respd`. Its source is src/main.ts. */
require('./require-build.cjs');
import('../dist/main.js');
