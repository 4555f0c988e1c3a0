import { expect, test } from 'vitest'
import type { ResourceInfo } from '#api/schema/schema'
import {
  prepareScaleUpdate,
  toScale,
  toScaleApplyConfiguration,
} from '#machines/control-plane/kube-apiserver/registry/subresources/scale'
import {
  getRejectionMessage,
  makeApiObject,
  makeWriteAttempt,
} from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const deployment = makeApiObject('Deployment', {
  spec: { replicas: 3, selector: { matchLabels: { a: 'b' } } },
  status: { replicas: 2 },
})
const updateScale = (body: unknown, verb: 'update' | 'patch' = 'update') =>
  prepareScaleUpdate(
    makeWriteAttempt({
      verb,
      resource: 'deployments.apps',
      subresource: 'scale',
      body,
      ...(verb === 'patch' ? { patchType: 'merge' as const } : {}),
    }),
    deployment,
  )

test('a Scale reports desired replicas, current replicas and the selector', () => {
  expect(toScale(deployment)).toMatchObject({
    kind: 'Scale',
    spec: { replicas: 3 },
    status: { replicas: 2, selector: 'a=b' },
  })
  expect(
    toScale(makeApiObject('ReplicationController', { spec: { replicas: 0, selector: { c: 'd' } } })),
  ).toMatchObject({
    spec: {},
    status: { replicas: 0, selector: 'c=d' },
  })
})

test('a custom resource is scaled through the paths in its CRD', () => {
  const paths = {
    specReplicasPath: '.spec.crew.size',
    statusReplicasPath: '.status.aboard',
    labelSelectorPath: '.status.who',
  }
  const ship = makeApiObject('Ship', { spec: { crew: { size: 3 } }, status: { aboard: 2, who: 'a=b' } })
  expect(toScale(ship, paths)).toMatchObject({ spec: { replicas: 3 }, status: { replicas: 2, selector: 'a=b' } })
  expect(toScale(makeApiObject('Ship'), paths)).toMatchObject({ spec: {}, status: { replicas: 0 } })
  const resourceInfo = { apiVersion: 'g/v1', kind: 'Ship', scale: paths } as ResourceInfo
  expect(toScaleApplyConfiguration(toScale(ship, paths), resourceInfo)).toMatchObject({
    kind: 'Ship',
    spec: { crew: { size: 3 } },
  })
})

test('updating a Scale sets the replicas of the workload', () => {
  expect(updateScale({ metadata: { name: 'x' }, spec: { replicas: 5 } })).toMatchObject({
    object: { spec: { replicas: 5 } },
  })
  expect(updateScale({ spec: { replicas: 4 } }, 'patch')).toMatchObject({ object: { spec: { replicas: 4 } } })
})

test('rejects a stale resourceVersion and negative replicas', () => {
  expect(
    getRejectionMessage(updateScale({ metadata: { name: 'x', resourceVersion: '1' }, spec: { replicas: 5 } })),
  ).toMatch(/the object has been modified/)
  expect(getRejectionMessage(updateScale({ spec: { replicas: -2 } }, 'patch'))).toBe(
    'Scale.autoscaling "x" is invalid: spec.replicas: Invalid value: -2: must be greater than or equal to 0',
  )
})

test('rejects a malformed body, the wrong kind and the wrong name', () => {
  expect(getRejectionMessage(updateScale({ metadata: { name: 'x' }, spec: { replicas: 'many' } }))).toBe(
    'Scale in version "v1" cannot be handled as a Scale: json: cannot unmarshal string into Go struct field ScaleSpec.spec.replicas of type int32',
  )
  expect(getRejectionMessage(updateScale({ spec: { replicas: 'many' } }, 'patch'))).toMatch(
    /^ "" is invalid: patch: .*cannot unmarshal string into Go struct field ScaleSpec.spec.replicas of type int32$/,
  )
  expect(getRejectionMessage(updateScale({ kind: 'Deployment', apiVersion: 'apps/v1' }))).toMatch(
    /converting \(v1.Deployment\) to \(autoscaling.Scale\)/,
  )
  expect(getRejectionMessage(updateScale({ metadata: { name: 'y' } }))).toMatch(
    /does not match the name on the URL \(x\)$/,
  )
})
