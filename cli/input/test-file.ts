/** Finds the scenarios and models of a test file without running its tests, for a replay or a diagram. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { AnyStateMachine } from 'xstate'
import { UsageError } from '#runtime/options/usage-error'
import type { ModelTest } from '#testing/model/test-options'
import { type Scenario, scenario } from '#testing/scenario/scenario'
import { getErrorMessage } from '../errors.ts'
import { PACKAGE_ROOT } from '../package-root.ts'

/** The arguments of the `scenarioTest` and `testModel` calls of a file, in order. */
export interface DeclaredTests {
  readonly scenarios: Scenario[]
  readonly models: ModelTest<AnyStateMachine, unknown>[]
}

const NODE_TEST_STUB = 'kube-orrery:node-test-stub'

/** The loader cannot replace a built-in module, so the imports of `node:test` are renamed. */
export const redirectNodeTestImports = (source: string): string =>
  source.replaceAll(/(?<=\b(?:from|import|require)\s*\(?\s*['"])node:test(?=['"])/g, NODE_TEST_STUB)

/** Accepts any chain of calls and properties, such as `test.each(…)(…)`, and does nothing. */
const ignore: object = new Proxy(() => undefined, {
  get: (_, name) => (name === 'then' ? undefined : ignore),
  apply: () => ignore,
})

/** Returns vitest's own assertions, with the matchers. An assertion must never be ignored, or a failed run would pass. */
async function loadAssertions(): Promise<Record<string, unknown>> {
  try {
    const { expect, assert, vi } = await import('vitest')
    // This entry point depends on the present module, so it is named by its path.
    const entry = import.meta.url.endsWith('.ts') ? 'cli/vitest/index.ts' : 'dist/cli/vitest/index.js'
    await import(pathToFileURL(join(PACKAGE_ROOT, entry)).href)
    return { expect, assert, vi }
  } catch (error) {
    const refuse = (): never => {
      throw new UsageError(`the test's assertions need vitest, which cannot be loaded: ${getErrorMessage(error)}`)
    }
    // Declaring matchers is no assertion. Vitest 3 cannot be loaded outside its own runner.
    const unavailable = new Proxy(refuse, { get: (_, name) => (name === 'extend' ? ignore : refuse) })
    return { expect: unavailable, assert: unavailable, vi: ignore }
  }
}

/** Returns replacements for the modules that declare tests. They add each test to `declared`. */
export async function createTestStubs({ scenarios, models }: DeclaredTests): Promise<Record<string, unknown>> {
  const describe = (...args: unknown[]) => args.findLast((arg) => typeof arg === 'function')?.()
  const forEachRow = (spread: boolean) => (rows: unknown[]) => (_: string, define: (...row: unknown[]) => void) => {
    for (const row of rows) define(...(spread ? [row].flat() : [row]))
  }
  // vitest lists the cases of a skipped suite too, and a recording finds its model by counting cases.
  const skip = (...args: unknown[]): void => {
    const { length } = scenarios
    describe(...args)
    scenarios.length = length
  }
  Object.assign(describe, {
    only: describe,
    skip: Object.assign(skip, { each: ignore, for: ignore }),
    skipIf: (condition: unknown) => (condition ? skip : describe),
    runIf: (condition: unknown) => (condition ? describe : skip),
    sequential: describe,
    concurrent: describe,
    each: forEachRow(true),
    for: forEachRow(false),
  })
  const ignored = ['test', 'it', 'beforeAll', 'beforeEach', 'afterAll', 'afterEach']
  const scenarioTest = (...args: Parameters<typeof scenario> | [Scenario]) =>
    scenarios.push(typeof args[0] === 'string' ? scenario(...(args as Parameters<typeof scenario>)) : args[0])
  const testModel = (model: DeclaredTests['models'][number]) => void models.push(model)
  const operatorTest = (test: { scenario?: Scenario; model?: DeclaredTests['models'][number] }): void => {
    if (test.scenario !== undefined) scenarios.push(test.scenario)
    if (test.model !== undefined) models.push(test.model)
  }
  const declarations = { ...Object.fromEntries(ignored.map((name) => [name, ignore])), describe, suite: describe }
  const nodeTest = { ...declarations, before: ignore, after: ignore, mock: ignore }
  const test = new Proxy(ignore, { get: (_, name) => Reflect.get(name in nodeTest ? nodeTest : ignore, name) })
  return {
    [NODE_TEST_STUB]: { ...nodeTest, test, default: test },
    'kube-orrery/node-test': { scenarioTest },
    vitest: { ...declarations, ...(await loadAssertions()) },
    'kube-orrery/vitest': { scenarioTest, testModel, operatorTest },
    'kube-orrery/testing': { ...(await import('#testing/index')), testModel },
  }
}
