/** CEL functions for optional values (cel-go/cel/library.go). */
import type { CelAstNode } from '../ast.ts'
import { type CelLibrary, toCelOptional, unwrapCelOptional } from '../engine.ts'
import type { CelMacro, CelMacroCall, CelScope } from '../macro.ts'

function isZero(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return !value
  if (Array.isArray(value)) return value.length === 0
  return value.constructor === Object && Object.keys(value).length === 0
}

/**
 * Implements `optMap(name, expression)` and `optFlatMap`, which bind the optional's value to `name`.
 *
 * @param wrapResult Whether to wrap the result in an optional, as `optMap` does.
 */
function createOptMapMacro(wrapResult: boolean) {
  return ({ receiver, args }: CelMacroCall): CelMacro => {
    const [name, body] = args as [CelAstNode, CelAstNode]
    let inner: CelScope
    return {
      typeCheck(checker, _, scope) {
        const { kind, valueType } = checker.check(receiver, scope)
        inner = scope.forkWithVariable(
          name.args as string,
          (kind === 'optional' && valueType) || checker.getType('dyn'),
        )
        const type = checker.check(body, inner)
        return wrapResult ? checker.registry.getOptionalType(type) : type
      },
      evaluate(evaluator, _, scope) {
        const value = unwrapCelOptional(evaluator.run(receiver, scope))
        if (value === undefined) return toCelOptional(undefined)
        const result = evaluator.run(body, inner.reuse(scope).setIterValue(value, evaluator))
        return wrapResult ? toCelOptional(result) : result
      },
    }
  }
}

export const CEL_OPTIONALS_LIBRARY: CelLibrary = {
  functions: {
    'OptionalNamespace.ofNonZeroValue(A): optional<A>': (_: unknown, value: unknown) =>
      toCelOptional(isZero(value) ? undefined : value),
    'optional.optMap(ast, ast): optional<dyn>': createOptMapMacro(true),
    'optional.optFlatMap(ast, ast): optional<dyn>': createOptMapMacro(false),
  },
}

export const CEL_FIRST_AND_LAST_LIBRARY: CelLibrary = {
  functions: {
    'list<A>.first(): optional<A>': (list: readonly unknown[]) => toCelOptional(list[0]),
    'list<A>.last(): optional<A>': (list: readonly unknown[]) => toCelOptional(list.at(-1)),
  },
}

const unwrapAll = (list: readonly unknown[]) => list.map(unwrapCelOptional).filter((value) => value !== undefined)

export const CEL_UNWRAP_OPTIONALS_LIBRARY: CelLibrary = {
  functions: {
    'list.unwrapOpt(): list': unwrapAll,
    'OptionalNamespace.unwrap(list): list': (_: unknown, list: readonly unknown[]) => unwrapAll(list),
  },
}
