/**
 * `npm test`: installs dependencies if they are missing, then runs vitest. The output ends with `N passed, N failed`.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { installAll, ROOT } from '../cli/dev/install.js'

installAll()
const args = process.argv.slice(2)
const { parseCLI } = await import('vitest/node')
const { filter } = parseCLI(['vitest', 'run', ...args])
// A file that is asked for runs even if it is slow, or belongs to the soak.
if (filter.length > 0) process.env.ORRERY_SLOW_TESTS = '1'
if (filter.some((path) => path.includes('.soak'))) process.env.ORRERY_SOAK = '1'
const vitest = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', ...args]
process.exit(spawnSync(process.execPath, vitest, { cwd: ROOT, stdio: 'inherit' }).status ?? 1)
