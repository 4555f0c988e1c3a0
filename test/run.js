/**
 * `npm test`: installs what is missing, then runs Vitest. The output ends with `N passed, N failed`.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { install, ROOT } from '../cli/dev/install.js'
import { requireNodeVersion } from '../cli/node-version.js'

requireNodeVersion()
const args = process.argv.slice(2)
const isSoak = Boolean(process.env.ORRERY_SOAK)
// Arguments can select any test, or need a package of their own, as coverage does.
install({ withWorkspace: args.length > 0 || isSoak })

/** Selects the fast tests, unless the caller has asked for others. */
async function selectProjects() {
  const { parseCLI } = await import('vitest/node')
  const { filter, options } = parseCLI(['vitest', 'run', ...args])
  if (options.project !== undefined || isSoak) return []
  if (filter.length === 0) return ['--project=fast']
  if (filter.some((path) => path.includes('.soak'))) return []
  return ['--project=!soak']
}

const vitest = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', ...(await selectProjects()), ...args]
process.exit(spawnSync(process.execPath, vitest, { cwd: ROOT, stdio: 'inherit' }).status ?? 1)
