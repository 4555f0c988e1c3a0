/** `npm start`: installs and builds what the CLI needs, then runs `orrery demo`, or checks or tests the given paths. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { ROOT } from './dev/install.js'
import { requireNodeVersion } from './node-version.js'

requireNodeVersion()
const { status } = spawnSync(process.execPath, [join(ROOT, 'cli/dev/build.js'), '--code'], { stdio: 'inherit' })
if (status !== 0) process.exit(status ?? 1)

const [cli, args] = [join(ROOT, 'cli/orrery.js'), process.argv.slice(2)]
const DEMO_FLAGS_WITH_VALUE = ['--seed', '--report']
const hasPath = args.some((arg, i) => !/^-./.test(arg) && !DEMO_FLAGS_WITH_VALUE.includes(args[i - 1]))
// npm runs scripts in the package root, but the paths are relative to where the user typed them.
const cwd = hasPath ? (process.env.npm_lifecycle_event === 'start' && process.env.INIT_CWD) || process.cwd() : ROOT
const isCode = (arg, i) => /^[^-].*\.([cm]?[jt]s|[jt]sx)$/.test(arg) && args[i - 1] !== '--config'
const hasCode = args.some(isCode) || args.some((arg) => /^--operator(=|$)/.test(arg))
const pathCommand = hasCode ? 'test' : 'check'
const command = [cli, hasPath ? pathCommand : 'demo', ...args]
process.exit(spawnSync(process.execPath, command, { cwd, stdio: 'inherit' }).status ?? 1)
