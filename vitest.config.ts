import { fileURLToPath } from 'node:url'
import { defineConfig, type TestUserConfig } from 'vitest/config'
import { isTestedVersion, TESTED_VERSIONS } from './cli/programs/node-versions.ts'
import { IS_SOAK } from './test/support/soak.ts'
import tsconfig from './tsconfig.json' with { type: 'json' }

/** Vite identifies modules by paths with forward slashes. */
const resolvePath = (path: string): string => fileURLToPath(new URL(path, import.meta.url)).replaceAll('\\', '/')

/**
 * `npm test` has two minutes on two cores, so it leaves out slow tests. A test's folder or name says whether it is slow.
 * `.ci/run` sets `ORRERY_SLOW_TESTS` to add them, and `npm run soak` sets `ORRERY_SOAK` to run everything.
 */
const includesSlowTests = IS_SOAK || Boolean(process.env.ORRERY_SLOW_TESTS)
const SOAK = IS_SOAK ? [] : ['**/*.soak.test.ts']
const SLOW = ['test/reference/**', '**/*.slow.test.ts']
/** These start servers, browsers and the installed executable. They are slow. */
const END_TO_END = 'test/e2e/**/*.test.ts'
/** These wait for operators in real time. */
const OPERATORS = 'test/e2e/operator/**/*.test.ts'
/** These spy on a module's exports, which needs Vitest's module runner. They are slow. */
const MOCKED = 'test/**/*.mocked.test.ts'

/** Only programs in pods depend on Node's internals, so everything else is tested on any version. */
const skipsPrograms = !isTestedVersion(process.versions.node) && !process.env.ORRERY_REQUIRE_TOOLS
const PROGRAMS = skipsPrograms ? ['**/programs/**', '**/programs.slow.test.ts'] : []
if (skipsPrograms) console.warn(`The tests of programs in pods are skipped, because they run on ${TESTED_VERSIONS}.`)

/** Lets Node load the product code itself, which runs much faster than through Vitest's module runner. */
const nativeModules = {
  execArgv: ['--import', new URL('test/support/strip-types.js', import.meta.url).href],
  server: {
    deps: { external: [new RegExp(`^${resolvePath('.').replaceAll(/\W/g, '\\$&')}(machines|runtime|cli)/`)] },
  },
}

// The examples import the package by name, as users do.
const alias = Object.entries(tsconfig.compilerOptions.paths).map(([name, [file = '']]) => ({
  find: new RegExp(`^${name}$`),
  replacement: resolvePath(file),
}))

/** A project that extended the root would also inherit `maxWorkers`, and ignore `--maxWorkers`. */
const defineProject = (name: string, options: TestUserConfig) => ({
  resolve: { alias },
  test: { name, testTimeout: 120_000, hookTimeout: 120_000, setupFiles: ['test/support/setup.ts'], ...options },
})

/** Isolation is off because loading the simulator for each of 1,000 files would dominate the run time. */
const simulation = defineProject('simulation', {
  ...nativeModules,
  isolate: false,
  include: ['{test,docs/examples}/**/*.test.ts'],
  exclude: [END_TO_END, MOCKED, ...SOAK, ...PROGRAMS, ...(includesSlowTests ? [] : SLOW)],
})

/** Each of these files gets a process, so that leaked resources are released. */
const isolatedProjects = [
  defineProject('e2e', { ...nativeModules, include: [END_TO_END], exclude: [OPERATORS, ...SOAK] }),
  defineProject('mocked', { include: [MOCKED] }),
  defineProject('operators', { ...nativeModules, include: [OPERATORS], exclude: SOAK }),
]

export default defineConfig({
  test: {
    reporters: ['./test/support/reporter.ts'],
    silent: 'passed-only',
    // End-to-end tests often wait, and the third worker then uses the free core.
    maxWorkers: includesSlowTests ? 3 : 2,
    globalSetup: ['test/support/installed-package.ts'],
    projects: includesSlowTests ? [simulation, ...isolatedProjects] : [simulation],
  },
})
