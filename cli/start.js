/** `npm start`: installs dependencies if they are missing, then runs `orrery demo`, or `orrery check` on given paths. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = dirname(dirname(fileURLToPath(import.meta.url)))

if (!existsSync(join(root, 'node_modules/xstate'))) {
  // On Windows, npm is a script that only a shell can run.
  const { status } = spawnSync('npm ci', { cwd: root, stdio: 'inherit', shell: true })
  if (status !== 0) process.exit(status ?? 1)
}
const [cli, args] = [join(root, 'cli/orrery.js'), process.argv.slice(2)]
const DEMO_FLAGS_WITH_VALUE = ['--seed', '--report']
const hasPath = args.some((arg, i) => !/^-./.test(arg) && !DEMO_FLAGS_WITH_VALUE.includes(args[i - 1]))
// npm runs scripts in the package root, but the paths are relative to where the user typed them.
const cwd = hasPath ? (process.env.npm_lifecycle_event === 'start' && process.env.INIT_CWD) || process.cwd() : root
const command = [cli, hasPath ? 'check' : 'demo', ...args]
process.exit(spawnSync(process.execPath, command, { cwd, stdio: 'inherit' }).status ?? 1)
