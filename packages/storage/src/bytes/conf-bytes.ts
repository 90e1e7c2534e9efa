import type { ConfState } from '@holdfast/raft';
import type { ByteReader, ByteWriter } from './bytes.ts';

/** Encodes a Raft configuration for log records and snapshot headers: four length-prefixed ID lists and a flag. */
export function writeConf(writer: ByteWriter, conf: ConfState): void {
  for (const ids of [conf.voters, conf.votersOutgoing, conf.learners, conf.learnersNext]) {
    writer.uint32(ids.length);
    for (const id of ids) writer.counter(id);
  }
  writer.uint8(conf.autoLeave ? 1 : 0);
}

/** @throws {RangeError} when the bytes are not a configuration. */
export function readConf(reader: ByteReader): ConfState {
  const list = (): number[] => {
    const count = reader.uint32();
    if (count * 8 > reader.restBytes) throw new RangeError('an id list extends past the end of its buffer');
    return Array.from({ length: count }, () => reader.counter());
  };
  return {
    voters: list(),
    votersOutgoing: list(),
    learners: list(),
    learnersNext: list(),
    autoLeave: reader.uint8() === 1,
  };
}
