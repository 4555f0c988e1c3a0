/** What users have stored opens, whole, in every later release. `write.ts` had each release write its own files. */
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gunzipSync } from 'node:zlib'
import { describe, expect, onTestFinished, test } from 'vitest'
import { readBaseline } from '#cli/check/baseline/file'
import { checkCommand } from '#cli/commands/check'
import { drawCommand } from '#cli/commands/draw'
import { replayCommand } from '#cli/commands/replay'
import { testCommand } from '#cli/commands/test'
import { whyCommand } from '#cli/commands/why'
import { readConfigFile } from '#cli/input/config'
import { recordInput } from '#cli/inspector/run-input'
import { startServer } from '#cli/serve/start-server'
import { replayRecording } from '#cli/testing/runs/recording'
import { createClusterForReplay } from '#cli/testing/runs/recording-setup'
import type { Cluster } from '#runtime/cluster/cluster'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const beside = (path: string): string => fileURLToPath(new URL(path, import.meta.url))
const inProject = (file: string): string => beside(`project/${file}`)
const directory = createTempDirectory()

interface StoredRecording {
  readonly file: string
  /** The file of the recorded test. */
  readonly code?: string
  /** Whether the cluster itself needs that file, for a controller. */
  readonly needsCode?: true
  readonly failure?: string
  /** An object that the run changed, and the command or component that `why` must name. */
  readonly why: readonly [object: string, cause: string]
  readonly expectObjects: (cluster: Cluster) => void
}

const listConfigMaps = (cluster: Cluster) =>
  Object.fromEntries(
    cluster
      .get('configmaps')
      .filter(({ metadata }) => metadata.namespace === 'default' && metadata.name !== 'kube-root-ca.crt')
      .map(({ metadata, data }) => [metadata.name, data ?? {}]),
  )

const WITHOUT_NODES = {
  code: 'without-nodes.ts',
  failure: 'always: there are no settings',
  why: ['configmap/settings', 'kubectl create configmap settings'],
  expectObjects: (cluster) =>
    expect(listConfigMaps(cluster)).toEqual({ earlier: { colour: 'red' }, settings: { colour: 'blue' } }),
} satisfies Omit<StoredRecording, 'file'>

const RECORDINGS: readonly StoredRecording[] = [
  { file: 'without-nodes.json', ...WITHOUT_NODES },
  { file: 'token.txt', ...WITHOUT_NODES },
  {
    file: 'with-nodes.json',
    code: 'with-nodes.ts',
    failure: 'always: web has at most one ready pod',
    why: ['deployment/web', 'kubectl scale deployment/web'],
    expectObjects: (cluster) => {
      expect(cluster.deployment('web').readyReplicas).toBe(2)
      expect(cluster.pods().map(({ phase }) => phase)).toEqual(['Running', 'Running'])
    },
  },
  {
    file: 'with-faults.json',
    code: 'with-faults.ts',
    failure: 'always: the node is ready',
    why: ['node/node-1', 'lost power'],
    expectObjects: (cluster) => {
      expect(cluster.node('node-1').ready).toBe(false)
      expect(cluster.pods()).toHaveLength(1)
    },
  },
  {
    file: 'searched.json',
    code: 'searched.ts',
    needsCode: true,
    failure: 'eventually: both copies exist',
    why: ['configmap/first', 'copier'],
    expectObjects: (cluster) => expect(listConfigMaps(cluster)).toEqual({ first: {} }),
  },
  {
    file: 'model.json',
    code: 'model.ts',
    failure: 'eventually: absent',
    why: ['configmap/settings', 'kubectl create configmap settings'],
    expectObjects: (cluster) => expect(listConfigMaps(cluster)).toEqual({ settings: { colour: 'blue' } }),
  },
  {
    file: 'manifests.json',
    failure: 'Deployment default/web: 0/1 available',
    why: ['deployment/web', 'Insufficient cpu'],
    expectObjects: (cluster) => expect(cluster.pods().map(({ phase }) => phase)).toEqual(['Pending']),
  },
  {
    file: 'check.json',
    failure: 'cannot be evicted',
    why: ['deployment/web', 'kubectl'],
    expectObjects: (cluster) => {
      expect(cluster.get('poddisruptionbudgets', 'web')?.status?.disruptionsAllowed).toBe(0)
      expect(cluster.get('nodes').filter(({ spec }) => spec?.unschedulable)).toHaveLength(1)
    },
  },
  {
    file: 'serve.json',
    why: ['deployment/web', 'deployment-controller'],
    expectObjects: (cluster) => {
      expect(listConfigMaps(cluster)).toEqual({ settings: { colour: 'blue' } })
      expect(cluster.deployment('web').readyReplicas).toBe(1)
    },
  },
]

describe.each(readdirSync(beside('files')))('the files of %s', (release) => {
  const stored = (file: string): string => beside(`files/${release}/${file}`)

  describe.each(RECORDINGS)('$file', (recording) => {
    const { file, code, needsCode, failure, why, expectObjects } = recording
    const source = file === 'token.txt' ? readFileSync(stored(file), 'utf8') : stored(file)
    const withCode = code === undefined ? [source] : [source, inProject(code)]
    const paths = needsCode ? withCode : [source]

    test('replay gives the recorded verdict', async () => {
      const { code, out, err } = await runCliCommand(replayCommand(), ...withCode)
      expect(out + err).toContain(failure ?? 'the run was repeated')
      expect(code).toBe(failure === undefined ? 0 : 1)
    })

    test('the run ends with the recorded objects', async () => {
      const opened = await recordInput(paths, {})
      const cluster = await createClusterForReplay(opened.recording.setting, paths[1], undefined)
      replayRecording(cluster.system, opened.recording)
      expectObjects(cluster)
    })

    test('why and draw show the run', async () => {
      const [object, cause] = why
      const explanation = await runCliCommand(whyCommand(), object, ...paths)
      expect(explanation).toMatchObject({ code: 0, out: expect.stringContaining(cause) })
      const picture = await runCliCommand(drawCommand(), ...paths, '--object', object, '--format', 'mermaid')
      expect(picture).toMatchObject({ code: 0, out: expect.stringContaining(basename(object)) })
    })
  })

  test('the data directory has its objects, and the files of its volume', async () => {
    const dataDir = join(directory, release)
    mkdirSync(dataDir)
    for (const file of readdirSync(stored('data')))
      writeFileSync(join(dataDir, basename(file, '.gz')), gunzipSync(readFileSync(stored(`data/${file}`))))
    const { cluster, close } = await startServer({ dataDir, speed: 'paused' })
    onTestFinished(close)
    cluster.run('30s')
    cluster.waitForReady()
    expect(listConfigMaps(cluster)).toEqual({ settings: { colour: 'blue' } })
    expect(cluster.get('persistentvolumeclaims', 'data-db-0')?.status?.phase).toBe('Bound')
    expect(cluster.pod('db-0').object?.status?.containerStatuses).toMatchObject([{ restartCount: 1, ready: true }])
    expect(cluster.exec('db-0', 'cat /data/rows/1').stdout).toBe('first row\n')
    const ignored = readFileSync(join(dataDir, '.gitignore'), 'utf8').split('\n')
    expect(ignored).toEqual(expect.arrayContaining(readdirSync(dataDir).map((file) => `/${file}`)))
  })

  test('the config file has all its settings', async () => {
    const file = stored('orrery.config.yaml')
    expect((await readConfigFile(file)).values).toMatchObject({
      nodes: 2,
      kubernetesVersion: '1.33',
      images: [{ image: 'busybox' }],
      warnings: { 'unused-profile': 'off' },
      check: { failOn: 'warning', experiments: ['drain'], suppress: [{ object: 'StatefulSet/default/db' }] },
    })
    const checked = await runCliCommand(checkCommand(), inProject('database.yaml'), '--config', file)
    expect(checked).toMatchObject({ code: 0, out: expect.stringMatching(/^PASS .* 2 experiments/m) })
  })

  test('the file of --accepted accepts its finding', async () => {
    const search = [inProject('searched.ts'), '--systematic', '--depth', '1', '--budget', '3']
    const accepted = await runCliCommand(testCommand(), ...search, '--accepted', stored('accepted.yaml'))
    expect(accepted).toMatchObject({ code: 0, out: expect.stringContaining('The controller is being rewritten.') })
  })
})

test.each(readdirSync(beside('baselines')))('the baseline %s is whole, and its entries still match', async (name) => {
  const project = join(directory, name)
  const file = join(project, 'orrery.baseline.yaml')
  cpSync(beside('project'), project, { recursive: true })
  cpSync(beside(`baselines/${name}`), file)
  expect(readBaseline(file, false)).toMatchObject({
    experiments: ['deploy', 'drain'],
    untested: [{ object: 'Service/default/web', experiments: ['deploy'] }],
    downtime: {
      'Deployment/default/web': { drain: expect.any(Number) },
      'StatefulSet/default/db': { drain: 'until-node-returns' },
    },
  })
  const check = () => runCliCommand(checkCommand(), '--config', join(project, 'baseline-config.yaml'), '--json')
  // Release 0.2.0 gave this name to the baseline of every config file.
  const { code, ...refusal } = await check()
  expect(code).toBe(2)
  expect(refusal.out + refusal.err).toMatch(/git mv \S*orrery\.baseline\.yaml\S* \S*baseline-config\.baseline\.yaml/)
  renameSync(file, join(project, 'baseline-config.baseline.yaml'))
  const { out } = await check()
  // A later release may have new rules, so the check need not pass.
  const accepted = { object: 'Deployment/default/web', cause: 'missing-topology', detail: 'rack', status: 'existing' }
  expect(JSON.parse(out).findings).toContainEqual(expect.objectContaining(accepted))
})
