/**
 * `npm test`: installs dependencies if they are missing, then runs vitest. The output ends with `N passed, N failed`.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const options = { cwd: root, stdio: 'inherit' }

if (!existsSync(join(root, 'node_modules/vitest'))) {
  // On Windows, npm is a script that only a shell can run.
  const { status } = spawnSync('npm ci --loglevel=error', { ...options, shell: true })
  if (status !== 0) process.exit(status ?? 1)
}
const args = process.argv.slice(2)
// A file that is asked for runs even if it is slow.
const { parseCLI } = await import('vitest/node')
if (parseCLI(['vitest', 'run', ...args]).filter.length > 0) process.env.ORRERY_SLOW_TESTS = '1'
const vitest = [join(root, 'node_modules/vitest/vitest.mjs'), 'run', ...args]
process.exit(spawnSync(process.execPath, vitest, options).status ?? 1)
