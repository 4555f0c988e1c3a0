/** Setting up in one line: paths in `apply`, the cluster options `manifests` and `namespace`, and a model's `cluster`. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createMachine } from 'xstate'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { setInputFileListener } from '#cli/common/input-files'
import { restoreConfigCode } from '#cli/input/config'
import { readManifestsOfPaths } from '#cli/input/test-manifests'
import { loadManifests } from '#cli/public-api/node'
import { isModel } from '#cli/testing/test-files/test-file'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { runKubectl } from '#runtime/cluster/commands/run-kubectl'
import { createCluster } from '#runtime/cluster/create'
import { InvalidManifestError } from '#runtime/cluster/install/invalid-manifest-error'
import { isManifestPath, setManifestReader } from '#runtime/cluster/install/manifest-paths'
import { readManifestsToApply } from '#runtime/cluster/install/read-manifests'
import { getDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import { runModel } from '#runtime/public-api/testing'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { createScenarioUnderTest } from '#runtime/testing/search/systematic/system-under-test'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { useHelm, writeChartOf } from '#test/support/helm'
import { hasKubectl } from '#test/support/kubectl/session'
import { skipUnlessInstalled } from '#test/support/prerequisites'

const directory = createTempDirectory()

function write(name: string, text: string): string {
  const file = join(directory, name)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
  return file
}

const toObject = (name: string, namespace?: string) =>
  ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, labels: { app: 'test' }, namespace } }) as const
const toYaml = (name: string, namespace?: string): string => `# YAML\n${JSON.stringify(toObject(name, namespace))}\n`

/** Lists the ConfigMaps of these tests as `namespace/name`. */
const listApplied = ({ reader }: Cluster): string[] =>
  reader
    .list('configmaps')
    .filter(({ metadata }) => metadata.labels?.['app'] === 'test')
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`)

const FILE_A = write('k8s/a.yaml', toYaml('a'))
write('k8s/nested/b.yaml', toYaml('b'))
const FILE_C = write('c.yaml', toYaml('c'))
const FOLDER = join(directory, 'k8s')
const WEB = write(
  'web.yaml',
  `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: nginx }] }`,
)

const plain = createCluster({ nodes: 1 })
const shop = createCluster({ nodes: 1, namespace: 'shop' })

describe('a path or YAML', () => {
  test.for([
    ['k8s/', true],
    ['web.yaml', true],
    ['C:\\my files\\web.yaml', true],
    ['kind:Pod', true],
    ['a{b}', true],
    ['kind: Pod', false],
    ['k8s/\n', false],
    ['{"kind":"Pod"}', false],
    ['', false],
  ] as const)('%j is a path: %s', ([text, isPath]) => {
    expect(isManifestPath(text)).toBe(isPath)
  })

  const INPUTS: readonly [string, NonNullable<ClusterOptions['manifests']>, string[]][] = [
    ['a file', FILE_A, ['a']],
    ['a relative path', relative(process.cwd(), FILE_A), ['a']],
    ['a URL', pathToFileURL(FILE_A), ['a']],
    ['a folder', FOLDER, ['a', 'b']],
    ['several paths', [FOLDER, FILE_C], ['a', 'b', 'c']],
    ['text', toYaml('a'), ['a']],
    ['several texts', [toYaml('a'), toYaml('b')], ['a', 'b']],
    ['paths and texts', [toYaml('d'), FOLDER, toYaml('e'), pathToFileURL(FILE_C)], ['a', 'b', 'c', 'd', 'e']],
    ['objects', [toObject('a'), toObject('b')], ['a', 'b']],
  ]
  test.for(INPUTS)('apply and the option manifests take %s', ([, manifests, names]) => {
    const expected = names.map((name) => `shop/${name}`)
    const cluster = shop.fork()
    cluster.apply(manifests)
    expect(listApplied(cluster)).toEqual(expected)
    expect(listApplied(createCluster({ nodes: 1, namespace: 'shop', manifests }))).toEqual(expected)
  })

  test('apply takes a kustomization', (context) => {
    skipUnlessInstalled(context, 'kubectl', hasKubectl())
    write('overlay/a.yaml', toYaml('a'))
    const cluster = shop.fork()
    cluster.apply(dirname(write('overlay/kustomization.yaml', 'resources: [a.yaml]\nnamePrefix: x-')))
    expect(listApplied(cluster)).toEqual(['shop/x-a'])
  })

  test.for<[string, () => unknown, string]>([
    ['a missing path', () => 'k9s/', 'k9s/: no such file or folder. A path is relative to the working directory.'],
    ['a malformed file', () => write('bad.yaml', 'kind: Pod\n'), 'bad.yaml:1:1: apiVersion is missing'],
    ['a promise', () => loadManifests(FILE_A), 'got a promise'],
    ['a promise in a list', () => [loadManifests(FILE_A)], 'got a promise'],
    ['paths among objects', () => [FILE_A, toObject('b')], 'cannot mix objects with paths or YAML text'],
    ['texts among objects', () => [toYaml('a'), toObject('b')], 'cannot mix objects with paths or YAML text'],
    ['a malformed text in a list', () => [FILE_A, 'kind: Pod'], 'manifest[1]:1:1: apiVersion is missing'],
    ['a list of blank texts', () => ['', '# nothing\n'], 'no objects passed to apply'],
    ['standard input', () => '-', "loadManifests('-')"],
  ])('apply and the option manifests refuse %s', ([, create, message]) => {
    expect(() => plain.fork().apply(create() as never)).toThrow(message)
    expect(() => createCluster({ nodes: 1, manifests: create() as never })).toThrow(message)
  })

  test('a list of paths and texts keeps its order, and its own definition of the Namespace', () => {
    const namespace = '{ apiVersion: v1, kind: Namespace, metadata: { name: team } }'
    const list = (input: readonly string[]) =>
      readManifestsToApply(input, plain.reader.profile, { namespace: 'team' }).map(
        ({ object, source }) => `${object.metadata.name} ${basename(source?.file ?? 'placeholder')}`,
      )
    expect(list([toYaml('x'), FILE_A, toYaml('y')])).toEqual([
      'team placeholder',
      'x manifest[0]',
      'a a.yaml',
      'y manifest[2]',
    ])
    expect(list([FILE_A, namespace, FILE_C])).toEqual(['a a.yaml', 'team manifest[1]', 'c c.yaml'])
  })

  test('an item of a list can use the CRD of an earlier item', () => {
    const crd = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: widgets.example.com }
spec:
  group: example.com
  scope: Cluster
  names: { kind: Widget, plural: widgets }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]`
    const widget = '{ apiVersion: example.com/v1, kind: Widget, metadata: { name: a } }'
    for (const input of [
      [crd, widget],
      [write('crd.yaml', crd), widget],
      [crd, write('widget.yaml', widget)],
    ]) {
      const cluster = plain.fork()
      cluster.apply(input)
      expect(cluster.kubectl('get widgets -o name')).toBe('widget.example.com/a\n')
    }
  })

  test('a browser takes a list of texts, and refuses a path', () => {
    setManifestReader(undefined)
    onTestFinished(() => setManifestReader(readManifestsOfPaths))
    expect(() => plain.fork().apply(FILE_A)).toThrow('only Node.js has files')
    const cluster = plain.fork()
    expect(() => cluster.apply([toYaml('c'), FILE_A])).toThrow('only Node.js has files')
    cluster.apply([toYaml('a'), toYaml('b')])
    expect(listApplied(cluster)).toEqual(['default/a', 'default/b'])
  })

  test('a path is read again only if a file has changed, and is an input of every test that applies it', () => {
    const file = write('changing/a.yaml', toYaml('a'))
    const read = () => readManifestsOfPaths([dirname(file)], plain.reader.profile, 'default')
    const listNames = () => read().map(({ object }) => object.metadata.name)
    const first = read()
    const inputs: string[] = []
    setInputFileListener((path) => inputs.push(path))
    onTestFinished(() => setInputFileListener(undefined))
    expect(read()).toBe(first)
    expect(inputs).toContain(file)
    writeFileSync(file, toYaml('z'))
    expect(listNames()).toEqual(['z'])
    write('changing/b.yaml', toYaml('b'))
    expect(listNames()).toEqual(['z', 'b'])
  })
})

describe('the namespace of an object', () => {
  const TWO = write('two.yaml', `${toYaml('free')}---\n${toYaml('named', 'default')}`)

  test.for([
    { cluster: undefined, load: undefined, apply: undefined, expected: 'default' },
    { cluster: undefined, load: undefined, apply: 'x', expected: 'x' },
    { cluster: 'shop', load: undefined, apply: undefined, expected: 'shop' },
    { cluster: 'shop', load: undefined, apply: 'default', expected: 'default' },
    { cluster: 'shop', load: 'y', apply: undefined, expected: 'y' },
    { cluster: 'shop', load: 'y', apply: 'x', expected: 'x' },
  ])('is $expected with $cluster for the cluster, $load for loadManifests and $apply for apply', async (row) => {
    const loaded = await loadManifests(TWO, { namespace: row.load })
    const inputs = row.load === undefined ? [loaded, structuredClone(loaded), TWO] : [loaded]
    for (const input of inputs) {
      const cluster = (row.cluster === undefined ? plain : shop).fork()
      cluster.apply(input, { namespace: row.apply })
      expect(listApplied(cluster).sort()).toEqual([`${row.expected}/free`, 'default/named'].sort())
    }
  })

  test('a loaded object keeps its file and line in another namespace', async () => {
    const loaded = await loadManifests(write('rejected.yaml', toYaml('Not_A_Name')))
    expect(() => shop.fork().apply(loaded)).toThrow('rejected.yaml:2:')
  })

  test('a chart is rendered for the namespace that it is applied to, or else refused', async (context) => {
    useHelm(context, 4)
    const chart = writeChartOf(directory, [toObject('in-{{ .Release.Namespace }}')])
    const cluster = shop.fork()
    const loaded = await loadManifests(chart)
    const refusal = 'was rendered for the namespace "default", so it cannot be applied to'
    expect(() => cluster.apply(loaded)).toThrow(`${refusal} "shop"`)
    expect(() => plain.fork().apply(loaded, { namespace: 'x' })).toThrow(InvalidManifestError)
    cluster.apply(loaded, { namespace: 'default' })
    cluster.apply(await loadManifests(chart, { namespace: 'x' }))
    cluster.apply(chart)
    expect(listApplied(cluster)).toEqual(['default/in-default', 'shop/in-shop', 'x/in-x'])
  })
})

describe('the option namespace', () => {
  const CALLS: Record<string, (cluster: Cluster) => unknown> = {
    'a command line': (cluster) => cluster.kubectl('apply -f -', { stdin: toObject('a') }),
    'kubectl.request': (cluster) => cluster.kubectl.request({ verb: 'create', resource: 'cm', body: toObject('a') }),
    runKubectl: (cluster) => {
      cluster.spawn(
        createMachine({
          id: 'own',
          invoke: { src: runKubectl, input: { command: 'apply -f -', stdin: toObject('a') } },
        }),
      )
      cluster.run('1s')
    },
    "the inspector's editor": (cluster) => {
      cluster.kubectl.runner.start({ command: 'apply', objects: cluster.read(toYaml('a')) })
      cluster.run('1s')
    },
  }
  test.for(Object.entries(CALLS))('is the default of %s', ([, call]) => {
    const cluster = shop.fork()
    call(cluster)
    expect(listApplied(cluster)).toEqual(['shop/a'])
  })

  test('is the default of Helm', (context) => {
    useHelm(context, 4)
    const cluster = shop.fork()
    cluster.helm(['install', 'app', writeChartOf(directory, [toObject('a')])])
    expect(listApplied(cluster)).toEqual(['shop/a'])
  })

  test("is the default of kubectl's methods, and gives way to a flag and to the context", () => {
    const cluster = shop.fork()
    cluster.apply([toObject('a'), toObject('a', 'default'), toObject('b'), toObject('b', 'default')])
    cluster.kubectl.delete('configmap/a')
    cluster.kubectl.delete('configmap/b', { namespace: 'default' })
    expect(listApplied(cluster)).toEqual(['default/a', 'shop/b'])
    cluster.kubectl('config set-context --current --namespace=default')
    expect(cluster.kubectl('get configmaps -l app=test -o name')).toBe('configmap/a\n')
  })

  test('accepts a pod at once, and lets the manifests define the Namespace without a warning', () => {
    expect(shop.fork().kubectl('run a --image=nginx')).toBe('pod/a created\n')
    const manifests = '{ apiVersion: v1, kind: Namespace, metadata: { name: shop, labels: { team: a } } }'
    const cluster = createCluster({ nodes: 1, namespace: 'shop', manifests })
    cluster.apply(FILE_A)
    expect(cluster.reader.find('namespaces', 'shop')?.metadata.labels).toMatchObject({ team: 'a' })
    expect(cluster.kubectl.runner.warnings.size).toBe(0)
  })
})

describe('the options manifests and namespace', () => {
  test('are operations of the recording, so a replay and a rewind need no files', () => {
    const manifests = write('gone.yaml', toYaml('a'))
    const cluster = createCluster({ nodes: 1, namespace: 'shop', manifests })
    cluster.run('2s')
    rmSync(manifests)
    const { recording } = cluster
    expect(recording.setting).toEqual(plain.options)
    const replayed = createCluster(recording.setting)
    expect(listApplied(replayed)).toEqual([])
    replayRecording(replayed.system, recording)
    for (const copy of [replayed, cluster.rewind('-1s')]) {
      expect(listApplied(copy)).toEqual(['shop/a'])
      expect(getDefaultNamespace(copy.system)).toBe('shop')
    }
  })

  test("are not stored in a scenario's replay file", async () => {
    const manifests = write('cli/app.yaml', toYaml('a'))
    const file = write(
      'cli/scenario.ts',
      `import { scenario } from 'kube-orrery'
      export default scenario('a', { nodes: 1, namespace: 'shop', manifests: ${JSON.stringify(manifests)} }, (s) => {
        s.assert(s.kubectl('get configmap a -o name') === 'another name')
      })`,
    )
    const { out } = await runCliCommand(runCommand(), file)
    const recording = /replay (\S+\.json)/.exec(out)?.[1] ?? expect.unreachable(out)
    expect(JSON.parse(readFileSync(recording, 'utf8')).setting).not.toHaveProperty('manifests')
    const withInput = await runCliCommand(runCommand(), FILE_C, file)
    expect(withInput.err).toContain('Add --namespace shop')
    const withOther = await runCliCommand(runCommand(), FILE_C, file, '--namespace', 'other')
    expect(withOther).toMatchObject({ code: 2, err: expect.stringContaining('"other". Write --namespace shop') })
    const withSame = await runCliCommand(runCommand(), FILE_C, file, '--namespace', 'shop')
    expect(withSame.out, withSame.err).toContain('of simulated time')
    rmSync(manifests)
    const replay = await runCliCommand(replayCommand(), recording)
    expect(replay.out, replay.err).toContain('of simulated time')
  })

  test('are not taken from a forged recording', () => {
    expect(restoreConfigCode({ nodes: 1, manifests: '/etc', namespace: 'a' }, undefined)).toEqual({ nodes: 1 })
  })

  test('are part of the run of a scenario, and are carried out once', () => {
    const options = { nodes: 1, namespace: 'shop', manifests: FILE_A }
    const seen: string[][] = []
    const test = scenario('a', options, ({ cluster }) => void seen.push(listApplied(cluster)))
    const before = ({ cluster }: { cluster: Cluster }) => void seen.push(listApplied(cluster))
    runScenario(test, { before })
    createScenarioUnderTest(test, 42).run({ before }).next()
    expect(seen.splice(0)).toEqual([[], ['shop/a'], [], ['shop/a']])

    const cluster = createCluster(options)
    cluster.kubectl('delete configmap a')
    runScenario(test, { cluster })
    expect(seen).toEqual([[]])
  })

  test.for([
    ['ready: false', (options: object) => createCluster({ ...options, ready: false }), 'remove "ready: false"'],
    [
      'a manifest check',
      (cluster: object) => checkManifests(toYaml('a'), { cluster }),
      'installs the manifests itself',
    ],
  ] as const)('are refused with %s', ([, call, message]) => {
    expect(() => call({ namespace: 'shop' })).toThrow(message)
    expect(() => call({ manifests: FILE_A })).toThrow(message)
  })
})

describe("a model's option cluster", () => {
  const options = { nodes: 1, namespace: 'shop', manifests: WEB }
  const isAvailable = ({ reader }: Cluster): boolean =>
    Object(reader.find('deployments.apps', 'web', 'shop')).status?.availableReplicas === 1
  const model = {
    machine: createMachine({ id: 'web', initial: 'up', states: { up: { on: { stop: 'down' } }, down: {} } }),
    events: { stop: (cluster: Cluster) => cluster.kubectl('scale deployment/web --replicas=0') },
    states: { up: isAvailable, down: (cluster: Cluster) => !isAvailable(cluster) },
    always: { available: isAvailable },
    stableFor: '1s',
    lookAhead: 0,
  } as const

  test('starts the always conditions once the initial state holds, unlike setup', async () => {
    const withOption = await runModel({ ...model, cluster: options })
    expect(withOption.failures).toMatchObject([{ kind: 'always' }])
    expect(withOption.failures[0]?.details.join('\n')).toContain('1. stop')
    const withSetup = await runModel({ ...model, setup: () => createCluster(options) })
    expect(withSetup.failures).toMatchObject([{ kind: 'always' }])
    expect(withSetup.failures[0]?.details.join('\n')).not.toContain('1. stop')
  })

  test('gives the functions a cluster, and the command line recognizes the model', async () => {
    const verdict = await runModel({
      ...model,
      cluster: options,
      events: { stop: (cluster) => cluster.kubectl('scale deployment/web --replicas=0') },
      states: { up: (cluster) => isAvailable(cluster), down: (cluster) => !isAvailable(cluster) },
      always: { 'time runs': (cluster) => cluster.now > 0 },
    })
    expect(verdict.ok).toBe(true)
    expect(isModel({ ...model, cluster: options })).toBe(true)
  })

  test.for([
    ['both cluster and setup', { cluster: options, setup: () => plain.fork() }, 'Remove setup'],
    ['neither', {}, 'nothing creates the system under test'],
    [
      'a misspelt option',
      { cluster: { manifest: WEB } },
      'cluster: manifest: unknown field; did you mean "manifests"?',
    ],
    ['a cluster in place of options', { cluster: plain }, 'setup: () => base.fork()'],
  ] as const)('refuses %s', async ([, given, message]) => {
    await expect(runModel({ ...model, ...(given as object) })).rejects.toThrow(message)
  })
})

test.for(['apply', 'create'])('kubectl.%s is refused with the command line', (verb) => {
  expect(() => Reflect.get(plain.kubectl, verb)(toYaml('a'))).toThrow(`kubectl('${verb} -f -', { stdin: manifests })`)
})
