/** CEL functions that build lists from lists (cel-go/ext/lists.go). */
import type { CelAstNode } from '../ast.ts'
import type { CelLibrary } from '../engine.ts'
import type { CelMacro, CelMacroCall, CelScope } from '../macro.ts'
import { areCelValuesEqual } from '../values.ts'
import { checkRange } from './comprehensions.ts'

type Values = readonly unknown[]

function slice(list: Values, start: bigint, end: bigint): Values {
  const fail = (reason: string) => new Error(`cannot slice(${start}, ${end}), ${reason}`)
  if (start < 0 || end < 0) throw fail('negative indexes not supported')
  if (start > end) throw fail('start index must be less than or equal to end index')
  if (end > list.length) throw fail(`list is length ${list.length}`)
  return list.slice(Number(start), Number(end))
}

function flatten(list: Values, depth = 1n): Values {
  if (depth < 0) throw new Error('level must be non-negative')
  return list.flat(Number(depth))
}

/** Timestamps, durations and unsigned integers compare through `valueOf`. */
function sortByKeys(list: Values, keys: Values): Values {
  const ordered = keys.map((key) => key?.valueOf() as number)
  if (ordered.some((key) => key === undefined || typeof key === 'object'))
    throw new Error('list elements must be comparable')
  if (ordered.some((key) => typeof key !== typeof ordered[0])) throw new Error('list elements must have the same type')
  return ordered
    .map((key, i) => ({ key, value: list[i] }))
    .sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key))
    .map(({ value }) => value)
}

function createSortByMacro({ receiver, args }: CelMacroCall): CelMacro {
  const [name, key] = args as [CelAstNode, CelAstNode]
  let inner: CelScope
  return {
    typeCheck(checker, _, scope) {
      const [, element] = checkRange(checker, receiver, scope)
      inner = scope.forkWithVariable(name.args as string, element)
      checker.check(key, inner)
      return checker.registry.getListType(element)
    },
    evaluate(evaluator, _, scope) {
      const list = evaluator.run(receiver, scope)
      if (!Array.isArray(list)) throw new Error('no such overload')
      const keys = list.map((element) => evaluator.run(key, inner.reuse(scope).setIterValue(element, evaluator)))
      return sortByKeys(list, keys)
    },
  }
}

export const CEL_LIST_EXTENSIONS_LIBRARY: CelLibrary = {
  namespace: 'lists',
  functions: {
    'lists.range(int): list<int>': (size: bigint) => Array.from({ length: Number(size) }, (_, i) => BigInt(i)),
    'list<A>.slice(int, int): list<A>': slice,
    'list.flatten(): list': (list: Values) => flatten(list),
    'list.flatten(int): list': flatten,
    'list<A>.reverse(): list<A>': (list: Values) => list.toReversed(),
    'list<A>.distinct(): list<A>': (list: Values) =>
      list.filter((element, i) => list.findIndex((other) => areCelValuesEqual(element, other)) === i),
    'list<A>.sort(): list<A>': (list: Values) => sortByKeys(list, list),
    'list.sortBy(ast, ast): list': createSortByMacro,
  },
}
