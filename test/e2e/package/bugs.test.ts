/** Runs the installed `orrery test` on the catalogue of bugs. `npm run bench -- bugs` also measures these searches. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { formatDiagnostics } from '#runtime/public-api/testing'
import { BUGS, hasRightCause } from '#test/bench/bugs/catalogue'
import { SEARCH_TIMEOUT_MS, searchBug } from '#test/bench/bugs/search'
import { installPackage } from '#test/support/installed-package'
import { IS_SOAK } from '#test/support/soak'

/**
 * The bugs are examples of searches that the integration tests cover, so CI takes one that is quick to find. The soak
 * searches both versions of every bug, with the defaults.
 */
const BUG_IN_CI = 'partial-setup'

const { project, packageRoot } = await installPackage()
cpSync(join(packageRoot, 'docs/examples'), join(project, 'docs/examples'), { recursive: true })
const executable = join(packageRoot, 'cli/orrery.js')
const bugs = BUGS.filter(({ name }) => IS_SOAK || name === BUG_IN_CI)

describe.each(bugs)('$name', { timeout: SEARCH_TIMEOUT_MS }, (bug) => {
  // Each thread would load and optimize the simulator for itself.
  const flags = IS_SOAK ? [] : ['--workers=0', '--seeds=1']
  const options = { cwd: project, executable, flags }

  test('the faulty version fails for the right cause', async () => {
    const { verdict, firstFailureSeconds } = await searchBug(bug, 'faulty', options)
    expect(
      verdict.failures.some((failure) => hasRightCause(bug, failure)),
      formatDiagnostics(verdict),
    ).toBe(true)
    expect(firstFailureSeconds).toBeDefined()
  })

  test.runIf(IS_SOAK)('the repaired version passes', async () => {
    const { verdict } = await searchBug(bug, 'repaired', options)
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  })
})
