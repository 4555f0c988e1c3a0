/**
 * `npm run check:declarations`: compares the declarations in `dist/` with those that `npm run types` wrote while it
 * checked the code. The build does not check, and may lack the workspace's packages, so a type from a missing one
 * could become `any`.
 *
 * An inferred type is imported from the nearest module that exports it, so tsconfig.build.json includes every entry point.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { isBuilt } from './build-stamp.js'
import { prepareForPublishing } from './declarations.js'
import { ROOT } from './install.js'

/** `npm run types` is incremental, so its output must stay as it is. */
const COMPILER_OUTPUT = join(ROOT, 'node_modules/.cache/declarations')
const CHECKED = join(ROOT, 'node_modules/.cache/checked-types')

if (!isBuilt('types')) {
  console.error('The declarations in dist/ are missing or out of date. Run npm run build first.')
  process.exit(1)
}
if (!existsSync(COMPILER_OUTPUT)) {
  console.error('The checked declarations are missing. Run npm run types first.')
  process.exit(1)
}
rmSync(CHECKED, { recursive: true, force: true })
cpSync(COMPILER_OUTPUT, CHECKED, { recursive: true })
await prepareForPublishing(CHECKED)
const args = ['--no-pager', 'diff', '--no-index', CHECKED, 'dist/types']
const { status, error } = spawnSync('git', args, { cwd: ROOT, stdio: 'inherit' })
if (error !== undefined) throw error
if (status !== 0) {
  console.error(
    'The built declarations (+) differ from the checked ones (-). If the code has changed since npm run types, run ' +
      'that again. If a type is missing, move its package from .ci/checks to the root. If only an order ' +
      'differs, give that export an explicit type.',
  )
  process.exit(1)
}
console.log('The built declarations equal the checked ones.')
