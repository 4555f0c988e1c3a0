/** Selects the major version of Helm for a test, and writes charts. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { type TestContext, vi } from 'vitest'
import { getHelmVersion } from '#cli/helm/process'
import { enableHelm } from '#cli/helm/program'
import { findOnPath } from './find-on-path.ts'
import { skipUnlessInstalled } from './prerequisites.ts'

export const isHelmInstalled = (): boolean => findOnPath('helm') !== undefined

/** Puts that version on the PATH until the test ends, or skips the test. `ORRERY_HELM3` names the program of Helm 3. */
export function useHelm(context: TestContext, major: 3 | 4): void {
  const helm3 = process.env['ORRERY_HELM3']
  if (major === 3 && helm3) vi.stubEnv('PATH', `${dirname(helm3)}${delimiter}${process.env['PATH']}`)
  context.onTestFinished(() => void vi.unstubAllEnvs())
  skipUnlessInstalled(context, `Helm ${major}`, isHelmInstalled() && getHelmVersion().major === major)
  enableHelm()
}

/** Writes the chart `app` into a new folder below `directory`, and returns that folder. */
export function writeChartOf(directory: string, objects: readonly object[]): string {
  const chart = mkdtempSync(join(directory, 'chart-'))
  mkdirSync(join(chart, 'templates'))
  writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: app\nversion: 1.0.0')
  for (const [i, object] of objects.entries())
    writeFileSync(join(chart, `templates/${i}.yaml`), `# YAML\n${JSON.stringify(object)}`)
  return chart
}
