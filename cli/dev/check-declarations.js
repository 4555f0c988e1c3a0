/**
 * `npm run check:declarations`: compares the declarations in `dist/` with those that the compiler writes while it checks
 * the code. The build does not check, and installs few packages, so a type from a missing one could become `any`.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { isBuilt } from './build-stamp.js'
import { writeDeclarations } from './declarations.js'
import { ROOT } from './install.js'

const CHECKED = join(ROOT, 'node_modules/.cache/checked-types')

if (!isBuilt('types')) {
  console.error('The declarations in dist/ are missing or out of date. Run npm run build first.')
  process.exit(1)
}
await writeDeclarations(CHECKED, true)
const args = ['--no-pager', 'diff', '--no-index', CHECKED, 'dist/types']
const { status, error } = spawnSync('git', args, { cwd: ROOT, stdio: 'inherit' })
if (error !== undefined) throw error
if (status !== 0) {
  console.error(
    'The built declarations (+) differ from the checked ones (-). If a type is missing, add its package to ' +
      'PACKAGES.build in cli/dev/install.js. If only an order differs, give that export an explicit type.',
  )
  process.exit(1)
}
console.log('The built declarations equal the checked ones.')
