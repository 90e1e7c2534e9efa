/** Runs scripts. They see what they are given and nothing else, and end after a number of steps. */
import type { Block, Expression, FunctionBody, Statement } from './syntax.ts';
import { isTrue, kindOf, LuaError, type LuaFunction, type LuaValue, numberOf, Table, textOf } from './values.ts';

/** Some tenths of a second: the node does nothing else meanwhile. */
const stepsMax = 2_000_000;
/** Long text that goes into a function or comes out of it costs time and memory, so it counts as steps. */
const bytesPerStep = 32;
/** Calls within calls. */
const depthMax = 150;
/** Text that a script joins. */
const textMax = 16 * 1_048_576;

type Names = Map<string, { value: LuaValue }>;

/** Names of a block, and of those around it. */
class Scope {
  readonly rest: readonly LuaValue[];
  readonly #names: Names = new Map();
  readonly #outer: Scope | undefined;

  constructor(outer: Scope | undefined, rest?: readonly LuaValue[]) {
    this.#outer = outer;
    this.rest = rest ?? outer?.rest ?? [];
  }

  declare(name: string, value: LuaValue): void {
    this.#names.set(name, { value });
  }

  find(name: string): { value: LuaValue } | undefined {
    for (let scope: Scope | undefined = this; scope !== undefined; scope = scope.#outer) {
      const found = scope.#names.get(name);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}

/** How a block ended: by `break`, or with what it returns; undefined: at its end. */
type End = 'break' | readonly LuaValue[] | undefined;

export class Interpreter {
  #steps = 0;
  #depth = 0;

  /**
   * What the script returns.
   * @throws {LuaError}
   */
  run(block: Block, globals: Readonly<Record<string, LuaValue>>): readonly LuaValue[] {
    const scope = new Scope(undefined);
    for (const [name, value] of Object.entries(globals)) scope.declare(name, value);
    const end = this.#block(block, new Scope(scope));
    return Array.isArray(end) ? end : [];
  }

  #step(line?: number): void {
    if (++this.#steps > stepsMax) throw this.#error(line, 'the script takes too many steps');
  }

  #error(line: number | undefined, problem: string): LuaError {
    return new LuaError(line === undefined ? problem : `user_script:${line}: ${problem}`);
  }

  #block(block: Block, scope: Scope): End {
    for (const statement of block) {
      const end = this.#statement(statement, scope);
      if (end !== undefined) return end;
    }
    return undefined;
  }

  #statement(statement: Statement, scope: Scope): End {
    this.#step();
    switch (statement.type) {
      case 'local': {
        const values = this.#all(statement.values, scope);
        for (const [i, name] of statement.names.entries()) scope.declare(name, values[i]);
        return undefined;
      }
      case 'local function':
        // Declared first: it may call itself.
        scope.declare(statement.name, undefined);
        this.#assign(statement.name, this.#function(statement.body, scope), scope);
        return undefined;
      case 'assign': {
        const values = this.#all(statement.values, scope);
        for (const [i, target] of statement.targets.entries()) this.#assignTo(target, values[i], scope);
        return undefined;
      }
      case 'do':
        this.#many(statement.call, scope);
        return undefined;
      case 'block':
        return this.#block(statement.block, new Scope(scope));
      case 'if': {
        const branch = statement.branches.find(({ condition }) => isTrue(this.#one(condition, scope)));
        return this.#block(branch?.block ?? statement.otherwise, new Scope(scope));
      }
      case 'return':
        return this.#all(statement.values, scope);
      case 'break':
        return 'break';
      default:
        return this.#loop(statement, scope);
    }
  }

  #loop(loop: Extract<Statement, { type: 'while' | 'repeat' | 'count' | 'each' }>, scope: Scope): End {
    for (const inner of this.#rounds(loop, scope)) {
      this.#step();
      const end = this.#block(loop.block, inner);
      if (end === 'break') return undefined;
      if (end !== undefined) return end;
      if (loop.type === 'repeat' && isTrue(this.#one(loop.until, inner))) return undefined;
    }
    return undefined;
  }

  /** The names of each round of a loop. */
  *#rounds(loop: Extract<Statement, { type: 'while' | 'repeat' | 'count' | 'each' }>, scope: Scope): Generator<Scope> {
    if (loop.type === 'while') while (isTrue(this.#one(loop.condition, scope))) yield new Scope(scope);
    else if (loop.type === 'repeat') for (;;) yield new Scope(scope);
    else if (loop.type === 'count') {
      const [from, to, by = 1] = loop.range.map((value) => numberOf(this.#one(value, scope)));
      if (from === undefined || to === undefined) throw new LuaError("'for' limits must be numbers");
      for (let at = from; by > 0 ? at <= to : at >= to; at += by) {
        const inner = new Scope(scope);
        inner.declare(loop.name, at);
        yield inner;
      }
    } else {
      const [next, state, first] = this.#all(loop.values, scope);
      for (let control = first; ; ) {
        const values = this.#call(next, [state, control], undefined);
        control = values[0];
        if (control === undefined) return;
        const inner = new Scope(scope);
        for (const [i, name] of loop.names.entries()) inner.declare(name, values[i]);
        yield inner;
      }
    }
  }

  #assign(name: string, value: LuaValue, scope: Scope): void {
    const found = scope.find(name);
    if (found === undefined) throw new LuaError(`Script attempted to create global variable '${name}'`);
    found.value = value;
  }

  #assignTo(target: Expression, value: LuaValue, scope: Scope): void {
    if (target.type === 'name') this.#assign(target.name, value, scope);
    else if (target.type === 'index') {
      const object = this.#one(target.object, scope);
      if (!(object instanceof Table)) throw this.#error(target.line, `attempt to index a ${kindOf(object)} value`);
      object.forChange().set(this.#one(target.key, scope), value);
    }
  }

  /** The values of a list of expressions: the last may give many. */
  #all(expressions: readonly Expression[], scope: Scope): readonly LuaValue[] {
    const last = expressions.at(-1);
    if (last === undefined) return [];
    const values = expressions.slice(0, -1).map((expression) => this.#one(expression, scope));
    return [...values, ...this.#many(last, scope)];
  }

  #many(expression: Expression, scope: Scope): readonly LuaValue[] {
    if (expression.type === 'rest') return scope.rest;
    if (expression.type === 'call') {
      const callee = this.#one(expression.callee, scope);
      return this.#call(callee, this.#all(expression.args, scope), expression.line);
    }
    if (expression.type === 'method') {
      const object = this.#one(expression.object, scope);
      const method = this.#index(object, expression.name, expression.line, scope);
      return this.#call(method, [object, ...this.#all(expression.args, scope)], expression.line);
    }
    return [this.#one(expression, scope)];
  }

  #call(callee: LuaValue, args: readonly LuaValue[], line: number | undefined): readonly LuaValue[] {
    this.#step(line);
    if (typeof callee !== 'function') throw this.#error(line, `attempt to call a ${kindOf(callee)} value`);
    if (this.#depth >= depthMax) throw this.#error(line, 'stack overflow');
    this.#depth += 1;
    try {
      const results = callee(...args);
      for (const value of [...args, ...results]) {
        if (typeof value === 'string') this.#steps += Math.floor(value.length / bytesPerStep);
      }
      return results;
    } finally {
      this.#depth -= 1;
    }
  }

  #function({ parameters, hasRest, block }: FunctionBody, scope: Scope): LuaFunction {
    return (...args) => {
      const inner = new Scope(scope, hasRest ? args.slice(parameters.length) : []);
      for (const [i, name] of parameters.entries()) inner.declare(name, args[i]);
      const end = this.#block(block, inner);
      return Array.isArray(end) ? end : [];
    };
  }

  #one(expression: Expression, scope: Scope): LuaValue {
    this.#step();
    switch (expression.type) {
      case 'constant':
        return expression.value;
      case 'name': {
        const found = scope.find(expression.name);
        if (found !== undefined) return found.value;
        throw this.#error(
          expression.line,
          `Script attempted to access nonexistent global variable '${expression.name}'`,
        );
      }
      case 'one':
        return this.#one(expression.inner, scope);
      case 'index':
        return this.#index(
          this.#one(expression.object, scope),
          this.#one(expression.key, scope),
          expression.line,
          scope,
        );
      case 'function':
        return this.#function(expression.body, scope);
      case 'table': {
        const table = new Table();
        const lastField = expression.fields.at(-1);
        for (const field of expression.fields) {
          if (field.key !== undefined) table.set(this.#one(field.key, scope), this.#one(field.value, scope));
          else if (field !== lastField) table.list.push(this.#one(field.value, scope));
          else table.list.push(...this.#many(field.value, scope));
        }
        while (table.list.length > 0 && table.list.at(-1) === undefined) table.list.pop();
        return table;
      }
      case 'unary':
        return this.#unary(expression, scope);
      case 'binary':
        return this.#binary(expression, scope);
      default:
        return this.#many(expression, scope)[0];
    }
  }

  #index(object: LuaValue, key: LuaValue, line: number, scope: Scope): LuaValue {
    if (object instanceof Table) return object.get(key);
    const library = typeof object === 'string' ? scope.find('string')?.value : undefined;
    if (library instanceof Table) return library.get(key);
    throw this.#error(line, `attempt to index a ${kindOf(object)} value`);
  }

  #unary({ sign, operand, line }: Extract<Expression, { type: 'unary' }>, scope: Scope): LuaValue {
    const value = this.#one(operand, scope);
    if (sign === 'not') return !isTrue(value);
    if (sign === '-') return -this.#number(value, line);
    if (typeof value === 'string' || value instanceof Table) return value.length;
    throw this.#error(line, `attempt to get length of a ${kindOf(value)} value`);
  }

  #binary({ sign, left, right, line }: Extract<Expression, { type: 'binary' }>, scope: Scope): LuaValue {
    const first = this.#one(left, scope);
    if (sign === 'and') return isTrue(first) ? this.#one(right, scope) : first;
    if (sign === 'or') return isTrue(first) ? first : this.#one(right, scope);
    const second = this.#one(right, scope);
    if (sign === '==') return first === second;
    if (sign === '~=') return first !== second;
    if (sign === '..') {
      const [start, end] = [textOf(first), textOf(second)];
      if (start === undefined || end === undefined) {
        throw this.#error(line, `attempt to concatenate a ${kindOf(start === undefined ? first : second)} value`);
      }
      if (start.length + end.length > textMax) throw this.#error(line, 'not enough memory');
      return start + end;
    }
    if (sign.startsWith('<') || sign.startsWith('>')) return this.#compare(sign, first, second, line);
    return calculate(sign, this.#number(first, line), this.#number(second, line));
  }

  #compare(sign: string, left: LuaValue, right: LuaValue, line: number): boolean {
    const areNumbers = typeof left === 'number' && typeof right === 'number';
    if (!areNumbers && !(typeof left === 'string' && typeof right === 'string')) {
      const [one, other] = [kindOf(left), kindOf(right)];
      throw this.#error(line, `attempt to compare ${one === other ? `two ${one} values` : `${one} with ${other}`}`);
    }
    if (sign === '<') return left < right;
    if (sign === '<=') return left <= right;
    return sign === '>' ? left > right : left >= right;
  }

  #number(value: LuaValue, line: number): number {
    const number = numberOf(value);
    if (number === undefined) throw this.#error(line, `attempt to perform arithmetic on a ${kindOf(value)} value`);
    return number;
  }
}

function calculate(sign: string, left: number, right: number): number {
  switch (sign) {
    case '+':
      return left + right;
    case '-':
      return left - right;
    case '*':
      return left * right;
    case '/':
      return left / right;
    case '%':
      return left - Math.floor(left / right) * right;
    default:
      return left ** right;
  }
}
