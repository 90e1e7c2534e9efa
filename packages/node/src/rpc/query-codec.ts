import type { Fields, Packed } from '@holdfast/protocol';

export interface QueryCodec<Query extends { question: unknown; answer: unknown }> {
  readonly ask: (question: Query['question']) => readonly Packed[];
  readonly readQuestion: (fields: Fields) => Query['question'];
  readonly answer: (answer: Query['answer']) => readonly Packed[];
  readonly readAnswer: (fields: Fields) => Query['answer'];
}
