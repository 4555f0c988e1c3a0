/** What the generated code demands. The integration tests run a sample of it, and the soak runs every variant. */
import { expect, test } from 'vitest'
import { type AppLoading, formatTestFiles, type TestTarget } from '#cli/init/test-files'

const PLAIN: AppLoading = { loadOptions: {}, standIns: new Map() }
const format = (fields: Partial<TestTarget>, loading = PLAIN) =>
  formatTestFiles({ kind: 'Deployment', name: 'web', container: 'web', ...fields } as TestTarget, loading, 'ts')

test('without a workload to roll out, there is only the check', () => {
  expect(Object.keys(formatTestFiles(undefined, PLAIN, 'ts'))).toEqual(['check.test.ts'])
})

test('the examples demand nothing that the check lets a team accept', () => {
  expect(Object.values(format({})).join()).not.toMatch(/always|traffic|powerOff|waitForReady/)
})

test('a longer timeout applies to every wait, and to the model', () => {
  const files = format({ timeoutMinutes: 15 })
  const waits = Object.values(files)
    .join('')
    .match(/(runUntil|eventually)\(.*/g)
  expect(waits?.map((line) => line.endsWith('{ within })'))).toEqual([true, true, true, true])
  expect(files['release.test.ts']).toContain('\n  within,\n')
})

test('the flags that a config file cannot hold go to loadConfig, and only if they were given', () => {
  const formatApp = (loadOptions: AppLoading['loadOptions']) => format({}, { ...PLAIN, loadOptions })['orrery.app.ts']
  expect(formatApp({ allowRemote: true })).toContain('dirname, {\n  allowRemote: true,\n})')
  expect(formatApp({ enableHelm: true, apiVersions: ['a/v1'] })).toContain(
    "dirname, {\n  enableHelm: true,\n  apiVersions: ['a/v1'],\n})",
  )
})

test('only one example warns of an undeclared dependency, which the check does not report', () => {
  const silent = Object.entries(format({})).filter(([, text]) => text.includes("'undeclared-dependency': 'off'"))
  expect(silent.map(([name]) => name)).toEqual(['release.test.ts'])
})
