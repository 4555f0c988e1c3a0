import { fileURLToPath } from 'node:url'
import { defineConfig, type TestUserConfig } from 'vitest/config'
import tsconfig from './tsconfig.json' with { type: 'json' }

/** Vite identifies modules by paths with forward slashes. */
const resolvePath = (path: string): string => fileURLToPath(new URL(path, import.meta.url)).replaceAll('\\', '/')

/**
 * `npm test` has five minutes on two cores, so it leaves out the tests of whole clusters and real programs, apart from
 * the samples below, and the longest searches. CI and `npm run soak` set `ORRERY_SLOW_TESTS`, and run everything.
 */
const SLOW = [
  'test/{e2e,integration,reference}/**/*.test.ts',
  'test/architecture/static-analysis.test.ts',
  'test/unit/**/{search/convergence,search/systematic,tools/generate}/*.test.ts',
  'test/unit/**/{commands/check,check/systematic,fix/placement,output/verdict,etcd/faults,etcd/model-check}.test.ts',
  'test/unit/**/{model/random-paths,http/null-fields}.test.ts',
  'docs/examples/{bugs,custom-controller}/*.test.ts',
]
/** With the unit tests, these exercise every component. */
const SAMPLES = [
  'test/integration/{certificates,kubelet,networking,nodes,versions,webhooks}/*.test.ts',
  'test/integration/{api-only,storage,cloud/nodes,library/cluster-api,library/define-controller}.test.ts',
  'test/integration/idle-time/compare.test.ts',
  'test/unit/**/search/systematic/explore-faults.test.ts',
  'test/e2e/cli/completeness.test.ts',
]
/** Tests that start servers or browsers get a process each, so that leaked resources are released. */
const ISOLATED = ['test/e2e/kubectl/client-libraries.test.ts', 'test/unit/cli/commands/serve.test.ts']
/** Tests that spy on a module's exports, which native modules do not allow. */
const MOCKING = ['test/unit/**/handlers/recovery.test.ts']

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

/** Isolation is off because reloading the modules for each of 900 files would dominate the run time. */
const shared = { ...nativeModules, isolate: false }

export default defineConfig({
  test: {
    reporters: ['./test/support/reporter.ts'],
    silent: 'passed-only',
    maxWorkers: 2,
    globalSetup: ['test/support/installed-package.ts'],
    projects: [
      defineProject('isolated', { ...nativeModules, include: ISOLATED }),
      defineProject('mocking', { include: MOCKING }),
      defineProject('samples', { ...shared, include: SAMPLES }),
      defineProject('shared', {
        ...shared,
        include: ['{test,docs/examples}/**/*.test.ts'],
        exclude: [...ISOLATED, ...MOCKING, ...SLOW],
      }),
      ...(process.env.ORRERY_SLOW_TESTS
        ? [defineProject('slow', { ...nativeModules, include: SLOW, exclude: [...ISOLATED, ...SAMPLES] })]
        : []),
    ],
  },
})
