/**
 * `npm test`: installs dependencies if they are missing, then runs vitest. The output ends with `N passed, N failed`.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { installAll, ROOT } from '../cli/dev/install.js'

installAll()
const args = process.argv.slice(2)
const { parseCLI } = await import('vitest/node')
const { filter, options } = parseCLI(['vitest', 'run', ...args])

/** Selects the fast tests, unless the caller has asked for others. */
function selectProjects() {
  if (options.project !== undefined || process.env.ORRERY_SOAK) return []
  if (filter.length === 0) return ['--project=fast']
  if (filter.some((path) => path.includes('.soak'))) return []
  return ['--project=!soak']
}

const vitest = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', ...selectProjects(), ...args]
process.exit(spawnSync(process.execPath, vitest, { cwd: ROOT, stdio: 'inherit' }).status ?? 1)
