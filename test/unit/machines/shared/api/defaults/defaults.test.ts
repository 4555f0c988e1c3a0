import { describe, expect, test } from 'vitest'
import { applyDefaults } from '#api/defaults/defaults'
import { decodeObject } from '#api/schema/decoding'
import { findResourceByKind, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { deepEqual } from '#base/collections/equality'
import { profile } from '#test/support/profile'
import { type Json, loadRecordings, RECORDINGS_HINT } from '../recordings.ts'

const getResourceInfo = (name: string): ResourceInfo => findResourceByName(profile, name) as ResourceInfo
const withDefaults = (name: string, object: Json): Json =>
  applyDefaults(getResourceInfo(name), decodeObject(getResourceInfo(name).schema, object).value)

test('applies Deployment and pod template defaults', () => {
  const result = withDefaults('deployments.apps', {
    metadata: { name: 'web' },
    spec: { selector: {}, template: { spec: { containers: [{ name: 'c', image: 'nginx' }] } } },
  })
  expect(result.spec).toMatchObject({
    replicas: 1,
    revisionHistoryLimit: 10,
    progressDeadlineSeconds: 600,
    strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' } },
    template: {
      metadata: { creationTimestamp: null },
      spec: { restartPolicy: 'Always', dnsPolicy: 'ClusterFirst', securityContext: {} },
    },
  })
  expect(result.status).toEqual({})
})
test('defaulting is idempotent', () => {
  const once = withDefaults('pods', {
    metadata: { name: 'p' },
    spec: { containers: [{ name: 'c', image: 'nginx', ports: [{ containerPort: 80 }] }] },
  })
  const pods = getResourceInfo('pods')
  expect(applyDefaults(pods, once)).toBe(once)
  expect(decodeObject(pods.schema, once).value).toBe(once)
})
test('rounds resource quantities up to thousandths', () => {
  const result = withDefaults('pods', {
    metadata: { name: 'p' },
    spec: { containers: [{ name: 'c', resources: { limits: { cpu: '100u' } } }] },
  })
  expect(result.spec.containers[0].resources).toEqual({ limits: { cpu: '1m' }, requests: { cpu: '1m' } })
})
test('applies custom resource schema defaults, including inside defaults, lists and maps', () => {
  const customResource = {
    custom: true as const,
    schema: {
      type: 'object' as const,
      properties: {
        spec: {
          type: 'object' as const,
          default: {},
          properties: {
            size: { type: 'integer' as const, default: 3 },
            note: { type: 'string' as const, nullable: true, default: 'x' },
            list: { type: 'array' as const, items: { type: 'object' as const, properties: { a: { default: 1 } } } },
            map: {
              type: 'object' as const,
              additionalProperties: { type: 'object' as const, properties: { a: { default: 1 } } },
            },
          },
        },
      },
    },
  }
  expect(applyDefaults(customResource, {})).toEqual({ spec: { size: 3, note: 'x' } })
  expect(applyDefaults(customResource, { spec: { size: null, note: null, list: [{}], map: { k: {} } } })).toEqual({
    spec: { size: 3, note: null, list: [{ a: 1 }], map: { k: { a: 1 } } },
  })
})

/** These recordings contain fields set by admission or registry strategies rather than by defaulting. */
const SKIPPED_RECORDINGS: Readonly<Record<string, string>> = {
  'pod-runtimeclass': 'RuntimeClass admission',
  'pod-serviceaccount-custom': 'ServiceAccount admission',
  'pod-with-limitrange': 'LimitRanger admission',
  'namespace-labels': 'the finalizer is set by the strategy',
  'node-rich': 'the taint is set by admission',
}
const KINDS = [
  'Pod',
  'Deployment',
  'ReplicaSet',
  'Service',
  'Endpoints',
  'EndpointSlice',
  'Node',
  'Namespace',
  'ConfigMap',
  'Secret',
  'ServiceAccount',
  'Event',
  'Lease',
  'StatefulSet',
  'CronJob',
]
const recordings = loadRecordings('api/defaults/create.jsonl')
describe.skipIf(recordings === undefined)(`the API server's defaults (${RECORDINGS_HINT})`, () => {
  test.each(
    (recordings ?? []).flatMap(({ name, steps }) =>
      isInScope(name, steps.at(-1)) ? [[name, steps.at(-1)?.request.body, steps.at(-1)?.response.body]] : [],
    ),
  )('%s', (_name, body: Json, response: Json) => {
    const resource = findResourceByKind(profile, body.apiVersion, body.kind) as ResourceInfo
    const { value, error } = decodeObject(resource.schema, body)
    expect(error).toBeUndefined()
    expect(
      deepEqual(withoutServerFields(applyDefaults(resource, value)), withoutServerFields(response)) || [
        withoutServerFields(applyDefaults(resource, value)),
        withoutServerFields(response),
      ],
    ).toBe(true)
  })
})

function isInScope(name: string, step: Json): boolean {
  return (
    step.response.status === 201 && KINDS.includes(step.request.body.kind) && SKIPPED_RECORDINGS[name] === undefined
  )
}

/** Removes the fields that the registry and admission set. */
function withoutServerFields(object: Json): Json {
  const copy = structuredClone(object)
  for (const key of ['uid', 'resourceVersion', 'creationTimestamp', 'namespace', 'generation', 'name'])
    delete copy.metadata[key]
  if (copy.kind === 'Namespace') delete copy.spec?.finalizers
  if (copy.kind === 'Pod') deletePodServerFields(copy)
  if (copy.kind === 'Service')
    for (const key of ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'healthCheckNodePort'])
      delete copy.spec[key]
  for (const port of (copy.kind === 'Service' && copy.spec.ports) || []) delete port.nodePort
  return copy
}

function deletePodServerFields({ spec, status }: Json): void {
  for (const key of ['tolerations', 'priority', 'preemptionPolicy', 'serviceAccount', 'serviceAccountName'])
    delete spec[key]
  for (const key of ['qosClass', 'phase', 'conditions']) delete status[key]
  for (const holder of [spec, ...spec.containers, ...(spec.initContainers ?? [])]) {
    for (const key of ['volumes', 'volumeMounts']) {
      holder[key] = holder[key]?.filter(({ name }: Json) => !name.startsWith('kube-api-access'))
      if (!holder[key]?.length) delete holder[key]
    }
  }
}
