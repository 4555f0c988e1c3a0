/**
 * `node --import`: gives the CLI its own copy of Vitest's collector, for the tests that run `orrery test` in their
 * process. The collector that runs these tests cannot collect meanwhile.
 */
import { registerHooks } from 'node:module'

const COPY = '?copy'
const COLLECTOR_MODULES = /\/node_modules\/vitest\/dist\/(index|browser|chunks\/run\.[\w-]+)\.js$/

registerHooks({
  resolve(specifier, context, nextResolve) {
    const resolved = nextResolve(specifier, context)
    const { parentURL = '' } = context
    const isForCli = parentURL.endsWith('/test-files/vitest-collector.ts') || parentURL.endsWith(COPY)
    return isForCli && COLLECTOR_MODULES.test(resolved.url) ? { ...resolved, url: resolved.url + COPY } : resolved
  },
  // `TestRunner` is in the module of the global `expect`, which must not be copied, but it must read the copy's hooks.
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context)
    if (!url.endsWith(`/index.js${COPY}`)) return loaded
    const source = String(loaded.source)
    const chunk = /'\.\/chunks\/run\.[\w-]+\.js'/.exec(source)[0]
    const runner = `import * as collector from ${chunk}
      export const TestRunner = { getSuiteHooks: Object.values(collector).find(({ name }) => name === 'getHooks') }`
    return { ...loaded, source: `${source.replace(/\w+ as TestRunner, /, '')}\n${runner}` }
  },
})
