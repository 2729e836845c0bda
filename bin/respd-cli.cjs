#!/usr/bin/env node
/** The program `respd-cli`. Its source is src/cli/client/respd-cli.ts. */
require('./require-build.cjs');
require('../dist/respd-cli.cjs');
