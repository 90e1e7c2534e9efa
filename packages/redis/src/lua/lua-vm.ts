/**
 * One instance of the Lua VM from `lua-redis-wasm`. That library's JavaScript wrapper is not used: it loads
 * asynchronously, grants file system calls, and cannot interrupt or reset the VM.
 *
 * Memory: static data, the C stack, then the heap up to the program break.
 */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { Abort, ListingNeeded } from '../execution/interruptions.ts';
import { StallNoticePending } from '../execution/stalls.ts';
import type { Reply } from '../protocol/reply.ts';
import {
  type Chunk,
  decodeArguments,
  decodeList,
  encodeArguments,
  encodeReply,
  sizeOfChunks,
  writeChunks,
} from './abi.ts';
import { instrument } from './instrument.ts';
import { readWasmFile } from './wasm-file.ts';

const MEMORY_MIB = 128;
/** The stack that the module was built with is too small for the nesting that Lua and cjson allow. */
const BUILT_IN_STACK_BYTES = 65_536;
const STACK_BYTES = 4 * 1_048_576;
const ITERATIONS_PER_INTERRUPT = 20_000;
/**
 * The index of the WebAssembly import that loops call to check the time limit. The check takes over the slot of
 * `fd_close`, because no script can reach that function.
 */
const INTERRUPT_IMPORT = 16;
/** The offset of the `readonly` field in a Lua table. */
const READONLY_OFFSET = 8;

/** Whatever these functions throw ends the evaluation. */
export interface Host {
  readonly command: (args: Buffer[]) => Reply;
  /** Handles calls from the Lua code in `prelude.ts`. Users' scripts cannot reach it. */
  readonly helper: (args: Buffer[]) => Reply;
  readonly interrupt: () => void;
  readonly elapsedMs: () => number;
}

/** The whole state of a VM between evaluations. It can be restored into any instance. */
export interface Image {
  readonly data: Buffer;
  readonly heap: Buffer;
}

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly __indirect_function_table: { get(index: number): (a: number, b: number) => void };
  __wasm_call_ctors(): void;
  init(): number;
  set_limits(instructions: number, replyBytes: number, argumentBytes: number): void;
  eval_with_args(result: number, code: number, codeBytes: number, args: number, argsBytes: number, keys: number): void;
  alloc(bytes: number): number;
  setThrew(threw: number, value: number): void;
  emscripten_stack_get_current(): number;
  _emscripten_stack_restore(pointer: number): void;
}

/** TypeScript declares `WebAssembly` only for browsers. */
declare const WebAssembly: {
  Module: { new (bytes: Uint8Array): object; imports(module: object): { name: string }[] };
  Instance: new (module: object, imports: object) => { exports: Exports };
  RuntimeError: ErrorConstructor;
};

const longjmp = Symbol('longjmp');
let compiled: object | undefined;
let limitMiB = MEMORY_MIB;

/** Lowers the memory limit of scripts in this process. It has no effect once a script has run. */
export function limitLuaMemory(sizeBytes: number): void {
  if (compiled === undefined) limitMiB = Math.min(limitMiB, Math.floor(sizeBytes / 1_048_576));
}

export class LuaVm {
  /** After a WebAssembly trap, the VM must be replaced: memory that `restore` does not overwrite may be damaged. */
  hasTrapped = false;
  readonly #vm: Exports;
  readonly #memory: Buffer;
  readonly #dataEnd: number;
  readonly #breakAddress: number;
  readonly #heapStart: number;
  #host: Host | undefined;
  #isResp3 = false;

  constructor() {
    compiled ??= new WebAssembly.Module(instrument(readWasmFile(), INTERRUPT_IMPORT, limitMiB * 1_048_576));
    const names = WebAssembly.Module.imports(compiled).map(({ name }) => name);
    assert.equal(names[INTERRUPT_IMPORT], 'fd_close');
    const denied = names.map((name) => [name, () => exceed(`stopped the Lua VM (${name})`)]);
    const env = { ...Object.fromEntries(denied), ...this.#imports() };
    this.#vm = new WebAssembly.Instance(compiled, { env, wasi_snapshot_preview1: env }).exports;
    this.#memory = Buffer.from(this.#vm.memory.buffer);

    // Enlarge the C stack by moving the heap up. The variable that holds the program break (the end of the heap) is
    // found by its initial value, which equals the stack top.
    const stackTop = this.#vm.emscripten_stack_get_current();
    this.#dataEnd = stackTop - BUILT_IN_STACK_BYTES;
    const words = new Uint32Array(this.#vm.memory.buffer, 0, this.#dataEnd / 4);
    this.#breakAddress = 4 * words.indexOf(stackTop);
    assert(this.#breakAddress > 0 && this.#breakAddress === 4 * words.lastIndexOf(stackTop));
    this.#heapStart = this.#dataEnd + STACK_BYTES;
    this.#memory.writeUInt32LE(this.#heapStart, this.#breakAddress);
    this.#vm.__wasm_call_ctors();
    this.#vm.set_limits(2 ** 32 - 1, 0, 0);
    assert.equal(this.#vm.init(), 0);
  }

  /** The heap's peak size since the last `restore`. */
  get heapBytes(): number {
    return this.#memory.readUInt32LE(this.#breakAddress) - this.#heapStart;
  }

  save(): Image {
    return { data: this.#read(0, this.#dataEnd), heap: this.#read(this.#heapStart, this.heapBytes) };
  }

  restore({ data, heap }: Image): void {
    this.#memory.fill(0, this.#heapStart + heap.length, this.#heapStart + this.heapBytes);
    this.#memory.set(data);
    this.#memory.set(heap, this.#heapStart);
  }

  /** Writes the flag directly, because the module does not export `lua_enablereadonlytable`. */
  setReadonly(table: number, isReadonly: boolean): void {
    assert(this.#memory.readUInt32LE(table + READONLY_OFFSET) <= 1);
    this.#memory.writeUInt32LE(Number(isReadonly), table + READONLY_OFFSET);
  }

  /** Runs Lua code. It frees no memory and may be aborted midway, so call `restore` before the next evaluation. */
  evaluate(code: string, args: readonly Buffer[], keyCount: number, host: Host): (Buffer | bigint)[] {
    this.#host = host;
    this.#isResp3 = false;
    this.#vm._emscripten_stack_restore(this.#heapStart);
    try {
      const result = this.#vm.alloc(8);
      const source = this.#write([Buffer.from(code)]);
      this.#vm.eval_with_args(result, ...source, ...this.#write([encodeArguments(args)]), keyCount);
      return decodeList(this.#read(this.#memory.readUInt32LE(result), this.#memory.readUInt32LE(result + 4)));
    } catch (error) {
      this.hasTrapped ||= !(
        error instanceof Abort ||
        error instanceof StallNoticePending ||
        error instanceof ListingNeeded
      );
      if (error instanceof WebAssembly.RuntimeError) exceed(`stopped the Lua VM (${error.message})`);
      if (error instanceof RangeError && error.message.includes('call stack')) exceed('exceeded the stack limit');
      throw error;
    } finally {
      this.#host = undefined;
    }
  }

  #imports(): Record<string, (a: number, b: number, c: number) => unknown> {
    const calling = (name: 'command' | 'helper') => (result: number, at: number, length: number) => {
      const reply = this.#host?.[name](decodeArguments(this.#read(at, length))) ?? null;
      this.#return(result, encodeReply(reply, this.#isResp3));
    };
    return {
      host_redis_pcall: calling('command'),
      host_redis_call: calling('helper'),
      host_redis_props: (result) => void this.#memory.fill(0, result, result + 8),
      host_redis_setresp: (version) => {
        this.#isResp3 = version === 3;
      },
      host_sha1hex: (result, at, length) => {
        const hash = createHash('sha1').update(this.#memory.subarray(at, at + length));
        this.#return(result, [Buffer.from(hash.digest('hex'))]);
      },
      fd_close: () => {
        this.#host?.interrupt();
        return ITERATIONS_PER_INTERRUPT;
      },
      clock_time_get: (_clock, _precision, result) => {
        this.#memory.writeBigInt64LE(BigInt(Math.round((this.#host?.elapsedMs() ?? 0) * 1e6)), result);
        return 0;
      },
      emscripten_resize_heap: outOfMemory,
      // Lua's errors use setjmp and longjmp, which Emscripten implements with JavaScript exceptions.
      _emscripten_throw_longjmp: () => {
        this.#host?.interrupt();
        throw longjmp;
      },
      invoke_vii: (index, a, b) => {
        const stack = this.#vm.emscripten_stack_get_current();
        try {
          this.#vm.__indirect_function_table.get(index)(a, b);
        } catch (error) {
          if (error !== longjmp) throw error;
          this.#vm._emscripten_stack_restore(stack);
          this.#vm.setThrew(1, 0);
        }
      },
    };
  }

  #return(result: number, chunks: readonly Chunk[]): void {
    this.#host?.interrupt();
    const [at, length] = this.#write(chunks);
    this.#memory.writeUInt32LE(length, this.#memory.writeUInt32LE(at, result));
  }

  #read(at: number, length: number): Buffer {
    assert(at >= 0 && length >= 0 && at + length <= this.#memory.length, 'the Lua VM returned an invalid address');
    const bytes = Buffer.allocUnsafe(length);
    this.#memory.copy(bytes, 0, at, at + length);
    return bytes;
  }

  #write(chunks: readonly Chunk[]): [at: number, length: number] {
    const length = sizeOfChunks(chunks);
    if (length > this.#memory.length) outOfMemory();
    const start = this.#vm.alloc(length);
    writeChunks(chunks, this.#memory, start);
    return [start, length];
  }
}

function outOfMemory(): never {
  return exceed(`exceeded the memory limit of ${limitMiB} MiB`);
}

export function exceed(what: string): never {
  throw new Abort(`ERR script ${what} and wrote nothing: do less in one script`);
}
