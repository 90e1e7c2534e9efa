/** The stress tests that mutate stored data or the source. */
import type { StressTests } from '../stress-test.ts';

export const mutationTests: StressTests = {
  fuzz: {
    does: 'Feeds 100,000 mutated inputs to every reader of stored data.',
    passesIf: 'each yields the original data or a typed error within 30 s',
    minutes: 20,
    smoke: '--count 20',
    program: 'packages/simulation/src/fuzz/main.ts',
  },
  mutation: {
    does: 'Tests 300 random mutants of Raft, the client, the stores and the safety checks.',
    passesIf: 'the tests detect at least 85 %',
    minutes: 15,
    smoke: '--count 1 --modules raft --only quorum --tests packages/raft/test/quorum.test.ts',
    program: 'packages/simulation/src/mutation/prove.ts',
  },
  'planted-bugs': {
    does: 'Plants known bugs of other systems in the source, and runs the simulator.',
    passesIf: 'every bug is found within the seed limit',
    minutes: 20,
    smoke: '--only local,learner,epoch --clean 1',
    program: 'packages/simulation/src/planted-bugs/prove.ts',
  },
};
