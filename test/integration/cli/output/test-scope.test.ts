/** A report depends neither on other tests, nor on a Secret that only repeats a name. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { filterText } from '#cli/output/filter'
import { createCluster } from '#cli/public-api/index'
import { withFilteredErrors } from '#cli/public-api/vitest/filter'
import { ObjectRecorder } from '#runtime/inspection/recording/object-recorder'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { listPublicNames } from '#runtime/inspection/redaction/public-names'
import { runTest } from '#runtime/testing/engine/run'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()
const booted = createCluster({ nodes: 1 })
const createSecret = (value: string): string => `create secret generic db --from-literal=a=${value}`

test.each([
  ['run', runCommand, []],
  ['test', testCommand, ['--seeds=1', '--faults=none', '--workers=0']],
  ['test on a thread', testCommand, ['--seeds=1', '--faults=none', '--workers=1']],
])('under orrery %s, the Secrets and names of one test do not reach another', async (_, command, flags) => {
  const [file, junit, markdown] = [join(directory, 'two.mjs'), join(directory, 'a.xml'), join(directory, 'a.md')]
  const declare = (name: string, secret: string, account: string) => `
    export const ${name} = { name: '${name}', options: { nodes: 0 }, body({ kubectl }) {
      kubectl('${createSecret(secret)}')
      kubectl('create serviceaccount ${account}')
      throw new Error('${name} saw walrus and otter')
    } }`
  writeFileSync(file, declare('first', 'walrus', 'otter') + declare('second', 'otter', 'unrelated'))
  const { out } = await runCliCommand(command(), file, ...flags, '--json', '--junit', junit, '--markdown', markdown)
  for (const text of [out, readFileSync(junit, 'utf8'), readFileSync(markdown, 'utf8')]) {
    expect(text).toMatch(/first saw \S+redacted\S+ and otter/)
    expect(text).toMatch(/second saw walrus and \S+redacted/)
    expect(text).not.toMatch(/saw walrus and otter/)
  }
})

test('concurrent vitest cases know their own Secrets, and those of a cluster that was prepared for them', async ({
  task,
}) => {
  booted.fork().kubectl(createSecret('earlier'))
  const prepared = booted.fork()
  prepared.kubectl(createSecret('shared'))
  prepared.kubectl('delete secret db')
  const printed: string[] = []
  const runCase = (value: string) =>
    withFilteredErrors(task, async () => {
      runTest(prepared.fork(), ({ cluster }) => cluster.kubectl(createSecret(value)))
      await Promise.resolve()
      printed.push(filterText('earlier shared walrus otter'))
    })
  await Promise.all([runCase('walrus'), runCase('otter')])
  expect(printed).toEqual(['earlier <redacted> <redacted> otter', 'earlier <redacted> walrus <redacted>'])
})

test('without a runner, an error hides only the Secrets of its own cluster', () => {
  const cluster = booted.fork()
  cluster.kubectl(createSecret('admin'))
  expect(() => cluster.kubectl('get pod admin')).toThrow('"<redacted>" not found')
  expect(() => cluster.runUntil(() => directory === 'admin', { within: 1 })).toThrow('<redacted>')
  expect(() => booted.fork().kubectl('get pod admin')).toThrow('"admin" not found')
})

test.each(['default', 'kube-system'])(
  'a Secret that equals a name in %s, or a part of one, changes no report',
  (namespace) => {
    const report = (...values: string[]): string[] => {
      const cluster = booted.fork()
      const deploy = scenario('deploy', {}, ({ kubectl }) => {
        kubectl(['create', 'secret', 'generic', 'db', ...values.map((value, i) => `--from-literal=k${i}=${value}`)])
        kubectl('create clusterrole auditor --verb=get --resource=pods')
        kubectl(`create serviceaccount photo-uploader -n ${namespace}`)
        kubectl(`create deployment gallery-web --image=registry.invalid/gallery/load -n ${namespace}`)
        kubectl(`rollout status deployment/gallery-web --timeout=10s -n ${namespace}`)
      })
      let text = ''
      const { chunk } = recordTrace(cluster, () => (text = formatDiagnostics(runScenario(deploy, { cluster }))))
      expect(text).toContain('gallery-web')
      const { details, revisions, markers, actions, templates } = chunk
      return [
        text,
        ...details,
        ...[...revisions, ...markers, ...actions, ...templates].map((each) => JSON.stringify(each)),
      ]
    }
    const values = ['gallery-web', 'gallery', 'lery-we', 'uploader', 'load', 'auditor']
    // The trace has the size of etcd, so the unrelated values have the same lengths.
    const expected = new Set(report(...values.map((value) => value.toUpperCase())))
    const lines = report(...values)
    expect(lines.filter((line) => !expected.has(line))).toEqual([])
  },
)

test.each([
  { cloud: 'aws' },
  { cloud: 'gcp', cni: 'flannel' },
  { cloud: 'azure' },
  { cni: 'calico', logging: true, metricsServer: true, fakeNodes: 1 },
] as const)('the names of a new cluster with %j exempt nothing', (options) => {
  const objects = new ObjectRecorder(createCluster({ nodes: 1, systemPods: true, ...options })).takeWrites()
  const exempt = objects.filter(({ object }) => object && listPublicNames(object).some((name) => name !== 'default'))
  expect(objects.length).toBeGreaterThan(100)
  expect(exempt.map(({ key }) => key)).toEqual([])
})
