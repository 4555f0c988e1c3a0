import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Duration } from '#actor-model/options/duration'
import { SIMULATION_GAPS } from '#api/assumptions/features'
import { ASSUMPTIONS_PAGE, renderAssumptionsReference } from '#cli/dev/generate/assumptions'
import { FIDELITY_PAGE, renderFidelityReference } from '#cli/dev/generate/fidelity'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { formatSimulatorAssumptions } from '#runtime/cluster-state/queries/assumptions'
import { type Cluster, createCluster, UnmodelledFeatureError } from '#runtime/public-api/index'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { RUN_UPDATE } from '#test/support/update'

const base = createCluster({ nodes: 1, cni: 'flannel' })
const manifest = (apiVersion: string, kind: string, body: string, name = 'a') =>
  `{apiVersion: ${apiVersion}, kind: ${kind}, metadata: {name: ${name}}, ${body}}`
const pod = (container: string, spec = '') =>
  manifest('v1', 'Pod', `spec: {containers: [{name: c, ${container}}], ${spec}}`)
const deployment = (container: string) =>
  manifest(
    'apps/v1',
    'Deployment',
    `spec: {replicas: 3, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, ${container}}]}}}`,
  )
const POLICY = manifest('networking.k8s.io/v1', 'NetworkPolicy', 'spec: {podSelector: {}}')
const VOLUME = 'capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce]'

function deploy(manifests: string, duration: Duration = '20s'): Cluster {
  const cluster = base.fork()
  cluster.apply(manifests)
  cluster.run(duration)
  return cluster
}
const summarize = ({ assumptions }: Cluster) =>
  assumptions.map(({ feature, object, field }) => `${feature} ${object} ${field}`)

test.each([
  ['network-policy NetworkPolicy/default/a spec', POLICY],
  [
    'api-service APIService/v1.a.io spec.service',
    manifest(
      'apiregistration.k8s.io/v1',
      'APIService',
      'spec: {group: a.io, version: v1, groupPriorityMinimum: 1, versionPriority: 1, service: {namespace: a, name: a}}',
      'v1.a.io',
    ),
  ],
  [
    'attached-volume PersistentVolume/a spec.fc',
    manifest('v1', 'PersistentVolume', `spec: {${VOLUME}, fc: {wwids: [a]}}`),
  ],
  [
    'csi-driver CSIDriver/a spec.attachRequired',
    manifest('storage.k8s.io/v1', 'CSIDriver', 'spec: {attachRequired: false}'),
  ],
  [
    'volume-data-source PersistentVolumeClaim/default/a spec.dataSourceRef',
    manifest(
      'v1',
      'PersistentVolumeClaim',
      'spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, dataSource: {kind: PersistentVolumeClaim, name: b}}',
    ),
  ],
  [
    'issued-credential Secret/default/a data.usage-bootstrap-authentication',
    manifest('v1', 'Secret', 'stringData: {usage-bootstrap-authentication: "true"}'),
  ],
  [
    'load-balancer Service/default/a spec.type',
    manifest('v1', 'Service', 'spec: {type: LoadBalancer, ports: [{port: 80}]}'),
  ],
  [
    'ingress Ingress/default/a spec',
    manifest('networking.k8s.io/v1', 'Ingress', 'spec: {defaultBackend: {service: {name: a, port: {number: 80}}}}'),
  ],
  [
    'tmpfs-limit Pod/default/a spec.containers[0]',
    pod(
      'image: busybox, command: [dd, if=/dev/zero, of=/v/f, bs=2M, count=1], volumeMounts: [{name: v, mountPath: /v}]',
      'volumes: [{name: v, emptyDir: {medium: Memory, sizeLimit: 1Mi}}]',
    ),
  ],
  ['unknown-image Deployment/default/a spec.template.spec.containers[0].image', deployment('image: app')],
  [
    'network-client Pod/default/a spec.containers[0]',
    pod('image: nginx, readinessProbe: {exec: {command: [grpcurl, web]}}'),
  ],
  [
    'network-client Pod/default/a spec.initContainers[0]',
    pod('image: nginx', 'initContainers: [{name: i, image: busybox, command: [ping, db]}]'),
  ],
  ['image-directory Pod/default/a spec.containers[0]', pod('image: busybox, command: [sh, -c, cd /app]')],
  [
    'remote-volume PersistentVolume/a spec.nfs',
    manifest(
      'v1',
      'PersistentVolume',
      'spec: {accessModes: [ReadWriteMany], capacity: {storage: 1Gi}, nfs: {server: a, path: /}}',
    ),
  ],
  ['image-file Pod/default/a spec.containers[0]', pod('image: app, command: [cp, /app/plugin, /tmp]')],
])('reports %s', (expected, manifests) => {
  expect(summarize(deploy(manifests))).toEqual([expected])
})

test.each([false, true])('an autoscaler is reported only without metrics-server (installed: %s)', (metricsServer) => {
  const cluster = createCluster({ nodes: 1, metricsServer })
  const spec = 'spec: {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}'
  cluster.apply(manifest('autoscaling/v2', 'HorizontalPodAutoscaler', spec))
  expect(cluster.assumptions).toMatchObject(metricsServer ? [] : [{ feature: 'resource-metrics' }])
})

test('only a CRD without a supplied controller is reported', () => {
  const controller = defineController({ for: 'notes.example.com', reconcile() {} })
  const cluster = createCluster({ nodes: 1, controllers: [controller] })
  const version = '{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}'
  for (const [kind, plural] of Object.entries({ Note: 'notes', Memo: 'memos' })) {
    const spec = `spec: {group: example.com, scope: Cluster, names: {kind: ${kind}, plural: ${plural}}, versions: [${version}]}`
    cluster.apply(manifest('apiextensions.k8s.io/v1', 'CustomResourceDefinition', spec, `${plural}.example.com`))
  }
  expect(summarize(cluster)).toEqual(['operator CustomResourceDefinition/memos.example.com spec'])
})

test('modelled features and described containers yield no assumption', () => {
  const volume = manifest('v1', 'PersistentVolume', `spec: {${VOLUME}, hostPath: {path: /tmp}}`)
  const described = pod('image: app').replace('name: a', 'name: a, annotations: {orrery.dev/behaviour: "serves: 80"}')
  expect(deploy([volume, described, deployment('image: nginx')].join('\n---\n')).assumptions).toEqual([])
})

test('an update is reported once for all replicas, and survives deletion and forking', () => {
  const cluster = deploy(deployment('image: nginx'))
  const earlier = cluster.fork()
  cluster.apply(deployment('image: app'))
  cluster.run('20s')
  cluster.kubectl.delete('deployment/a')
  expect(summarize(cluster.fork())).toEqual([
    'unknown-image Deployment/default/a spec.template.spec.containers[0].image',
  ])
  expect(earlier.assumptions).toEqual([])
})

test('the runs of a CronJob share one assumption, and its unsupported script completes', () => {
  const template =
    '{spec: {restartPolicy: Never, containers: [{name: c, image: debian, command: [bash, -c, "declare -A a"]}]}}'
  const cluster = deploy(
    manifest('batch/v1', 'CronJob', `spec: {schedule: "* * * * *", jobTemplate: {spec: {template: ${template}}}}`),
    '140s',
  )
  expect(summarize(cluster)).toEqual([
    'shell-syntax CronJob/default/a spec.jobTemplate.spec.template.spec.containers[0]',
  ])
  expect(cluster.get('jobs')).toMatchObject([{ status: { succeeded: 1 } }, { status: { succeeded: 1 } }])
})

test.each([
  'image: "nginx:1.27-alpine"',
  'image: app, command: [sh, -ec, exec /app/server]',
  'image: app, command: [sh, /start.sh]',
])('a server with %s becomes ready', (container) => {
  expect(deploy(pod(`${container}, readinessProbe: {httpGet: {port: 80}}`)).pod('a').ready).toBe(true)
})

test.each(['[sh, /s/__proto__]', '[/s/__proto__]'])('%s runs the script of a ConfigMap', (command) => {
  const script = manifest('v1', 'ConfigMap', 'data: {toString: "#!/bin/sh\\nexit 7$(echo $valueOf)"}')
  const volumes =
    'restartPolicy: Never, volumes: [{name: constructor, configMap: {name: a, defaultMode: 493, items: [{key: toString, path: __proto__}]}}]'
  const cluster = deploy(
    `${script}\n---\n${pod(`image: busybox, command: ${command}, volumeMounts: [{name: constructor, mountPath: /s}]`, volumes)}`,
  )
  expect(cluster.pod('a').object?.status?.containerStatuses?.[0]?.state?.terminated?.exitCode).toBe(7)
})

test('a script cannot fill memory with assumptions or crowd out other features', () => {
  const cluster = deploy(
    pod(
      'image: nginx, readinessProbe: {timeoutSeconds: 9, exec: {command: [sh, -c, "for i in `seq 1100`; do p$i; done; dig a"]}}',
    ),
  )
  expect(formatSimulatorAssumptions(cluster.assumptions)).toContain('    and at least 997 more')
  expect(cluster.assumptions[0]).toMatchObject({ feature: 'network-client', detail: 'dig' })
})

test('unmodelled: "error" rejects unmodelled features and allows assumed behaviour', () => {
  const cluster = createCluster({ nodes: 1, cni: 'flannel', unmodelled: 'error' })
  cluster.apply(deployment('image: app'))
  cluster.run('20s')
  expect(cluster.assumptions).toMatchObject([{ category: 'assumed' }])
  expect(() => cluster.fork().apply(POLICY)).toThrow('NetworkPolicy/default/a spec')
  cluster.apply(pod('image: busybox, command: [ping, web]'))
  expect(() => cluster.fork().run('20s')).toThrow(UnmodelledFeatureError)
  expect(() => cluster.runUntil(() => false, { within: '20s' })).toThrow(UnmodelledFeatureError)
})

test('unmodelled: "error" rejects a feature that is first used after the last call of a test', () => {
  const run = (command: string) =>
    runScenario(
      scenario('ping', { nodes: 1, unmodelled: 'error' }, ({ apply, eventually }) => {
        apply(pod(`image: busybox, command: [${command}]`))
        eventually('the pod exists', (c) => c.pods().length === 1)
      }),
    )
  expect(run('sleep, infinity').status).toBe('passed')
  expect(() => run('ping, web')).toThrow(UnmodelledFeatureError)
})

test('unmodelled: "error" rejects a feature that is first used after the last event of a model', async () => {
  const booted = createCluster({ nodes: 1, unmodelled: 'error' })
  const run = async (command: string) =>
    runModel({
      machine: createMachine({ initial: 'empty', states: { empty: { on: { create: 'created' } }, created: {} } }),
      setup: () => booted.fork(),
      events: { create: (c) => void c.apply(pod(`image: busybox, command: [${command}]`)) },
      states: { empty: (c) => !c.exists('pods'), created: (c) => c.pods().length === 1 },
    })
  expect((await run('sleep, infinity')).status).toBe('passed')
  await expect(run('ping, web')).rejects.toThrow(UnmodelledFeatureError)
})

test('the reference has one heading for each assumption', () => {
  const headings = [...renderAssumptionsReference().matchAll(/^### (.+)$/gm)].map(([, id]) => id)
  expect(headings.sort()).toEqual(Object.keys(SIMULATION_GAPS).sort())
})

test('the reference lists the current assumptions and gates', () => {
  expect(readFileSync(ASSUMPTIONS_PAGE, 'utf8'), RUN_UPDATE).toBe(renderAssumptionsReference())
  expect(readFileSync(FIDELITY_PAGE, 'utf8'), RUN_UPDATE).toBe(renderFidelityReference())
})
