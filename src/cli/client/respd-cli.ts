#!/usr/bin/env node
/**
 * `respd-cli` is redis-cli under any name. It is a separate file because npm's shims on Windows do
 * not pass on the name that they were called by.
 */
import { basename } from 'node:path';
import { runClientProcess } from './run-client.js';

const [, path = '', ...args] = process.argv;
void runClientProcess(args, basename(path).startsWith('valkey') ? 'valkey-cli' : 'redis-cli');
