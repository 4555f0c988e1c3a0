/** What a test says about a mistake in a chart or in a Helm command. */
import { beforeEach, describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { explainVerdict } from '#runtime/testing/engine/diagnostics/explain'
import { runTest } from '#runtime/testing/engine/run'
import { judge } from '#runtime/testing/engine/verdict'
import { createTempDirectory } from '#test/support/cli'
import { useHelm, writeChartOf } from '#test/support/helm'

const booted = createCluster({ nodes: 1 })
const directory = createTempDirectory()

const writeChart = (...objects: object[]) => `${writeChartOf(directory, objects)} --disable-openapi-validation`

const SETTINGS = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } }
const createHook = (event: string, image: string, command: string[], annotations = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'hook', annotations: { 'helm.sh/hook': event, ...annotations } },
  spec: { restartPolicy: 'Never', containers: [{ name: 'c', image, command }] },
})

function run(script: (cluster: Cluster) => void) {
  const cluster = booted.fork()
  const { result } = runTest(cluster, () => script(cluster))
  const warnings = result.warnings.filter(({ id }) => id.startsWith('kubectl')).map(({ message }) => message)
  return { ...explainVerdict(cluster, result), warnings, checks: cluster.clock.checkedWaits }
}

test.for([3, 4] as const)('Helm %i reports a misspelt hook, and nothing else', (major, context) => {
  useHelm(context, major)
  const chart = writeChart(SETTINGS, createHook('pre-instal', 'busybox', ['true']))
  let stderr = ''
  const { warnings } = run(({ helm }) => {
    stderr = helm.attempt(`install app ${chart} --wait`).stderr
    helm(`upgrade app ${chart} --wait`)
  })
  expect(stderr).toMatch(/skipping unknown hook.*pre-instal/)
  expect(warnings).toEqual([expect.stringMatching(/warning: skipping unknown hook.*pre-instal/)])
})

test.for([
  [3, 1],
  [4, 0],
] as const)('Helm %i exits with %i for a chart that repeats an object, and warns', ([major, exitCode], context) => {
  useHelm(context, major)
  const { warnings } = run(({ helm }) => {
    expect(helm.attempt(`install app ${writeChart(SETTINGS, SETTINGS)}`).exitCode).toBe(exitCode)
  })
  expect(warnings).toEqual([
    expect.stringContaining('for ConfigMap/default/settings: the chart renders the object more than once'),
  ])
})

test('an upgrade warns of an object that the chart defines in two ways', (context) => {
  useHelm(context, 4)
  const { warnings } = run(({ helm }) => {
    helm(`install app ${writeChart(SETTINGS)}`)
    helm(`upgrade app ${writeChart(SETTINGS, { ...SETTINGS, data: { a: 'b' } })}`)
  })
  expect(warnings).toEqual([expect.stringMatching(/^helm upgrade .* defines the object in different ways/)])
})

test('Helm 3 warns of an unknown field in an object that it creates', (context) => {
  useHelm(context, 3)
  const result = booted.fork().helm.attempt(`install app ${writeChart({ ...SETTINGS, date: { a: 'b' } })}`)
  expect(result).toMatchObject({ exitCode: 0, warnings: ['unknown field "date"'] })
})

describe('with Helm 4', () => {
  beforeEach((context) => useHelm(context, 4))

  test.for<[string[], string, number]>([
    [['pg_isready'], '', 0],
    [['sh', '-c', 'psql -h nope'], '', 0],
    [['pg_isready'], 'readyAfter: 1s', 0],
    [['pg_isready'], 'dependsOn: kubernetes:443', 1],
    [['pg_isready'], 'dependsOn: nope:1 atStart=false', 0],
    [['pg_isready'], 'exitCode: 0', 1],
    [['sh', '-c', 'true'], '', 1],
  ])('a test that runs %j with the profile %j makes %i checks', ([command, profile, expected]) => {
    const chart = writeChart(createHook('test', 'postgres:16', command, { 'orrery.dev/behaviour': profile }))
    const cluster = booted.fork()
    cluster.helm(`install app ${chart}`)
    const { stderr, warnings } = cluster.helm.attempt('test app')
    expect(stderr).toBe('')
    expect(cluster.assumptions.filter(({ feature }) => feature === 'invalid-profile')).toEqual([])
    expect(cluster.clock.checkedWaits).toBe(expected)
    expect(warnings).toEqual(expected === 1 ? [] : [expect.stringMatching(/Pod\/default\/hook .* assumed to succeed/)])
  })

  test.for([['pg_isready'], ['sh', '-c', 'pg_isready'], ['sh', '-c', './check']])(
    'a test fails if its dependsOn does (%#)',
    (command) => {
      const chart = writeChart(
        createHook('test', 'postgres:16', command, { 'orrery.dev/behaviour': 'dependsOn: nope:1' }),
      )
      const cluster = booted.fork()
      cluster.helm(`install app ${chart}`)
      expect(cluster.helm.attempt('test app').reason).toBe('HookFailed')
    },
  )

  test.for([
    ['curl -s db | grep version', 1, 'its server responds'],
    ['curl -s db; ./check', 0, 'checks nothing'],
    ['curl -s example.com | grep version', 0, 'checks nothing'],
  ] as const)('a test that needs its server is a check: %s', ([script, checks, warning]) => {
    const cluster = booted.fork()
    cluster.kubectl('create deployment db --image=example/db')
    cluster.kubectl('expose deployment db --port=80')
    cluster.run('15s')
    cluster.helm(`install app ${writeChart(createHook('test', 'curlimages/curl', ['sh', '-c', script]))}`)
    expect(cluster.helm.attempt('test app').warnings).toEqual([expect.stringContaining(warning)])
    expect(cluster.clock.checkedWaits).toBe(checks)
  })

  test('a broken reference is reported after its release was uninstalled', () => {
    const spec = { selector: { app: 'wbe' }, ports: [{ port: 80 }] }
    const { result } = runTest(booted.fork(), ({ cluster: { helm } }) => {
      helm(`install app ${writeChart({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec })}`)
      helm('uninstall app --wait')
    })
    expect(judge([result]).warnings.map(({ id }) => id)).toContain('broken-reference:Service/default/web')
  })

  test('a release without objects or tests checks nothing, and is not ready', () => {
    const { checks, warnings } = run(({ helm }) => {
      helm(`install app ${writeChart()} --wait`)
      helm('test app')
      helm('uninstall app --wait')
    })
    expect(checks).toBe(0)
    expect(warnings).toEqual([expect.stringContaining('has no objects'), expect.stringContaining('no test has run')])
    const cluster = booted.fork()
    cluster.helm(`install app ${writeChart()}`)
    expect(() => cluster.runUntil((c) => c.release('app').ready, { within: '1s' })).toThrow(/rendered objects\D+0/)
    cluster.helm(`upgrade app ${writeChart(SETTINGS)}`)
    expect(cluster.release('app').ready).toBe(true)
  })

  test.for(['install', 'upgrade'])('a failed %s --atomic explains the Deployment before it was undone', (verb) => {
    const release = 'web test/e2e/helm/oracle-chart --no-hooks'
    const { failures } = run(({ helm }) => {
      if (verb === 'upgrade') helm(`install ${release} --wait`)
      helm(`${verb} ${release} --set image=registry.invalid/web --atomic --timeout 20s`)
    })
    expect(failures[0]?.explanation?.question).toMatch(/Deployment default\/web/)
    expect(JSON.stringify(failures[0]?.explanation?.lines)).toMatch(/ErrImagePull|ImagePullBackOff/)
  })

  test('a failed hook is explained as it was before its deletion', () => {
    const hook = createHook('pre-install', 'busybox', ['false'], { 'helm.sh/hook-delete-policy': 'hook-failed' })
    const { failures } = run(({ helm }) => helm(`install app ${writeChart(hook)} --atomic`))
    expect(failures[0]?.explanation?.question).toBe('Why does Pod default/hook have the status Error?')
  })

  test('a rejected object is not explained by the Secret of the release', () => {
    const chart = writeChart({ ...SETTINGS, data: { 'a b': '' } })
    const { failures } = run(({ helm }) => helm(`install app ${chart} --atomic`))
    expect(failures.map(({ explanation }) => explanation)).toEqual([undefined])
  })

  test('a release name is validated before it is used in a selector', () => {
    const { helm } = booted.fork()
    for (const line of ['install R_ chart', 'test a,b', 'rollback a..b', `uninstall ${'a'.repeat(54)}`])
      expect(helm.attempt(line).stderr).toContain('invalid release name')
    expect(helm.attempt(`test a.b-${'c'.repeat(49)}`).stderr).toContain('not found')
  })
})
