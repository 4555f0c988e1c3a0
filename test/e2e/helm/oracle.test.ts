/**
 * The real Helm, acting on a served cluster, is the oracle of `cluster.helm`. After each command of a generated sequence,
 * both must agree on its outcome, the objects, the order of hooks, the history and the logs of tests.
 * Repeat sequences with `ORRERY_HELM_SEEDS=3,17 npm test -- helm/oracle`.
 */
import { execFile } from 'node:child_process'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join, resolve as resolvePath } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { loadConfig } from '#cli/public-api/node'
import { LAST_APPLIED_ANNOTATION } from '#machines/kubectl/apply-patch'
import type { ApiObject, Secret } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { splitWords } from '#runtime/cluster/commands/split-words'
import { createCluster } from '#runtime/cluster/create'
import type { Release } from '#runtime/cluster/helm/storage'
import { createTempDirectory } from '#test/support/cli'
import { useHelm } from '#test/support/helm'
import { KubectlSession } from '#test/support/kubectl/session'
import { IS_SOAK, sampleRows, soakRows, takeTurns } from '#test/support/soak'
import { FIXED_SEQUENCES, generateSequence, PIPELINE_SEQUENCE, REPEATED_OBJECT_SEQUENCE } from './sequences.ts'

const ALL_SEEDS = Array.from({ length: 100 }, (_, i) => i + 1)
const CHOSEN_SEEDS = process.env['ORRERY_HELM_SEEDS']?.split(',').map(Number)
const directory = createTempDirectory()
const OPTIONS = { nodes: 1 }
/** Lets pods and Jobs end, so that the next command finds the same state although the real Helm was slower. */
const SETTLE_TIME = '1m'
/** Helm writes the objects of one kind concurrently, so only the hooks and one Deployment have a fixed place. */
const ORDERED_KEY = /\/(?:configmaps|jobs|deployments)[^/]*\/default\/(hook-.*|web)$/

function describeObject(object: ApiObject): unknown {
  const { metadata, spec, data } = object as ApiObject & { spec?: object; data?: object }
  const { name, labels = {}, annotations, managedFields = [] } = metadata
  const { 'app.kubernetes.io/managed-by': managedBy } = labels
  const writes = managedFields.filter(({ manager }) => manager === 'helm').map(({ operation }) => operation)
  // The server derives the others from the object's UID or its order of creation.
  const stableSpec = object.kind === 'Job' ? undefined : { ...spec, clusterIP: undefined, clusterIPs: undefined }
  return { kind: object.kind, name, managedBy, annotations, writes, spec: stableSpec, data }
}

function describeRevision({ data }: Secret): string {
  const archive = Buffer.from(atob(data?.['release'] ?? ''), 'base64')
  const { version, info, hooks = [] }: Release = JSON.parse(gunzipSync(archive).toString())
  const phases = hooks.map(({ name, last_run }) => `${name}=${last_run?.phase}`)
  // The wording of the error after the colon is our own.
  return `${version} ${info.status} (${info.description.split(':')[0]}) ${phases.join(' ')}`
}

/** Returns a function that lets the cluster settle, and describes it and what has happened since the last call. */
function observe(cluster: Cluster) {
  const order: string[] = []
  let { revision } = cluster.reader
  const collectChanges = (): void => {
    for (const { kv, prev } of cluster.reader.listChangesAfter(revision)) {
      const name = ORDERED_KEY.exec(kv.key)?.[1]
      if (name === undefined) continue
      if (prev === undefined) order.push(`ADDED ${name}`)
      else if (kv.version === 0) order.push(`DELETED ${name}`)
    }
    revision = cluster.reader.revision
  }
  // A minute of the real Helm is half an hour here, in which etcd compacts its history. So read it at every request.
  cluster.system.observers.operations.subscribe(collectChanges)
  return (hasSucceeded: boolean, stdout = '', stderr = '') => {
    cluster.run(SETTLE_TIME)
    const resources = ['configmaps', 'services', 'deployments', 'statefulsets', 'daemonsets', 'jobs']
    if (cluster.exists('crd', 'widgets.example.com')) resources.push('widgets.example.com')
    const objects = resources.flatMap((resource) => cluster.get(resource, { namespace: 'default' }))
    collectChanges()
    return {
      hasSucceeded,
      errorPrefix: /^Error: ([A-Z]+ FAILED)/m.exec(stderr)?.[1],
      isInstalling: stdout.includes('Installing it now'),
      logs: /\n*POD LOGS: .*/s.exec(stdout)?.[0],
      order: order.splice(0),
      history: cluster.get('secrets', { namespace: 'default' }).map(describeRevision),
      objects: objects.filter(({ metadata }) => !metadata.name.startsWith('kube')).map(describeObject),
    }
  }
}

function runRealHelm(
  { folder }: KubectlSession,
  args: readonly string[],
): Promise<{ realError: string | undefined; stdout: string }> {
  const env = { PATH: process.env['PATH'], HOME: folder, KUBECONFIG: join(folder, 'kubeconfig') }
  return new Promise((resolve) =>
    execFile('helm', args, { env }, (error, stdout) => resolve({ realError: error?.message, stdout })),
  )
}

/** A release of the config file keeps kubectl's annotation, and with Helm 3 its field manager too. */
const omitKubectlTraces = (state: object): object =>
  JSON.parse(JSON.stringify(state), (key, value) =>
    [LAST_APPLIED_ANNOTATION, 'writes'].includes(key) ? undefined : value,
  )

/**
 * Returns the first command after which the two differ, if any.
 *
 * @param shortTimeout The real Helm's `--timeout` for a command that has timed out in the simulator.
 * @param configured The manifests of a config file, which the simulator applies in place of the first command.
 */
async function findDifference(lines: readonly string[], shortTimeout: string, configured?: readonly ApiObject[]) {
  const cluster = createCluster(OPTIONS)
  const session = await KubectlSession.start('30x', OPTIONS)
  try {
    const [describeSimulated, describeReal] = [observe(cluster), observe(session.cluster)]
    for (const [index, line] of lines.entries()) {
      const [program, ...args] = splitWords(line)
      if (program === 'kubectl') {
        for (const each of [cluster, session.cluster]) each.kubectl.attempt(args)
        continue
      }
      const startMs = cluster.now
      const isConfigured = index === 0 && configured !== undefined
      if (isConfigured) cluster.apply(configured)
      const result = cluster.helm.attempt(isConfigured ? 'status app' : [...args, '--timeout=2m'])
      const hasTimedOut = cluster.now - startMs >= 120_000
      // Validation is left to the server either way, and the OpenAPI documents take most of a command's time.
      const flags = ['install', 'upgrade'].includes(args[0] ?? '') ? ['--disable-openapi-validation'] : []
      const { realError, stdout } = await runRealHelm(session, [
        ...args,
        ...flags,
        `--timeout=${hasTimedOut ? shortTimeout : '90s'}`,
      ])
      const states = [
        describeSimulated(result.exitCode === 0, result.stdout, result.stderr),
        describeReal(realError === undefined, stdout, realError),
      ]
      const [simulated, real] = configured === undefined ? states : states.map(omitKubectlTraces)
      if (isDeepStrictEqual(simulated, real)) continue
      const message = [...lines.slice(0, index + 1), `Simulated: ${result.stderr}`, `Real: ${realError}`].join('\n')
      return { simulated, real, message, hasTimedOut }
    }
    return undefined
  } finally {
    session.end()
  }
}

async function expectAgreement(lines: readonly string[], configured?: readonly ApiObject[]): Promise<void> {
  let difference = await findDifference(lines, '3s', configured)
  // The real Helm's timeout is in real time, so on a busy machine it can also strike a step that would have ended.
  if (difference?.hasTimedOut) difference = await findDifference(lines, '20s', configured)
  expect(difference?.simulated, difference?.message).toEqual(difference?.real)
}

test('the order of hooks outlasts the compaction of etcd', (context) => {
  useHelm(context, 4)
  const cluster = createCluster(OPTIONS)
  const describeCluster = observe(cluster)
  cluster.helm('install app test/e2e/helm/oracle-chart')
  cluster.system.run(cluster.now + 660_000)
  expect(describeCluster(true).order).toEqual([
    'ADDED hook-b',
    'ADDED hook-a',
    'ADDED web',
    'DELETED hook-b',
    'ADDED hook-b',
    'ADDED hook-pass',
    'DELETED hook-a',
    'ADDED hook-a',
  ])
})

const INVALID_FIRST_UPGRADE = 'helm upgrade -i app test/e2e/helm/oracle-chart --no-hooks --set name=Invalid_Name'
const SEQUENCES_FOR_BOTH = Object.entries({
  'the flags of a pipeline': PIPELINE_SEQUENCE,
  'a repeated object': REPEATED_OBJECT_SEQUENCE,
  'a failed first upgrade --install': [INVALID_FIRST_UPGRADE, INVALID_FIRST_UPGRADE],
})

// In CI, the two versions share the sequences.
describe.for([3, 4] as const)('Helm %i', (major) => {
  const seeds = CHOSEN_SEEDS ?? sampleRows(ALL_SEEDS, major === 3 ? 1 : 0)
  test.for(seeds)('agrees with the real one on sequence %i', async (seed, context) => {
    useHelm(context, major)
    await expectAgreement(generateSequence(seed, major))
  })

  const fixed = [...takeTurns(SEQUENCES_FOR_BOTH, major, 2), ...soakRows(...Object.entries(FIXED_SEQUENCES))]
  test.for(fixed)('agrees with the real one on %s', async ([, lines], context) => {
    useHelm(context, major)
    await expectAgreement(lines)
  })

  test.runIf(IS_SOAK || major === 4)('agrees with the real one on a chart in the config file', async (context) => {
    useHelm(context, major)
    const chart = resolvePath('test/e2e/helm/oracle-chart')
    const set = ['testPods=echo', 'mark=a']
    const folder = mkdtempSync(join(directory, 'project-'))
    writeFileSync(join(folder, 'orrery.config.yaml'), JSON.stringify({ manifests: [chart], release: 'app', set }))
    const { manifests } = await loadConfig(folder)
    const lines = [
      `helm install app ${chart} --set ${set.join()}`,
      'helm test app --logs',
      'kubectl scale deployment/web --replicas=3',
      `helm upgrade app ${chart} --reuse-values --set name=second,service=false`,
      'helm rollback app 1',
      'helm uninstall app',
    ]
    await expectAgreement(lines, manifests)
  })
})
