#!/usr/bin/env node
/** The entry point of respd-check-aof. */
import { runCheckAofProgram } from './check-aof/program.js';

runCheckAofProgram();
