/** What `cluster.helm` does beyond the real Helm. test/e2e/helm/oracle.test.ts compares the rest with the real one. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { filterText } from '#cli/output/filter'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { listChanges } from '#runtime/inspection/changes/changes'
import { runTest } from '#runtime/testing/engine/run'
import { observeActions } from '#runtime/testing/engine/script/actions'
import { judge } from '#runtime/testing/engine/verdict'
import { createTempDirectory } from '#test/support/cli'
import { useHelm } from '#test/support/helm'
import { AIMED_SEQUENCES, summarize } from '#test/support/helm-sequences'
import { sampleRows, soakRows } from '#test/support/soak'

const CHART = 'docs/examples/chart'
const booted = createCluster({ nodes: 1 })

const directory = createTempDirectory()

function writeChart(files: Record<string, string>): string {
  const chart = mkdtempSync(join(directory, 'chart-'))
  for (const [name, text] of Object.entries({ 'Chart.yaml': 'apiVersion: v2\nname: app\nversion: 1.0.0', ...files })) {
    mkdirSync(dirname(join(chart, name)), { recursive: true })
    writeFileSync(join(chart, name), text)
  }
  return chart
}

const formatCrd = (
  kind: string,
  group = 'example.com',
  annotations = '{}',
): string => `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ${kind.toLowerCase()}s.${group}, annotations: ${annotations} }
spec:
  group: ${group}
  scope: Namespaced
  names: { kind: ${kind}, plural: ${kind.toLowerCase()}s }
  versions:
    - name: v1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
`

const listHistory = (cluster: Cluster): string[] =>
  cluster
    .get('secrets', { namespace: 'default' })
    .map(({ metadata: { labels } }) => `${labels?.['version']} ${labels?.['status']}`)

/** Calls `action` once, as soon as `condition` holds. */
function when(cluster: Cluster, condition: () => boolean, action: () => void): void {
  const stop = cluster.clock.addObserver(() => {
    if (!condition()) return
    stop()
    action()
  })
}

describe.for(sampleRows([4, 3] as const, 1))('Helm %i', (major) => {
  beforeEach((context) => useHelm(context, major))

  test.for(AIMED_SEQUENCES)('$name', ({ namespace, commands, expected }) => {
    const cluster = booted.fork()
    for (const args of commands) cluster.helm.attempt(args)
    expect(summarize([...cluster.get('configmaps', { namespace }), ...cluster.get('deployments', { namespace })])).toBe(
      expected,
    )
  })

  test('a command is one action, shows its pending status, and is the cause of its writes', () => {
    const cluster = booted.fork()
    const actions: string[] = []
    observeActions(cluster, (kind) => actions.push(kind))
    const statuses = new Set<string>()
    cluster.clock.addObserver(() => statuses.add(listHistory(cluster).join()))
    expect(cluster.helm(`install web ${CHART} --wait`)).toContain('STATUS: deployed\nREVISION: 1\n')
    expect([...statuses]).toEqual(['', '1 pending-install', '1 deployed'])
    expect(cluster.helm('history web')).toContain('Install complete')
    expect(actions).toEqual(['command'])
    expect(cluster.clock.checkedWaits).toBe(1)
    const changes = listChanges(cluster.history.trace())
    const creation = changes.find(
      ({ key, topic }) => key.startsWith('deployments') && key.endsWith('/web') && topic === 'create',
    )
    expect(changes[creation?.cause ?? -1]?.label).toBe(`helm install web ${CHART} --wait`)
  })

  test('a timeout says what blocked it, and hides credentials', () => {
    const line = `install web ${CHART} --set image=registry.invalid/web,db.password=hunter22 --wait --timeout 1m`
    expect(() => booted.fork().helm(line)).toThrow(
      /db.password=<redacted>.*Deployment\/default\/web did not become ready within 1m.*registry.invalid/s,
    )
  })

  test('--wait is inconclusive for a workload of the release that nothing runs', () => {
    const chart = writeChart({
      'crds/a.yaml': formatCrd('Rollout', 'argoproj.io'),
      'templates/a.yaml': `# YAML\n{ apiVersion: argoproj.io/v1, kind: Rollout, metadata: { name: app },
        spec: { template: { spec: { containers: [{ name: main, image: nginx }] } } } }`,
    })
    const cluster = booted.fork()
    const { result } = runTest(cluster, () => cluster.helm(['install', 'app', chart, '--wait']))
    expect(result.inconclusive[0]?.message).toContain('no controller runs Rollout/default/app')
    expect(cluster.helm(`install web ${CHART} --no-hooks --wait`)).toContain('STATUS: deployed')
  })

  test('a release is not ready while one of its workloads is missing', () => {
    const cluster = booted.fork()
    cluster.helm(`install web ${CHART} --no-hooks --wait`)
    expect(cluster.release('web').ready).toBe(true)
    cluster.kubectl('delete deployment/web')
    expect(() => cluster.runUntil((c) => c.release('web').ready, { within: '5s' })).toThrow(
      /missing objects = .*Deployment\/default\/web/,
    )
    cluster.helm('rollback web 1 --wait')
    expect(cluster.release('web').ready).toBe(true)
  })

  test('the last revision that a cluster can track notices a missing workload, and the next is refused', () => {
    const cluster = booted.fork()
    for (let i = 1; i < 1_000; i++) {
      const note = { do: 'note', topic: 'release-workloads', key: String(i), value: {} } as const
      cluster.system.operate({ op: 'diagnose', note })
    }
    cluster.helm(`install web ${CHART} --no-hooks --wait`)
    cluster.kubectl('delete deployment/web')
    cluster.run('1m')
    expect(cluster.release('web').ready).toBe(false)
    expect(() => cluster.helm('rollback web 1')).toThrow('at most 1000 revisions')
  })

  test('a claim that no pod uses blocks --wait, but makes the release unready only once it is deleted', () => {
    const chart = writeChart({
      'templates/a.yaml': `# YAML\n{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: data },
        spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }`,
    })
    expect(() => booted.fork().helm(['install', 'app', chart, '--wait', '--timeout=10s'])).toThrow(
      'PersistentVolumeClaim default/data',
    )
    const cluster = booted.fork()
    cluster.helm(['install', 'app', chart])
    expect(cluster.release('app').ready).toBe(true)
    cluster.kubectl('delete pvc data')
    expect(cluster.release('app').ready).toBe(false)
  })

  test('the credentials of a values file are hidden', () => {
    const file = join(directory, 'values.yaml')
    writeFileSync(file, 'smtp: [{ apiKey: Unused55abc, host: mail.example.com }]')
    const cluster = booted.fork()
    cluster.helm(['install', 'web', CHART, '--no-hooks', '-f', file])
    expect(filterText(cluster.helm('get values web'))).toMatch(/apiKey: <redacted>\s+host: mail.example.com/)
  })

  test.for([
    ['fails', 'exit 1'],
    ['times out', 'sleep 999'],
  ] as const)('a hook that %s shows the end of its log, without credentials', ([, end]) => {
    const line = `install web ${CHART} --timeout 30s --set db.password=hunter22 --set "migration=echo a; echo no hunter22; ${end}"`
    expect(() => booted.fork().helm(line)).toThrow(
      /Container migrate of Pod default\/web-migrate-\w+ last logged: a \| no <redacted>$/,
    )
  })

  test('a failed test shows the end of its log', () => {
    const cluster = booted.fork()
    cluster.helm(`install web ${CHART} --no-hooks --set replicas=0`)
    expect(() => cluster.helm('test web')).toThrow(/Container wget of Pod default\/web-test last logged: .*wget/)
  })

  test('a command of Helm that is not simulated is not taken for a misspelling', () => {
    expect(() => booted.fork().helm(`lint ${CHART}`)).toThrow('"helm lint" is not simulated; use install')
  })

  test('no request fails a few seconds after --wait, as the guide says', () => {
    const cluster = booted.fork()
    cluster.helm(`install web ${CHART} --no-hooks --wait`)
    cluster.run('5s')
    const requests = cluster.traffic('http://web')
    cluster.run('2s')
    expect(requests.failed).toBe(0)
  })

  test('a missing namespace fails, and leaves nothing', () => {
    const cluster = booted.fork()
    expect(cluster.helm.attempt(`install web ${CHART} -n missing`)).toMatchObject({ exitCode: 1, reason: 'NotFound' })
    expect(cluster.get('jobs')).toEqual([])
  })

  test('the history keeps ten revisions', () => {
    const cluster = booted.fork()
    cluster.helm(`install web ${CHART} --wait`)
    for (let i = 0; i < 10; i++) cluster.helm(`rollback web ${i + 1}`)
    expect(
      listHistory(cluster)
        .map((each) => Number.parseInt(each))
        .sort((a, b) => a - b),
    ).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10, 11])
  })

  test.for([
    ['renders', ''],
    ['renders only with a cluster', '{{ if not (lookup "v1" "Namespace" "" "default") }}{{ fail "no" }}{{ end }}'],
  ] as const)('every file of crds/ is installed for a chart that %s', ([, template]) => {
    const cluster = booted.fork()
    const chart = writeChart({
      'crds/a.yaml': `---\n# Source: other/templates/crds.yaml\n${formatCrd('Apple')}`,
      'crds/b.yaml': formatCrd('Bean'),
      'crds/c.yaml': formatCrd('Carrot'),
      'templates/a.yaml': template,
    })
    cluster.helm(['install', 'app', chart])
    const names = cluster.get('customresourcedefinitions').map(({ metadata }) => metadata.name)
    expect(names).toEqual(['apples.example.com', 'beans.example.com', 'carrots.example.com'])
  })

  test('a hook can use the CRD and the generated Secret of earlier hooks', () => {
    const hook = (weight: number) => `{ helm.sh/hook: pre-install, helm.sh/hook-weight: "${weight}" }`
    const env = '[{ name: URL, valueFrom: { secretKeyRef: { name: db, key: url } } }]'
    const chart = writeChart({
      'templates/crd.yaml': formatCrd('ExternalSecret', 'external-secrets.io', hook(1)),
      'templates/secret.yaml': `{ apiVersion: external-secrets.io/v1, kind: ExternalSecret,
        metadata: { name: db, annotations: ${hook(2)} }, spec: { dataFrom: [{}] } }`,
      'templates/pod.yaml': `{ apiVersion: v1, kind: Pod, metadata: { name: migrate, annotations: ${hook(3)} },
        spec: { restartPolicy: Never, containers: [{ name: main, image: busybox, command: [echo], env: ${env} }] } }`,
    })
    expect(booted.fork().helm(['install', 'app', chart])).toContain('STATUS: deployed')
  })

  test('a quoted value may continue in the column of its key, as in Helm', () => {
    const chart = writeChart({
      'templates/a.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\ndata:\n  text: "one\n  two"',
    })
    const cluster = booted.fork()
    cluster.helm(['install', 'app', chart])
    expect(cluster.get('configmap', 'a')?.data).toEqual({ text: 'one two' })
  })

  test('--wait goes on for a StatefulSet whose pod does not fit', () => {
    const line =
      'install app test/e2e/helm/oracle-chart --set workload=StatefulSet,cpu=999 --no-hooks --wait --timeout 1m'
    expect(booted.fork().helm.attempt(line).reason).toBe('WaitTimeout')
  })

  test.for([
    ['watcher', 0],
    ['legacy', 60],
  ] as const)('--wait=%s gives up %i s after a Job has failed', ([strategy, seconds]) => {
    const cluster = booted.fork()
    let failedAtMs = NaN
    when(
      cluster,
      () => cluster.get('jobs', { namespace: 'default' }).some(({ status }) => status?.failed),
      () => (failedAtMs = cluster.now),
    )
    const line = `install app test/e2e/helm/oracle-chart --set job=test --no-hooks --wait=${strategy} --wait-for-jobs`
    expect(cluster.helm.attempt(line).reason).toBe('CommandFailed')
    // Helm 3 polls every two seconds.
    expect(Math.floor((cluster.now - failedAtMs) / 2_000) * 2).toBe(seconds)
  })

  test('a history that was kept is superseded by an installation, and purged by a second uninstallation', () => {
    const cluster = booted.fork()
    for (let round = 0; round < 2; round++) {
      cluster.helm(`upgrade --install web ${CHART} --no-hooks`)
      cluster.helm('uninstall web --keep-history')
    }
    expect(listHistory(cluster)).toEqual(['1 superseded', '2 uninstalled'])
    expect(cluster.helm.attempt('uninstall web --keep-history').stderr).toContain('already deleted')
    cluster.helm('uninstall web')
    expect(cluster.release('web').status).toBeUndefined()
  })

  test('a rollback that fails supersedes the last revision only if a write has failed', () => {
    const cluster = booted.fork()
    const deploy = 'upgrade --install web test/e2e/helm/oracle-chart --no-hooks'
    cluster.helm(`${deploy} --set image=registry.invalid/web`)
    cluster.helm(deploy)
    expect(cluster.helm.attempt('rollback web 1 --wait --timeout 10s').reason).toBe('WaitTimeout')
    expect(listHistory(cluster)).toEqual(['1 superseded', '2 deployed', '3 failed'])
    cluster.kubectl('scale deployment/web --replicas=3')
    expect(cluster.helm.attempt('rollback web 2').reason).toBe('Conflict')
    expect(listHistory(cluster)).toEqual(['1 superseded', '2 deployed', '3 superseded', '4 failed'])
  })

  test('a warning of the API server becomes a warning of the test', () => {
    const chart = writeChart({
      'templates/a.yaml': `# YAML\n{ apiVersion: v1, kind: Pod, metadata: { name: a },
        spec: { containers: [{ name: main, image: nginx, resources: { requests: { memory: 100m } } }] } }`,
    })
    const cluster = booted.fork()
    const { result } = runTest(cluster, () => cluster.helm(['install', 'app', chart, '--wait']))
    expect(result.warnings).toMatchObject([
      {
        id: 'kubectl:install',
        message: expect.stringMatching(/^helm install printed a warning for Pod\/default\/a: .*fractional byte/),
      },
    ])
  })

  test('a profile for a hook that has not run is not unused', () => {
    const formatSpec = (image: string) => `{restartPolicy: Never, containers: [{name: a, image: ${image}}]}`
    const formatMetadata = (event: string) => `metadata: {name: a, annotations: {helm.sh/hook: ${event}}}`
    const chart = writeChart({
      'templates/test.yaml': `{apiVersion: v1, kind: Pod, ${formatMetadata('test')}, spec: ${formatSpec('smoke')}}`,
      'templates/job.yaml': `{apiVersion: batch/v1, kind: Job, ${formatMetadata('pre-upgrade')}, spec: {template: {spec: ${formatSpec('migrate')}}}}`,
    })
    const cluster = createCluster({ nodes: 0, images: ['smoke', 'migrate', 'other'].map((image) => ({ image })) })
    cluster.kubectl('create secret generic damaged --type=helm.sh/release.v1 --from-literal=release=x')
    const { result } = runTest(cluster, () => cluster.helm(['install', 'app', chart]))
    expect(
      judge([result])
        .warnings.map(({ id }) => id)
        .filter((id) => id.startsWith('unused-profile')),
    ).toEqual(['unused-profile:other'])
  })

  describe('a hook that fails under a generated fault', () => {
    const install = (fault: Fault, migration: string) => {
      const cluster = booted.fork()
      const isRunning = () =>
        cluster.get('pods', { namespace: 'default' }).some(({ status }) => status?.phase === 'Running')
      when(cluster, isRunning, () => cluster.faults.inject(fault, { owner: 'generated' }))
      return cluster.helm.attempt(`install web ${CHART} --set "migration=sleep 20; ${migration}"`)
    }

    test.for<[Fault, number]>([
      [{ kind: 'crash', pods: 'job/web-migrate' }, 1],
      [{ kind: 'crash', process: 'kube-scheduler/cp-1' }, 0],
      ...soakRows<[Fault, number]>(
        [{ kind: 'delete', pods: 'job/web-migrate', force: true }, 1],
        [{ kind: 'power', host: 'node-1', duration: '10s' }, 1],
        [{ kind: 'partition', from: 'node-1', duration: '10s' }, 0],
      ),
    ])('is repeated only for the runs that were hit: %j', ([fault, repeats]) => {
      const { reason, details } = install(fault, 'exit 1')
      expect(reason).toBe('HookFailed')
      expect(details?.filter((line) => line.startsWith('An earlier run of the hook failed'))).toHaveLength(repeats)
    })

    test.for<Fault>([
      { kind: 'fail-dns', duration: '1m' },
      ...soakRows<Fault>({ kind: 'partition', from: 'node-1', duration: '1m' }),
    ])('succeeds once $kind no longer cuts its connection', (fault) => {
      expect(install(fault, 'nc -z -w 2 kubernetes 443').stderr).toBe('')
    })
  })

  describe.for([
    ['generated', 0, ['1 deployed']],
    ['script', 1, undefined],
  ] as const)('under a %s fault', ([owner, exitCode, history]) => {
    const install = (cluster: Cluster, flags = ''): void => {
      expect(cluster.helm.attempt(`install web ${CHART} --wait ${flags}`).exitCode).toBe(exitCode)
      if (history) expect(listHistory(cluster)).toEqual(history)
    }

    test('the creation of the revision loses its response', () => {
      const cluster = booted.fork()
      cluster.faults.inject({ kind: 'lose-response', verb: 'create', resource: 'secrets', times: 1 }, { owner })
      install(cluster)
    })

    test('a hook is killed', () => {
      const cluster = booted.fork()
      const isRunning = () =>
        cluster.get('pods', { namespace: 'default' }).some(({ status }) => status?.phase === 'Running')
      when(cluster, isRunning, () => cluster.faults.inject({ kind: 'crash', pods: 'job/web-migrate' }, { owner }))
      install(cluster, '--set "migration=sleep 20"')
    })

    test('the kubelet is paused for longer than the default timeout', () => {
      const cluster = booted.fork()
      const pause = () =>
        cluster.faults.inject({ kind: 'pause', process: 'kubelet/node-1', duration: '330s' }, { owner })
      when(cluster, () => cluster.exists('deployments', 'web'), pause)
      install(cluster)
    })
  })
})

test('an upgrade follows --cleanup-on-fail, --history-max and --description', (context) => {
  useHelm(context, 4)
  const cluster = booted.fork()
  const upgrade = (flags: string) =>
    cluster.helm.attempt(`upgrade -i app test/e2e/helm/oracle-chart --no-hooks --disable-openapi-validation ${flags}`)
  const listNames = (resource: string) =>
    cluster.get(resource, { namespace: 'default' }).map(({ metadata }) => metadata.name)
  expect(upgrade('--description first').stdout).toContain('DESCRIPTION: first')
  upgrade('--set name=second,selector=b')
  upgrade('--set name=third,selector=b --cleanup-on-fail --history-max 0')
  expect(listNames('configmaps')).toEqual(['first', 'kept', 'kube-root-ca.crt', 'second'])
  expect(listNames('secrets')).toHaveLength(3)
  expect(upgrade('--description last --history-max 2').stdout).toContain('DESCRIPTION: last')
  expect(listNames('secrets')).toEqual(['sh.helm.release.v1.app.v1', 'sh.helm.release.v1.app.v4'])
})
