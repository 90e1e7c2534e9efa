/**
 * Makes a WebAssembly module interruptible: every loop counts down a global, and calls the host when it runs out.
 * Unlike a Lua hook, this covers C code, such as pattern matching, sorting and the compiler.
 */
import assert from 'node:assert/strict';

const section = { memory: 5, global: 6, code: 10 } as const;
const op = {
  loop: 3,
  if: 4,
  end: 11,
  call: 16,
  get: 35,
  set: 36,
  const: 65,
  eqz: 69,
  sub: 107,
  shr: 118,
  bulk: 252,
} as const;
const I32 = 0x7f;
const NO_RESULT = 0x40;
const PAGE_BYTES = 65_536;

class Reader {
  readonly bytes: Buffer;
  at = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  get isDone(): boolean {
    return this.at >= this.bytes.length;
  }

  byte(): number {
    return this.bytes[this.at++] ?? 0;
  }

  /** LEB128. */
  integer(): number {
    for (let value = 0, shift = 0; ; shift += 7) {
      const byte = this.byte();
      value |= (byte & 127) << shift;
      if (byte < 128) return value;
    }
  }

  skipIntegers(count: number): void {
    for (let left = count; left > 0; left -= 1) this.integer();
  }

  sized(): Reader {
    const length = this.integer();
    this.at += length;
    return new Reader(this.bytes.subarray(this.at - length, this.at));
  }
}

function integer(value: number): number[] {
  return value < 128 ? [value] : [(value & 127) | 128, ...integer(value >>> 7)];
}

function sized(parts: readonly Uint8Array[]): Buffer[] {
  const bytes = Buffer.concat(parts);
  return [Buffer.from(integer(bytes.length)), bytes];
}

/**
 * @param interrupt index of an imported function `(i32) -> i32`, which returns the iterations until its next call
 * @param memoryBytes the fixed size of the module's memory
 */
export function instrument(wasm: Buffer, interrupt: number, memoryBytes: number): Buffer {
  const output = [wasm.subarray(0, 8)];
  let counter = 0;
  for (const sections = new Reader(wasm.subarray(8)); !sections.isDone;) {
    const id = sections.byte();
    const content = sections.sized();
    let parts = [content.bytes];
    if (id === section.memory) {
      const pages = integer(memoryBytes / PAGE_BYTES);
      parts = [Buffer.of(1, 1, ...pages, ...pages)];
    } else if (id === section.global) {
      counter = content.integer();
      parts = [Buffer.of(counter + 1), content.bytes.subarray(content.at), Buffer.of(I32, 1, op.const, 0, op.end)];
    } else if (id === section.code) {
      parts = [Buffer.from(integer(content.integer()))];
      while (!content.isDone) parts.push(...sized(instrumentFunction(content.sized(), counter, interrupt)));
    }
    output.push(Buffer.of(id), ...sized(parts));
  }
  return Buffer.concat(output);
}

function instrumentFunction(body: Reader, counter: number, interrupt: number): Buffer[] {
  const countDown = Buffer.of(
    ...[op.get, counter, op.eqz, op.if, NO_RESULT, op.const, 0, op.call, interrupt, op.set, counter, op.end],
    ...[op.get, counter, op.const, 1, op.sub, op.set, counter],
  );
  const parts: Buffer[] = [];
  let copied = 0;
  const insert = (code: Buffer): void => {
    parts.push(body.bytes.subarray(copied, body.at), code);
    copied = body.at;
  };
  body.skipIntegers(2 * body.integer());
  while (!body.isDone) {
    const opcode = body.byte();
    skipImmediates(body, opcode);
    if (opcode === op.loop) insert(countDown);
    // A memory copy or fill can move megabytes without a loop. Divide the counter by 4 to call the host sooner.
    else if (opcode === op.bulk && readIsCopyOrFill(body))
      insert(Buffer.of(op.get, counter, op.const, 2, op.shr, op.set, counter));
  }
  return [...parts, body.bytes.subarray(copied)];
}

/** Opcodes as in section 5.4 of the WebAssembly specification. */
function skipImmediates(body: Reader, opcode: number): void {
  if (opcode >= 0x20 && opcode <= 0x24) body.integer();
  else if (opcode >= 0x3f && opcode <= 0x42) body.integer();
  else if (opcode >= 0x45 && opcode <= 0xc4) return;
  else if ((opcode >= 0x28 && opcode <= 0x3e) || opcode === 0x11) body.skipIntegers(2);
  else if ([0x02, 0x03, 0x04, 0x0c, 0x0d, 0x10].includes(opcode)) body.integer();
  else if (opcode === 0x0e) body.skipIntegers(body.integer() + 1);
  else if (opcode === 0x43) body.at += 4;
  else if (opcode === 0x44) body.at += 8;
  else assert([0x00, 0x01, 0x05, 0x0b, 0x0f, 0x1a, 0x1b, op.bulk].includes(opcode), 'unknown WebAssembly opcode');
}

function readIsCopyOrFill(body: Reader): boolean {
  const [lastConversion, copy, fill] = [7, 10, 11];
  const opcode = body.integer();
  if (opcode <= lastConversion) return false;
  assert(opcode === copy || opcode === fill, 'unknown WebAssembly opcode');
  body.skipIntegers(opcode === copy ? 2 : 1);
  return true;
}
