import { describe, expect, test } from 'vitest'
import { formatSchedulingExplanation } from '#cli/output/scheduling-explanation'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { observeSymptoms } from '#runtime/manifest-check/observation/symptoms'
import { getPodStatus, listEvents } from '../kubelet/helpers.ts'
import { deploy, getCondition, podYaml } from './pod-helpers.ts'

const NGINX = 'containers: [{name: c, image: nginx}]'
const sh = (name: string, script: string, fields = '') =>
  `{name: ${name}, image: busybox, command: [sh, -c, '${script}'], ${fields}}`

function diagnose(cluster: Cluster, name = 'a') {
  const workload = listWorkloads(cluster).find(({ object }) => object.metadata.name === name)
  return observeSymptoms(cluster, workload as NonNullable<typeof workload>)
}

describe('pod-level resources', () => {
  const big = `resources: {limits: {cpu: "500", memory: 1Gi}}, ${NGINX}`

  test('count for the scheduler and the QoS class from 1.34', () => {
    const cluster = deploy('1.34', podYaml(big))
    expect(getPodStatus(cluster, 'a')).toMatchObject({ phase: 'Pending', qosClass: 'Guaranteed' })
    expect(getCondition(cluster, 'PodScheduled')?.message).toContain('Insufficient cpu')
  })

  test('count for kubelet admission', () => {
    expect(getPodStatus(deploy('1.34', podYaml(`nodeName: node-1, ${big}`)), 'a').reason).toBe('OutOfcpu')
  })

  test("default to the containers' requests, or else to the limits, which the downward API shows", () => {
    const env = 'env: [{name: M, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}]'
    const container = sh('c', 'echo $M; sleep 999', `resources: {requests: {cpu: 100m}}, ${env}`)
    const cluster = deploy('1.34', podYaml(`resources: {limits: {cpu: "1", memory: 64Mi}}, containers: [${container}]`))
    expect(cluster.pod('a').object?.spec.resources?.requests).toEqual({ cpu: '100m', memory: '64Mi' })
    expect(cluster.exec('a', 'echo $M').stdout).toBe('64\n')
  })

  test('protect a pod from eviction up to its request', () => {
    const using = (name: string, request: string, usage: string) =>
      podYaml(
        `resources: {requests: {memory: ${request}}}, containers: [{name: c, image: app}]`,
        name,
        `memory: ${usage}`,
      )
    const cluster = createCluster({ kubernetesVersion: '1.34', nodes: 1, capacity: { memory: '4Gi' } })
    cluster.apply(using('within', '3Gi', '3Gi'))
    cluster.apply(using('above', '100Mi', '1Gi'))
    cluster.run('1m')
    expect(getPodStatus(cluster, 'within').phase).toBe('Running')
    expect(listEvents(cluster, 'Evicted')).toMatchObject([
      { message: expect.stringMatching(/Pod above was using .*, request is 100Mi/) },
    ])
  })

  test('are at least those of the containers', () => {
    const spec =
      'resources: {requests: {cpu: 100m}}, containers: [{name: c, image: nginx, resources: {requests: {cpu: 200m}}}]'
    expect(() => deploy('1.34', podYaml(spec))).toThrow('aggregate container requests of 200m')
  })

  test.each([
    ['600Mi', [undefined, undefined]],
    ['599Mi', [undefined, 'OOMKilled']],
  ])('two containers of 300Mi share a memory limit of %s', (limit, reasons) => {
    const spec = `resources: {limits: {memory: ${limit}}}, containers: [{name: c, image: app}, {name: d, image: app}]`
    const { containerStatuses } = getPodStatus(deploy('1.34', podYaml(spec, 'a', 'memory: 300Mi')), 'a')
    expect(containerStatuses?.map(({ lastState }) => lastState?.terminated?.reason)).toEqual(reasons)
  })
})

test.each([
  ['1.32', undefined, undefined],
  ['1.33', 2, undefined],
  ['1.34', 2, 2],
] as const)('in %s, a changed pod has generation %s and observedGeneration %s', (version, generation, observed) => {
  const cluster = deploy(version, podYaml(NGINX))
  cluster.kubectl.label('pod/a', { a: 'b' })
  cluster.kubectl.patch('pod/a', { spec: { activeDeadlineSeconds: 999 } })
  cluster.run('3s')
  expect(cluster.pod('a').object?.metadata.generation).toBe(generation)
  const status = getPodStatus(cluster, 'a')
  expect(new Set([status, ...(status.conditions ?? [])].map((each) => each.observedGeneration))).toEqual(
    new Set([observed]),
  )
})

describe('container restart rules', () => {
  const rule = (action: string) =>
    `restartPolicy: Never, restartPolicyRules: [{action: ${action}, exitCodes: {operator: In, values: [42]}}]`

  test.each([
    ['Never', 'exit 42', rule('Restart'), 'Running', true],
    ['Never', 'exit 1', rule('Restart'), 'Failed', false],
    ['Always', 'exit 0', 'restartPolicy: OnFailure', 'Succeeded', false],
    ['Never', 'exit 0', 'restartPolicy: Always', 'Running', true],
  ])('in a pod with policy %s, `%s` with %s leaves it %s', (policy, script, fields, phase, restarts) => {
    const status = getPodStatus(
      deploy('1.35', podYaml(`restartPolicy: ${policy}, containers: [${sh('c', script, fields)}]`)),
      'a',
    )
    expect([status.phase, status.containerStatuses?.[0]?.restartCount !== 0]).toEqual([phase, restarts])
  })

  test("a container's own policy restarts it in a new sandbox, although the pod's is Never", () => {
    const manifest = podYaml(`restartPolicy: Never, containers: [${sh('c', 'sleep 999', 'restartPolicy: Always')}]`)
    const cluster = deploy('1.35', manifest)
    cluster.faults.powerOff('node-1')
    cluster.faults.powerOn('node-1')
    cluster.run('1m')
    expect(getPodStatus(cluster, 'a').containerStatuses).toMatchObject([{ ready: true, restartCount: 1 }])
  })

  test('an init container that may not restart fails its pod', () => {
    const manifest = podYaml(`initContainers: [${sh('i', 'exit 1', 'restartPolicy: Never')}], ${NGINX}`)
    expect(getPodStatus(deploy('1.35', manifest), 'a').phase).toBe('Failed')
    expect(() => deploy('1.33', manifest)).toThrow('Unsupported value')
  })

  test('RestartAllContainers starts over from the init containers, with the same volumes', () => {
    const mount = 'volumeMounts: [{name: v, mountPath: /v}]'
    const trigger = sh(
      'd',
      'if [ ! -f /v/once ]; then touch /v/once; sleep 2; exit 42; fi; sleep 999',
      `${mount}, ${rule('RestartAllContainers')}`,
    )
    const manifest = podYaml(
      `restartPolicy: Never, volumes: [{name: v}], initContainers: [${sh('i', 'echo init >> /v/log', mount)}], containers: [${sh('c', 'sleep 999', mount)}, ${trigger}]`,
    )
    const cluster = deploy('1.36', manifest)
    cluster.run('10s')
    const restarted = { ready: true, restartCount: 1, lastState: { terminated: { reason: 'RestartingAllContainers' } } }
    expect(getPodStatus(cluster, 'a').containerStatuses).toMatchObject([restarted, restarted])
    expect(cluster.exec('a', 'cat /v/log').stdout).toBe('init\ninit\n')
    expect(getCondition(cluster, 'AllContainersRestarting')?.status).toBe('False')
    expect(() => deploy('1.35', manifest)).toThrow('Unsupported value')
  })
})

describe('image volumes', () => {
  const withVolume = (image: string) =>
    podYaml(
      `volumes: [{name: v, image: {${image}}}], containers: [${sh('c', 'test -f /v/model && sleep 999', 'volumeMounts: [{name: v, mountPath: /v}]')}, ${sh('d', 'sleep 999')}]`,
    )

  test('are pulled, and mounted read-only with unknown files', () => {
    const cluster = deploy('1.35', withVolume('reference: "models:1"'))
    expect(cluster.events().map(({ message }) => message)).toContain('Pulling image "models:1"')
    expect(getCondition(cluster, 'Ready')?.status).toBe('True')
    expect(cluster.exec('a', 'touch /v/x').stderr).toContain('Read-only file system')
  })

  test.each([
    ['/v/tool', true, ['unknown-program']],
    ['/tool', false, []],
  ])('may hold the command: %s', (command, ready, assumptions) => {
    const container = `{name: c, image: busybox, command: [${command}], volumeMounts: [{name: v, mountPath: /v}]}`
    const cluster = deploy(
      '1.35',
      podYaml(`volumes: [{name: v, image: {reference: tools}}], containers: [${container}]`),
    )
    expect(getPodStatus(cluster, 'a').containerStatuses).toMatchObject([{ ready }])
    expect(cluster.assumptions.map(({ feature }) => feature)).toEqual(assumptions)
  })

  test('block only the containers that mount them', () => {
    const { containerStatuses } = getPodStatus(
      deploy('1.35', withVolume('reference: "models:1", pullPolicy: Never')),
      'a',
    )
    expect(containerStatuses).toMatchObject([{ state: { waiting: { reason: 'ErrImageNeverPull' } } }, { ready: true }])
  })
})

test('hostnameOverride sets the hostname, and a variable from a file stays unset', () => {
  const env = 'env: [{name: V, valueFrom: {fileKeyRef: {volumeName: v, path: env, key: V}}}]'
  const cluster = deploy(
    '1.35',
    podYaml(`hostnameOverride: db.example, volumes: [{name: v}], containers: [${sh('c', 'sleep 999', env)}]`),
  )
  expect(cluster.exec('a', 'hostname; echo ${V-unset}').stdout).toBe('db.example\nunset\n')
})

describe('dynamic resource allocation', () => {
  const DEVICES = 'devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}]}'
  const define = (kind: string, spec: string) =>
    `{apiVersion: resource.k8s.io/v1, kind: ${kind}, metadata: {name: gpu}, spec: {${spec}}}`

  test.each([
    ['resourceClaimName', define('ResourceClaim', DEVICES), 1],
    ['resourceClaimTemplateName', define('ResourceClaimTemplate', `spec: {${DEVICES}}`), 0],
  ])('a pod with a %s is not scheduled until that exists', (field, manifest, remainingClaims) => {
    const cluster = deploy('1.34', podYaml(`resourceClaims: [{name: g, ${field}: gpu}], ${NGINX}`))
    expect(getPodStatus(cluster, 'a')).toEqual({ phase: 'Pending', qosClass: 'BestEffort' })
    expect(listEvents(cluster, 'FailedResourceClaimCreation').length > 0).toBe(field !== 'resourceClaimName')
    cluster.apply(manifest)
    cluster.run('45s')
    expect(getCondition(cluster, 'Ready')?.status).toBe('True')
    expect(cluster.assumptions.map(({ feature }) => feature)).toEqual(['device-allocation'])
    expect(cluster.get('resourceclaims')).toHaveLength(1)
    cluster.kubectl.delete('pod/a')
    cluster.run('10s')
    expect(cluster.get('resourceclaims')).toHaveLength(remainingClaims)
  })

  test.each([
    ['resourceClaimName', define('ResourceClaim', DEVICES)],
    ['resourceClaimTemplateName', define('ResourceClaimTemplate', `spec: {${DEVICES}}`)],
  ])('a pod with a node name and a %s is not started until that exists', (field, manifest) => {
    const cluster = deploy('1.34', podYaml(`nodeName: node-1, resourceClaims: [{name: g, ${field}: gpu}], ${NGINX}`))
    expect(getPodStatus(cluster, 'a').phase).toBe('Pending')
    expect(listEvents(cluster, 'FailedPrepareDynamicResources')).not.toEqual([])
    expect(diagnose(cluster).reasons).toContain('ResourceClaimMissing')
    cluster.apply(manifest)
    cluster.run('1m')
    expect(getCondition(cluster, 'Ready')?.status).toBe('True')
  })

  test.each([
    ['resourceClaimName', define('ResourceClaim', DEVICES)],
    ['resourceClaimTemplateName', define('ResourceClaimTemplate', `spec: {${DEVICES}}`)],
  ])('every replica with a %s is scheduled, also after other pods have come and gone', (field, manifest) => {
    const cluster = deploy('1.34', manifest)
    const template = `{metadata: {labels: {app: a}}, spec: {resourceClaims: [{name: g, ${field}: gpu}], ${NGINX}}}`
    for (const replicas of [3, 1, 4]) {
      const spec = `{replicas: ${replicas}, selector: {matchLabels: {app: a}}, template: ${template}}`
      cluster.apply(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: ${spec}}`)
      cluster.run('30s')
      expect(cluster.deployment('a').availableReplicas).toBe(replicas)
    }
  })

  test('an existing claim is not reported as missing while no scheduler runs', () => {
    const cluster = deploy('1.34', define('ResourceClaim', DEVICES))
    cluster.faults.stop('kube-scheduler/cp-1')
    for (const name of ['gpu', 'other'])
      cluster.apply(podYaml(`resourceClaims: [{name: g, resourceClaimName: ${name}}], ${NGINX}`, name))
    cluster.run('1s')
    expect(cluster.explainScheduling('pod/gpu').gated).toBeUndefined()
    expect(cluster.explainScheduling('pod/other').gated?.plugin).toBe('DynamicResources')
    expect(formatSchedulingExplanation(cluster.explainScheduling('pod/other')).join()).not.toContain('* node-1')
    expect(diagnose(cluster, 'other').reasons).toContain('ResourceClaimMissing')
  })
})
