/** The mutation operators: which expressions of a source are changed, and into what. */
import ts from '@typescript/typescript6';

export interface MutationSite {
  readonly start: number;
  readonly end: number;
  /** The name of the enclosing function or class member. */
  readonly owner: string;
  /** Each replacement gives one mutant. */
  readonly replacements: readonly string[];
}

const operators = new Map([
  ['===', ['!==']],
  ['!==', ['===']],
  ['<', ['<=', '>=']],
  ['<=', ['<', '>']],
  ['>', ['>=', '<=']],
  ['>=', ['>', '<']],
  ['+', ['-']],
  ['-', ['+']],
  ['*', ['/']],
  ['/', ['*']],
  ['+=', ['-=']],
  ['-=', ['+=']],
  ['??=', ['=']],
  ['||=', ['=']],
]);

const methods = new Map([
  ['min', 'max'],
  ['max', 'min'],
  ['some', 'every'],
  ['every', 'some'],
]);

/**
 * Returns the sites in source order, with outer expressions first. Code outside functions and classes has none, because
 * it has already run when a mutant is switched on.
 */
export function findSites(source: string): readonly MutationSite[] {
  const sites: MutationSite[] = [];
  function visit(node: ts.Node, owner: string | undefined): void {
    if (ts.isTypeNode(node)) return;
    const replacements = [...new Set([...removalsOf(node), ...changesOf(node)])];
    if (owner !== undefined && replacements.length > 0)
      sites.push({ start: node.getStart(), end: node.end, owner, replacements });
    const isOwner = ts.isFunctionLike(node) || ts.isPropertyDeclaration(node);
    node.forEachChild((child) => visit(child, owner ?? (isOwner ? (node.name?.getText() ?? '') : undefined)));
  }
  visit(ts.createSourceFile('source.ts', source, ts.ScriptTarget.Latest, true), undefined);
  return sites;
}

/** The constants that remove a statement, a branch, or one operand of `&&` or `||`. */
function removalsOf(node: ts.Node): readonly string[] {
  const { parent } = node;
  if (!ts.isExpression(node)) return [];
  if (ts.isExpressionStatement(parent)) return node.getText().startsWith('super(') ? [] : ['void 0'];
  if (ts.isIfStatement(parent) || (ts.isConditionalExpression(parent) && parent.condition === node))
    return ['true', 'false'];
  const operator = operatorOf(parent);
  if (operator === operatorOf(node)) return [];
  if (operator === '&&') return ['true'];
  return operator === '||' ? ['false'] : [];
}

function changesOf(node: ts.Node): readonly string[] {
  if (node.kind === ts.SyntaxKind.TrueKeyword) return ['false'];
  if (node.kind === ts.SyntaxKind.FalseKeyword) return ['true'];
  if (ts.isBinaryExpression(node)) {
    const operator = node.operatorToken.getText();
    const [left, right] = [node.left.getText(), node.right.getText()];
    if (operator === '??') return [left, right];
    return (operators.get(operator) ?? []).map((other) => `${left} ${other} ${right}`);
  }
  if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression) || ts.isOptionalChain(node))
    return [];
  const { expression, name } = node.expression;
  if (name.text === 'filter') return [expression.getText()];
  const other = methods.get(name.text);
  const parameters = node.arguments.map((argument) => argument.getText()).join(', ');
  return other === undefined ? [] : [`${expression.getText()}.${other}(${parameters})`];
}

function operatorOf(node: ts.Node): string | undefined {
  return ts.isBinaryExpression(node) ? node.operatorToken.getText() : undefined;
}
