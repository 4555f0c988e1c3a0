/** Selects the major version of Helm for a test. */
import { spawnSync } from 'node:child_process'
import { delimiter, dirname } from 'node:path'
import { type TestContext, vi } from 'vitest'
import { enableHelm } from '#cli/helm/program'
import { skipUnlessInstalled } from './prerequisites.ts'

export const isHelmInstalled = (): boolean => spawnSync('helm', ['version']).error === undefined

/** Puts that version on the PATH until the test ends, or skips the test. `ORRERY_HELM3` names the program of Helm 3. */
export function useHelm(context: TestContext, major: 3 | 4): void {
  const helm3 = process.env['ORRERY_HELM3']
  if (major === 3 && helm3) vi.stubEnv('PATH', `${dirname(helm3)}${delimiter}${process.env['PATH']}`)
  context.onTestFinished(() => void vi.unstubAllEnvs())
  const { stdout } = spawnSync('helm', ['version', '--short'], { encoding: 'utf8' })
  skipUnlessInstalled(context, `Helm ${major}`, stdout?.startsWith(`v${major}.`) === true)
  enableHelm()
}
