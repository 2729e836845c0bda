#!/usr/bin/env node
/** The entry point of respd-check-rdb. */
import { runCheckRdbProgram } from './check-rdb/program.js';

runCheckRdbProgram();
