/** What the generated code demands. The integration tests run a sample of it, and the soak runs every variant. */
import { expect, test } from 'vitest'
import { type AppLoading, formatStartTestFile, formatTestFiles, type TestTarget } from '#cli/init/test-files'

const PLAIN: AppLoading = { loadOptions: {}, standIns: new Map() }
const ROUTE = { url: 'http://a.io/', isRouted: true, isGuess: false }
const AVAILABLE = "'a replica is available'"

const format = (fields: Partial<TestTarget>, loading = PLAIN) =>
  formatTestFiles({ kind: 'Deployment', name: 'web', container: 'web', ...fields } as TestTarget, loading)
const withoutComments = (text = '') => text.replaceAll(/^ *\/\/.*\n/gm, '')

test.each<[string, Partial<TestTarget>, string[], string[]]>([
  ['no request', {}, [`always(${AVAILABLE}, (c) => c.deployment(workload).availableReplicas >= 1)`], ['url']],
  [
    'a route',
    { request: ROUTE },
    [
      "traffic(url, { from: 'outside', ",
      'requests.failed === 0',
      "c.request(url, { from: 'outside' }).failure === undefined",
    ],
    [],
  ],
  ['a Service', { request: { ...ROUTE, isRouted: false } }, ['traffic(url, ', 'c.request(url)'], ['outside']],
  [
    'an accepted outage',
    { request: ROUTE, downtimeReason: 'so' },
    [
      "rolloutRestart(workload)\n  eventually('the rollout completes', (c) => c.deployment(workload).rolledOut)\n  eventually('requests succeed'",
    ],
    ['always', 'traffic'],
  ],
  ['pods that can move', {}, ['powerOff(node)\n  runUntil(', "eventually('all replicas are available'"], ['powerOn']],
  [
    'pods that are tied to a node',
    { nodeReason: 'so' },
    ["powerOff(node)\n  run('7m')\n  faults.powerOn(node)\n  eventually("],
    [],
  ],
  ['no rollout', { noRolloutReason: 'so' }, ['powerOff'], ['rolloutRestart']],
])('the scenarios for %s', (_, fields, present, absent) => {
  const code = withoutComments(format(fields)['app.test.ts'])
  for (const text of present) expect(code).toContain(text)
  for (const text of absent) expect(code).not.toContain(text)
})

test('the model demands an available replica, unless the manifests accept an outage', () => {
  expect(withoutComments(format({})['release.test.ts'])).toContain(`always: { ${AVAILABLE}`)
  expect(withoutComments(format({ downtimeReason: 'so' })['release.test.ts'])).not.toContain('always')
})

test('the comment with the stronger check names the parameters that it needs', () => {
  expect(format({ request: ROUTE, downtimeReason: 'so' })['app.test.ts']).toContain('add `traffic` and `always` to')
  expect(format({ downtimeReason: 'so' })['app.test.ts']).toContain('add `always` to')
})

test('without a rollout, there is no model and no drawing', () => {
  expect(Object.keys(format({ noRolloutReason: 'so' }))).toEqual(['app.test.ts'])
})

test('a longer timeout applies to every wait for readiness, to every eventually, and to the model', () => {
  const files = format({ request: ROUTE, timeoutMinutes: 15 })
  const texts = [...Object.values(files), ...Object.values(formatStartTestFile({ timeoutMinutes: 15 }, PLAIN))]
  for (const text of texts) expect(text).toContain("const within = '15m'")
  const waits = texts.join('').match(/(waitForReady|eventually)\(.*/g)
  expect(waits?.filter((line) => !line.endsWith('{ within })'))).toEqual([])
  expect(files['release.test.ts']).toContain('\n  within,\n')
})

test('the flags that a config file cannot hold go to loadConfig, and only if they were given', () => {
  const formatApp = (loadOptions: AppLoading['loadOptions']) => format({}, { ...PLAIN, loadOptions })['orrery.app.ts']
  expect(formatApp({ allowRemote: true })).toContain('dirname, {\n  allowRemote: true,\n})')
  expect(formatApp({ enableHelm: true, apiVersions: ['a/v1'] })).toContain(
    "dirname, {\n  enableHelm: true,\n  apiVersions: ['a/v1'],\n})",
  )
})
