/** What `holdfast/*` and the matching `@holdfast/*` packages export, with the public members of classes and types. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import ts from 'typescript';
import type { Offer } from './offer.ts';

type Member = Pick<ts.Symbol, 'name'>;

export function addExports(offer: Offer, clone: string): void {
  const modules = modulesOf(clone);
  const options = { module: ts.ModuleKind.NodeNext, lib: ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts'], types: [] };
  const program = ts.createProgram([...modules.values()], options);
  const checker = program.getTypeChecker();
  const isOwnAndVisible = ({ name, declarations = [] }: ts.Symbol): boolean =>
    !/^(#|__)/.test(name) &&
    declarations.some(
      (declaration) =>
        !declaration.getSourceFile().fileName.includes('/node_modules/') &&
        (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier) === 0,
    );
  const membersOf = (type: ts.Type): Member[] =>
    (type.isUnion() ? type.types : [type]).flatMap((one): Member[] => {
      if (one.isStringLiteral()) return [{ name: `'${one.value}'` }];
      return checker.getPropertiesOfType(one).filter(isOwnAndVisible);
    });

  for (const [name, file] of modules) {
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${file} is missing: build the clone first`);
    for (const exported of checker.getExportsOfModule(module)) {
      const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      const path = `export ${name} ${exported.name}`;
      const isValue =
        symbol.flags & ts.SymbolFlags.Value && !exported.declarations?.some(ts.isTypeOnlyExportDeclaration);
      if (isValue) offer.add(`${path} value`);
      if (symbol.flags & ts.SymbolFlags.Type) offer.add(`${path} type`);
      const members = [
        ...(symbol.flags & ts.SymbolFlags.Type ? membersOf(checker.getDeclaredTypeOfSymbol(symbol)) : []),
        ...(isValue ? membersOf(checker.getTypeOfSymbol(symbol)) : []),
      ];
      for (const member of members) offer.add(`${path}.${member.name}`);
    }
  }
}

/** The declaration file of each module, by the name under which programs import it. */
function modulesOf(clone: string): Map<string, string> {
  const modules = new Map<string, string>();
  const addPackage = (folder: string, isWanted: (source: string) => boolean): void => {
    const { name, exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    for (const [path, { '@holdfast/source': source }] of Object.entries<Record<string, string>>(exports)) {
      if (source === undefined) continue;
      const file = resolve(folder, source.replace('/src/', '/dist/').replace(/\.ts$/, '.d.ts'));
      if (isWanted(file)) modules.set(path.replace('.', name), file);
    }
  };
  addPackage(clone, () => true);
  const files = new Set(modules.values());
  for (const file of files) addPackage(file.slice(0, file.lastIndexOf('/dist/')), (one) => files.has(one));
  return modules;
}
