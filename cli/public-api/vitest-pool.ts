/**
 * A pool for Vitest's configuration, which makes reruns in watch mode faster.
 *
 * @module kube-orrery/vitest-pool
 */
import type { PoolRunnerInitializer } from 'vitest/node'
import { createPoolWorker, POOL_NAME } from '../testing/warm-pool/pool.ts'

/**
 * Returns a value for Vitest's option `pool`. In watch mode with `isolate: false`, the pool keeps its processes between
 * runs, so that a rerun finds the simulator loaded, optimized and booted. Otherwise it is the same as `'forks'`.
 *
 * Each rerun loads your modules and reads your files again, but other packages keep their state. See
 * docs/reference/running-tests.md.
 *
 * @example
 * export default defineConfig({ test: { isolate: false, pool: warmPool() } })
 */
export function warmPool(): PoolRunnerInitializer {
  // A `UsageError` would make Vitest's main process load the actor system.
  if (arguments.length > 0) throw new TypeError('warmPool takes no arguments. Write pool: warmPool().')
  return { name: POOL_NAME, createPoolWorker }
}
