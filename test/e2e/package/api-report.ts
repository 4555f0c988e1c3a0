/** Renders the published declaration of every export, so that a change to the public API shows in review. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'
import { compareStrings } from '#base/collections/compare'

const printer = ts.createPrinter({ removeComments: true })

/** @param packageRoot A built or installed package. */
export function renderApiReport(packageRoot: string): string {
  const entryPoints = listEntryPoints(packageRoot)
  const options = { module: ts.ModuleKind.NodeNext, target: ts.ScriptTarget.ES2023, strict: true, types: [] }
  const program = ts.createProgram([...entryPoints.values()], options)
  const checker = program.getTypeChecker()
  const sections = [...entryPoints].map(([name, file]) => {
    const source = program.getSourceFile(file)
    const module = source && checker.getSymbolAtLocation(source)
    if (module === undefined) throw new Error(`${file} is missing; run npm run build`)
    const symbols = checker.getExportsOfModule(module).toSorted((a, b) => compareStrings(a.name, b.name))
    // The type of a machine is its whole statechart, which has its own reference.
    const lines = symbols.map((symbol) => (name.endsWith('/machines') ? symbol.name : renderExport(checker, symbol)))
    return [`## ${name}`, '', '```ts fragment', ...lines, '```', ''].join('\n')
  })
  const introduction = 'This snapshot of `pack.test.ts` has the published declaration of every export.'
  return ['# API report', '', introduction, '', ...sections].join('\n')
}

/** Returns the declaration file of each entry point. */
function listEntryPoints(packageRoot: string): Map<string, string> {
  const { name, exports } = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8'))
  return new Map(
    Object.entries<{ types?: string }>(exports).flatMap(([path, { types }]) =>
      types === undefined ? [] : [[name + path.slice(1), join(packageRoot, types)]],
    ),
  )
}

function renderExport(checker: ts.TypeChecker, exported: ts.Symbol): string {
  const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported
  if (symbol.declarations === undefined) throw new Error(`the export ${exported.name} has no published declaration`)
  const isTypeOnly = symbol.flags & ts.SymbolFlags.Value && exported.declarations?.some(ts.isTypeOnlyExportDeclaration)
  const declarations = symbol.declarations.map((node) => {
    if (!ts.isSourceFile(node)) return printDeclaration(node) + listInheritedMembers(checker, node)
    if (node.fileName.includes('/kubernetes-types/')) return `namespace ${exported.name} // from kubernetes-types`
    const members = checker.getExportsOfModule(symbol).map((member) => renderExport(checker, member))
    return `namespace ${exported.name} {\n${members.join('\n').replaceAll(/^/gm, '    ')}\n}`
  })
  return [
    ...(isTypeOnly ? ['// Exported as a type only.'] : []),
    ...(symbol.name === exported.name || symbol.flags & ts.SymbolFlags.Module ? [] : [`// As ${exported.name}.`]),
    ...declarations,
  ].join('\n')
}

function printDeclaration(node: ts.Declaration): string {
  const text = printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile())
  return (ts.isVariableDeclaration(node) ? `const ${text};` : text)
    .replace(/^(export )?(declare )?/, '')
    .replaceAll(/import\(["'][^"']+["']\)\./g, '')
    .replaceAll(/^ +private .*\n/gm, '')
}

/** Names the members that a declaration takes from other types, such as the options that are inferred from a schema. */
function listInheritedMembers(checker: ts.TypeChecker, node: ts.Declaration): string {
  const isDerived = ts.isTypeAliasDeclaration(node) || (ts.isInterfaceDeclaration(node) && node.heritageClauses)
  if (!isDerived) return ''
  const type = checker.getTypeAtLocation(node)
  if (!(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) || checker.isArrayLikeType(type)) return ''
  const names = checker
    .getPropertiesOfType(type)
    .filter(({ declarations }) => !declarations?.some((member) => ts.findAncestor(member, (each) => each === node)))
    .map(({ name, flags }) => (flags & ts.SymbolFlags.Optional ? `${name}?` : name))
    // The name of a symbol key contains a number that differs between runs.
    .filter((name) => !name.startsWith('__@'))
  return names.length === 0 ? '' : `\n// Members: ${names.sort().join(', ')}`
}
