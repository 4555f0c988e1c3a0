/** CEL macros that iterate with an index or key and a value (cel-go/ext/comprehensions.go). */
import { setOwnProperty } from '#base/collections/own-property'
import type { CelAstNode, CelType } from '../ast.ts'
import type { CelLibrary } from '../engine.ts'
import type { CelChecker, CelEvaluator, CelMacro, CelMacroCall, CelScope } from '../macro.ts'

type Entry = readonly [key: unknown, value: unknown]

interface Comprehension {
  /** Whether the last argument is a predicate. Any argument before it always is. */
  readonly isQuantifier?: true
  getType(checker: CelChecker, key: CelType, body: CelType): CelType
  /** @param evaluate Evaluates the last argument for an entry. An error is returned, not thrown. */
  fold(entries: readonly Entry[], evaluate: (entry: Entry) => unknown): unknown
}

const createMacro =
  ({ isQuantifier, getType, fold }: Comprehension) =>
  ({ receiver, args }: CelMacroCall): CelMacro => {
    const [keyName, valueName, ...expressions] = args as [CelAstNode, CelAstNode, ...CelAstNode[]]
    const body = expressions.at(-1) as CelAstNode
    const filter = expressions.at(-2)
    let keyScope: CelScope
    let valueScope: CelScope
    return {
      typeCheck(checker, _, scope) {
        const nonName = [keyName, valueName].find(({ op }) => op !== 'id')
        if (nonName !== undefined) throw checker.createError('invalid_name', 'argument must be a simple name', nonName)
        if (keyName.args === valueName.args)
          throw checker.createError('invalid_name', `duplicate variable name: ${keyName.args}`, valueName)
        const [key, value] = checkRange(checker, receiver, scope)
        keyScope = scope.forkWithVariable(keyName.args as string, key)
        valueScope = keyScope.forkWithVariable(valueName.args as string, value)
        const predicate = isQuantifier ? body : filter
        if (predicate !== undefined) checkPredicate(checker, predicate, valueScope)
        return getType(checker, key, checker.check(body, valueScope))
      },
      evaluate(evaluator: CelEvaluator, _, scope) {
        const evaluate = (node: CelAstNode, [key, value]: Entry): unknown => {
          const withKey = keyScope.reuse(scope).setIterValue(key, evaluator)
          return evaluator.tryEval(node, valueScope.reuse(withKey).setIterValue(value, evaluator))
        }
        const entries = listEntries(evaluator.run(receiver, scope))
        const selected = filter === undefined ? entries : entries.filter((entry) => toBoolean(evaluate(filter, entry)))
        return fold(selected, (entry) => evaluate(body, entry))
      },
    }
  }

/** Returns the types of the keys and values of a comprehension's range. */
export function checkRange(checker: CelChecker, range: CelAstNode, scope: CelScope): readonly [CelType, CelType] {
  const dyn = checker.getType('dyn')
  const { kind, name, keyType = dyn, valueType = dyn } = checker.check(range, scope)
  if (kind === 'list') return [checker.getType('int'), valueType]
  if (kind === 'map' || kind === 'dyn') return [keyType, valueType]
  const message = `expression of type '${name}' cannot be range of a comprehension (must be list, map, or dynamic)`
  throw checker.createError('invalid_comprehension_range', message, range)
}

function checkPredicate(checker: CelChecker, predicate: CelAstNode, scope: CelScope): void {
  const { kind, name } = checker.check(predicate, scope)
  if (kind !== 'dyn' && name !== 'bool')
    throw checker.createError('invalid_predicate', `expected type 'bool' but found '${name}'`, predicate)
}

function listEntries(range: unknown): readonly Entry[] {
  if (Array.isArray(range)) return range.map((value, i) => [BigInt(i), value])
  if (range instanceof Object && Object.getPrototypeOf(range) === Object.prototype) return Object.entries(range)
  throw new Error('no such overload')
}

function toValue(result: unknown): unknown {
  if (result instanceof Error) throw result
  return result
}
function toBoolean(result: unknown): boolean {
  if (typeof toValue(result) !== 'boolean') throw new Error('no such overload')
  return result === true
}

const QUANTIFIER = { isQuantifier: true, getType: (checker: CelChecker) => checker.getType('bool') } as const

/** An entry with the decisive result takes precedence over errors in the others. */
const createShortCircuit = (decisive: boolean): Comprehension => ({
  ...QUANTIFIER,
  fold(entries, evaluate) {
    let undecided: unknown = !decisive
    for (const entry of entries) {
      const result = evaluate(entry)
      if (result === decisive) return decisive
      if (undecided === !decisive) undecided = result
    }
    return toBoolean(undecided)
  },
})

function toMap(entries: readonly Entry[]): object {
  const map: Record<string, unknown> = {}
  for (const [key, value] of entries) {
    if (Object.hasOwn(map, String(key))) throw new Error(`insert failed: key ${key} already exists`)
    setOwnProperty(map, String(key), value)
  }
  return map
}

const existsOne = createMacro({
  ...QUANTIFIER,
  fold: (entries, evaluate) => entries.filter((entry) => toBoolean(evaluate(entry))).length === 1,
})
const transformList = createMacro({
  getType: ({ registry }, _, body) => registry.getListType(body),
  fold: (entries, evaluate) => entries.map((entry) => toValue(evaluate(entry))),
})
const transformMap = createMacro({
  getType: ({ registry }, key, body) => registry.getMapType(key, body),
  fold: (entries, evaluate) => toMap(entries.map((entry) => [entry[0], toValue(evaluate(entry))])),
})
const transformMapEntry = createMacro({
  getType: (checker, _, body) => (body.kind === 'map' ? body : checker.getType('map')),
  fold: (entries, evaluate) => toMap(entries.flatMap((entry) => listEntries(toValue(evaluate(entry))))),
})

export const CEL_TWO_VARIABLE_COMPREHENSIONS_LIBRARY: CelLibrary = {
  functions: {
    'list.all(ast, ast, ast): bool': createMacro(createShortCircuit(false)),
    'list.exists(ast, ast, ast): bool': createMacro(createShortCircuit(true)),
    'list.existsOne(ast, ast, ast): bool': existsOne,
    'list.exists_one(ast, ast, ast): bool': existsOne,
    'list.transformList(ast, ast, ast): list': transformList,
    'list.transformList(ast, ast, ast, ast): list': transformList,
    'list.transformMap(ast, ast, ast): map': transformMap,
    'list.transformMap(ast, ast, ast, ast): map': transformMap,
    'list.transformMapEntry(ast, ast, ast): map': transformMapEntry,
    'list.transformMapEntry(ast, ast, ast, ast): map': transformMapEntry,
  },
}
