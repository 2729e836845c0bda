/**
 * Generated programs print the same output, including error messages, in lua5.1 and in respd's
 * interpreter. `LUA_SEED` and `LUA_PROGRAMS` set the seed and the count; a failure names the
 * program.
 */
import { expect, it } from 'vitest';
import { describeWithProgram } from '../../support/programs.js';
import { Random } from '../random.js';
import { ENVIRONMENTS } from './environments.js';
import { OurLua, runByLua51 } from './lua51.js';
import { ProgramMaker } from './programs.js';

const SEED = Number(process.env.LUA_SEED ?? 20_240_501);
const PROGRAMS = Number(process.env.LUA_PROGRAMS ?? 20_000);
const BATCH = 500;

describeWithProgram('lua5.1', 'The Lua interpreter compared with lua5.1', () => {
  it(`prints the same for ${PROGRAMS} programs from seed ${SEED}`, () => {
    const seeds = new Random(SEED);
    const ours = new OurLua();
    const finished = [0, 0, 0];
    for (let done = 0; done < PROGRAMS; done += BATCH) {
      const programs: string[] = [];
      for (let i = 0; i < BATCH; i++) {
        const program = new ProgramMaker(new Random(seeds.uint32())).program();
        // Mentioning setfenv forces some programs to be compiled entirely to generators with
        // frames.
        programs.push(i % 8 === 0 ? `${program}\n-- setfenv` : program);
      }
      const expected = runByLua51(programs);
      programs.forEach((program, i) => {
        const outputs = [
          ours.attemptProgram(program, 'evaluation'),
          ours.attemptProgram(program, 'direct'),
          ours.runProgram(program),
        ];
        for (const [tier, actual] of outputs.entries()) {
          if (actual !== undefined) finished[tier]++;
          if (actual === undefined || actual === expected[i]) continue;
          const title = `Program ${done + i} of seed ${SEED}, in tier ${tier + 1}`;
          expect(actual, `${title}:\n${program}\n`).toBe(expected[i]);
        }
      });
    }
    // Most of the others have a type error, which is left to compiled code.
    expect(finished[0]).toBeGreaterThan(PROGRAMS / 3);
    expect(finished[1]).toBeGreaterThan(PROGRAMS / 2);
  });

  it('resolves the stack levels of getfenv and setfenv in the same way', () => {
    const [expected] = runByLua51([ENVIRONMENTS]);
    expect(new OurLua().runProgram(ENVIRONMENTS)).toBe(expected);
  });
});
