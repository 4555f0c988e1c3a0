/** The parts of cel-js's type checker and evaluator that macros use. They depend on its pinned version. */
import type { CelAstNode, CelType } from './ast.ts'

export interface CelScope {
  forkWithVariable(name: string, type: CelType): CelScope
  reuse(outer: CelScope): CelScope
  setIterValue(value: unknown, evaluator: CelEvaluator): CelScope
}
export interface CelChecker {
  readonly registry: {
    getOptionalType(valueType: CelType): CelType
    getListType(valueType: CelType): CelType
    getMapType(keyType: CelType, valueType: CelType): CelType
  }
  check(node: CelAstNode, scope: CelScope): CelType
  getType(name: string): CelType
  createError(code: string, message: string, node: CelAstNode): Error
}
export interface CelEvaluator {
  run(node: CelAstNode, scope: CelScope): unknown
  /** Like `run`, but returns an error instead of throwing it. */
  tryEval(node: CelAstNode, scope: CelScope): unknown
}

/** Type-checks and evaluates one node in place of cel-js. */
export interface CelMacro {
  typeCheck(checker: CelChecker, self: unknown, scope: CelScope): CelType
  evaluate(evaluator: CelEvaluator, self: unknown, scope: CelScope): unknown
}
export interface CelMacroCall {
  readonly receiver: CelAstNode
  readonly args: readonly CelAstNode[]
}
