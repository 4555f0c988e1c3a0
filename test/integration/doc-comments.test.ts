/**
 * TypeDoc refuses to build the site if a doc comment of the public API documents a parameter that does not exist. Only
 * the soak builds the site, so this test applies the same rule to the syntax, which needs no type checker.
 */
import ts from 'typescript'
import { expect, test } from 'vitest'
import { listFiles, readText } from '#test/support/repository-files'

function listUnknownParameters(declaration: ts.SignatureDeclaration): string[] {
  const documented = ts.getAllJSDocTags(declaration, ts.isJSDocParameterTag).map(({ name }) => name.getText())
  const names = declaration.parameters.filter(({ name }) => ts.isIdentifier(name)).map(({ name }) => name.getText())
  const destructured = declaration.parameters.filter(({ name }) => !ts.isIdentifier(name))
  // A destructured parameter takes the name of a tag that is left over. Otherwise the site calls an optional one `options`.
  const leftOver = documented.filter((name) => !name.includes('.') && !names.includes(name))
  names.push(...leftOver.slice(0, destructured.length))
  const isOptional = (each: ts.ParameterDeclaration) => each.initializer ?? each.questionToken ?? each.dotDotDotToken
  if (leftOver.length === 0 && destructured.some(isOptional)) names.push('options')
  return documented.filter((name) => !names.includes(name.replace(/\..*/, '')))
}

function findMistakes(code: string, isPublic: (name: string) => boolean): string[] {
  const mistakes: string[] = []
  const visit = (node: ts.Node): void => {
    if (ts.isFunctionLike(node)) {
      const name = ts.getNameOfDeclaration(node)?.getText() ?? 'constructor'
      if (isPublic(name)) mistakes.push(...listUnknownParameters(node).map((tag) => `${name}: @param ${tag}`))
    }
    if (!ts.isBlock(node)) ts.forEachChild(node, visit)
  }
  visit(ts.createSourceFile('file.ts', code, ts.ScriptTarget.Latest, true))
  return mistakes
}

test.each([
  ['a', 'a', true],
  ['a.b', 'a', true],
  ['b', 'a', false],
  ['filter', '{ a }', true],
  ['options.a', '{ a } = {}', true],
  ['filter.a', '{ a } = {}', false],
])('@param %s with the parameter %s is valid: %s', (tag, parameter, isValid) => {
  const mistakes = findMistakes(`/** @param ${tag} Text. */ function f(${parameter}) {}`, () => true)
  expect(mistakes).toEqual(isValid ? [] : [`f: @param ${tag}`])
})

test('each @param of a public function names one of its parameters', () => {
  const publicNames = new Set(readText('test/e2e/package/api-report.md').match(/\w+/g))
  const mistakes = ['machines', 'runtime', 'cli/library']
    .flatMap((folder) => listFiles(folder))
    .filter((path) => path.endsWith('.ts') && readText(path).includes('@param'))
    .flatMap((path) => findMistakes(readText(path), (name) => publicNames.has(name)).map((each) => `${path}: ${each}`))
  expect(mistakes, 'rename the tag, or describe the option in a sentence').toEqual([])
})
