import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { warmUp } from '../../src/cli/warm-up.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

test("the warm-up writes nothing into the real server's folder", async () => {
  const folder = opened.folder();
  await warmUp(folder);
  expect(readdirSync(folder)).toEqual([]);
});
