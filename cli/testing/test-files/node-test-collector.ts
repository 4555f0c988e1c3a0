/** Takes the place of `node:test`, which has no way to collect the tests of a file without running them. */

export const NODE_TEST_COLLECTOR = 'kube-orrery:node-test-collector'

/** The loader cannot replace a built-in module, so the imports of `node:test` are renamed. */
export const redirectNodeTestImports = (source: string): string =>
  source.replaceAll(/(?<=\b(?:from|import|require)\s*\(?\s*['"])node:test(?=['"])/g, NODE_TEST_COLLECTOR)

const ignore = (): void => undefined

const withModifiers = (declare: (...args: unknown[]) => void) =>
  Object.assign(declare, { only: declare, todo: declare, skip: ignore })

/** What a file has declared with `node:test`. */
export interface NodeTestDeclarations {
  /** The return value of each suite, which may be a promise. */
  readonly suites: unknown[]
  readonly testNames: string[]
  hasHooks: boolean
}

/** Returns a module that evaluates suites, runs no tests or hooks, and records all three in `declared`. */
export function createNodeTestCollector(declared: NodeTestDeclarations): object {
  const describe = withModifiers((...args) => {
    const isSkipped = args.some((arg) => Object(arg).skip)
    if (!isSkipped) declared.suites.push(args.findLast((arg) => typeof arg === 'function')?.())
  })
  const test = withModifiers((name) => void declared.testNames.push(typeof name === 'string' ? name : '<anonymous>'))
  const hook = (): void => {
    declared.hasHooks = true
  }
  const hooks = { before: hook, after: hook, beforeEach: hook, afterEach: hook }
  const { mock } = process.getBuiltinModule('node:test')
  return Object.assign(test, { ...hooks, describe, suite: describe, test, it: test, mock, default: test })
}
