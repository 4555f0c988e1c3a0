/**
 * Compiles and evaluates Common Expression Language (CEL) expressions like the API server. This is the only module that
 * imports `@marcbachmann/cel-js`. The Kubernetes extensions are added as libraries
 * (k8s.io/apiserver/pkg/cel/environment).
 *
 * Differences from upstream: Integer literals beyond 64 bits are accepted. At run time, a rule can see fields that have
 * no schema. Timestamps have a precision of milliseconds. A syntax error has upstream's message only for common
 * mistakes. A bad literal argument of `format`, `find` or a conversion such as `int` fails when the rule is evaluated,
 * and not when it is stored.
 */

import { Environment, Optional, type ParseResult } from '@marcbachmann/cel-js'
import { getOwnProperty } from '#base/collections/own-property'
import { type CelAstNode, formatCelType, stripCelOverridePrefix } from './ast.ts'
import {
  allowCelHasOnAnyExpression,
  bindCelTypeParameters,
  guardCelDurationCalls,
  respectCelListTypes,
} from './hooks.ts'
import {
  CelMessage,
  type CelMessageType,
  type MaskedCelSource,
  maskCelInitializers,
  type ResolvedCelMessageType,
  restoreCelInitializers,
} from './initializers.ts'
import { formatCelLiteralErrors } from './literal-errors.ts'
import { redirectOverriddenCelCalls, toCelOverrideSignature } from './overrides.ts'
import { type CelCostBudget, CelCostTracker, createCelCostBudget } from './runtime-cost.ts'
import { formatCelRuntimeError } from './runtime-errors.ts'
import { formatCelSyntaxError } from './syntax-errors.ts'
import { formatCelTypeErrors } from './type-errors.ts'
import { areCelValuesEqual } from './values.ts'

export type CelVariables = Readonly<Record<string, unknown>>
export type CelResult = { readonly value: unknown } | { readonly problem: string }

/** A parsed and type-checked CEL expression. */
export interface CelProgram {
  /** The static result type, such as `bool`, `dyn` or `list(string)`. */
  readonly type: string
  /** The type of a variable that holds the result. Object types become `dyn`. */
  readonly variableType: string
  /** The type-checked syntax tree. */
  readonly ast: CelAstNode
  /** Evaluates within the cost limit for one expression, and deducts the cost from `budget` (default: a new one). */
  run(variables: CelVariables, budget?: CelCostBudget): CelResult
}
/** A compiled CEL program, or the compilation error in cel-go's wording. */
export type CelCompileResult = CelProgram | { readonly problem: string }

/** A value of a type that a CEL library defines. */
export interface CelCustomValue {
  equals(other: this): boolean
}
type Constructor = abstract new (...args: never[]) => CelCustomValue
/**
 * CEL functions keyed by signature, such as `string.find(string): string`. A thrown error becomes the evaluation error.
 */
type CelFunctions = Readonly<Record<string, (...args: never[]) => unknown>>
export interface CelLibrary {
  readonly types?: Readonly<Record<string, Constructor>>
  /** The readable fields of each custom type, with their CEL types. */
  readonly fields?: Readonly<Record<string, Readonly<Record<string, string>>>>
  /** The prefix of the library's namespaced functions, such as `sets` in `sets.contains(a, b)`. */
  readonly namespace?: string
  readonly functions: CelFunctions
  /** Resolves the type name of an initializer, such as `Object.spec` in `Object.spec{replicas: 1}`. */
  readonly findMessageType?: (name: string) => CelMessageType | undefined
}
/** The type of a CEL variable: a type name, an object's field types, or a container and its element type. */
export type CelTypeDeclaration =
  | string
  | { readonly [field: string]: CelTypeDeclaration }
  | readonly [container: 'list' | 'map' | 'optional', CelTypeDeclaration]

/** An immutable set of CEL types, functions and variables against which expressions are compiled. */
export class CelEnvironment {
  readonly #environment: Environment
  readonly #libraries: readonly CelLibrary[]
  private constructor(environment: Environment, libraries: readonly CelLibrary[]) {
    this.#environment = environment
    this.#libraries = libraries
  }

  static create(libraries: readonly CelLibrary[]): CelEnvironment {
    const environment = new Environment({ enableOptionalTypes: true, homogeneousAggregateLiterals: false })
    environment.registerOperator('optional<dyn> == null', () => false)
    for (const library of libraries) registerLibrary(environment, library)
    return new CelEnvironment(environment, libraries)
  }

  /** Returns a copy of the environment that also declares these variables. */
  withVariables(variables: Readonly<Record<string, CelTypeDeclaration>>): CelEnvironment {
    const environment = this.#environment.clone()
    const typeNames = new Map<CelTypeDeclaration, string>()
    for (const [name, type] of Object.entries(variables)) {
      environment.registerVariable(name, resolveTypeName(environment, name, type, typeNames))
    }
    return new CelEnvironment(environment, this.#libraries)
  }

  withLibrary(library: CelLibrary): CelEnvironment {
    const environment = this.#environment.clone()
    registerLibrary(environment, library)
    return new CelEnvironment(environment, [...this.#libraries, library])
  }

  compile(expression: string): CelCompileResult {
    const source = maskCelInitializers(expression)
    const types = this.#resolveMessageTypes(source)
    if (types.size === 0) return this.#compile(expression, source, types)
    const environment = this.#environment.clone()
    for (const [name, { ctor }] of types) environment.registerType(name, ctor as never)
    return new CelEnvironment(environment, this.#libraries).#compile(expression, source, types)
  }

  #resolveMessageTypes({ literals }: MaskedCelSource): ReadonlyMap<string, ResolvedCelMessageType> {
    const types = new Map<string, ResolvedCelMessageType>()
    for (const { typeName } of literals.values()) {
      if (typeName === undefined) continue
      const [type] = this.#libraries.flatMap(({ findMessageType }) => findMessageType?.(typeName) ?? [])
      // cel-js tells the types of values apart by their class.
      if (type !== undefined) types.set(typeName, { ...type, ctor: class extends CelMessage {} })
    }
    return types
  }

  #compile(
    expression: string,
    source: MaskedCelSource,
    types: ReadonlyMap<string, ResolvedCelMessageType>,
  ): CelCompileResult {
    let parsed: ParseResult
    try {
      parsed = this.#environment.parse(source.text)
    } catch (error) {
      return { problem: formatCelSyntaxError(expression, error) }
    }
    const root = parsed.ast as unknown as CelAstNode
    restoreCelInitializers(root, source, types)
    redirectOverriddenCelCalls(root)
    allowCelHasOnAnyExpression(root)
    bindCelTypeParameters(root)
    const isChecked = parsed.check().valid
    const problem = (isChecked ? formatCelLiteralErrors : formatCelTypeErrors)(expression, root, {
      functions: isChecked ? NO_FUNCTIONS : this.#functions(),
      findError: (part) => this.#findError(part),
      fails: (literal) => this.#fails(literal),
    })
    if (problem !== '') return { problem }
    guardCelDurationCalls(root)
    respectCelListTypes(root)
    const tracker = new CelCostTracker(root)
    return {
      ast: root,
      type: formatCelType(root.checkedType),
      variableType: toVariableType(root.checkedType),
      run: (variables, budget = createCelCostBudget()) => run(() => tracker.track(budget, () => parsed(variables))),
    }
  }

  #functions(): ReadonlySet<string> {
    return new Set(this.#environment.getDefinitions().functions.map(({ name }) => stripCelOverridePrefix(name)))
  }

  /** Type-checks a subexpression by making it the only element of a list literal. */
  #findError(part: CelAstNode): unknown {
    const list = this.#environment.parse('[0]')
    ;(list.ast.args as unknown as CelAstNode[])[0] = part
    return list.check().error
  }

  #fails(expression: string): boolean {
    try {
      const parsed = this.#environment.parse(expression)
      parsed.check()
      guardCelDurationCalls(parsed.ast as unknown as CelAstNode)
      parsed({})
      return false
    } catch {
      return true
    }
  }
}

/**
 * Returns the cel-js type name for a declaration. All uses of one declaration share a type, named after the `path` of
 * its first use.
 */
function resolveTypeName(
  environment: Environment,
  path: string,
  declared: CelTypeDeclaration,
  typeNames: Map<CelTypeDeclaration, string>,
): string {
  if (typeof declared === 'string') return declared
  return typeNames.getOrInsertComputed(declared, () => registerType(environment, path, declared, typeNames))
}

function registerType(
  environment: Environment,
  path: string,
  declared: Exclude<CelTypeDeclaration, string>,
  typeNames: Map<CelTypeDeclaration, string>,
): string {
  if (isContainer(declared)) {
    const [container, inner] = declared
    const type = resolveTypeName(environment, path, inner, typeNames)
    return container === 'map' ? `map<string, ${type}>` : `${container}<${type}>`
  }
  const fields = Object.entries(declared).map(([field, type]) => [
    field,
    resolveTypeName(environment, `${path}.${field}`, type, typeNames),
  ])
  const name = `object.${path}`
  environment.registerType(name, { fields: Object.fromEntries(fields) })
  environment.registerOperator(`${name} == ${name}`, areCelValuesEqual)
  environment.registerOperator(`${name} == null`, areCelValuesEqual)
  return name
}
const isContainer = (
  declared: Exclude<CelTypeDeclaration, string>,
): declared is readonly ['list' | 'map' | 'optional', CelTypeDeclaration] => Array.isArray(declared)

const NO_FUNCTIONS: ReadonlySet<string> = new Set()

/** Ports upstream's `convertCelTypeToDeclType`. */
function toVariableType(type: CelAstNode['checkedType']): string {
  const { kind = 'dyn', name = 'dyn', valueType, keyType } = type ?? {}
  if (kind === 'list') return `list<${toVariableType(valueType)}>`
  if (kind === 'map') return `map<${toVariableType(keyType)}, ${toVariableType(valueType)}>`
  return kind === 'primitive' || name.startsWith('google.') ? name : 'dyn'
}

function run(evaluate: () => unknown): CelResult {
  try {
    return { value: evaluate() }
  } catch (error) {
    return { problem: formatCelRuntimeError(error) }
  }
}

function registerLibrary(
  environment: Environment,
  { types = {}, fields = {}, namespace, functions }: CelLibrary,
): void {
  for (const [name, type] of Object.entries(types)) {
    environment.registerType(name, { ctor: type as never, fields: getOwnProperty(fields, name) ?? {} })
    environment.registerOperator(`${name} == ${name}`, (a: CelCustomValue, b: CelCustomValue) => a.equals(b))
  }
  if (namespace !== undefined) {
    const Namespace = class {
      readonly name = namespace
    }
    environment.registerType(toNamespaceType(namespace), Namespace as never)
    environment.registerConstant(namespace, toNamespaceType(namespace), new Namespace())
  }
  for (const [signature, handler] of Object.entries(functions)) {
    const isNamespaced = namespace !== undefined && signature.startsWith(`${namespace}.`)
    const qualifiedSignature = isNamespaced
      ? `${toNamespaceType(namespace)}${signature.slice(namespace.length)}`
      : signature
    const handle = isNamespaced ? (_: unknown, ...args: never[]) => handler(...args) : handler
    environment.registerFunction(toCelOverrideSignature(qualifiedSignature), handle as never, { async: false } as never)
  }
}
const toNamespaceType = (name: string): string => `space.${name}`

/** Returns CEL's `optional.none()` for undefined, and `optional.of(value)` otherwise. */
export const toCelOptional = (value: unknown): unknown => (value === undefined ? Optional.none() : Optional.of(value))
/** Returns the value of a CEL optional, or undefined if it is empty. Other values are returned unchanged. */
export const unwrapCelOptional = (value: unknown): unknown =>
  value instanceof Optional ? value.orValue(undefined) : value
