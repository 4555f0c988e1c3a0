import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import {
  enforcePodSecurity,
  getPodSecurityWarnings,
} from '#machines/control-plane/kube-apiserver/admission/pod-security/index'
import type { ApiObject } from '#protocol/objects'
import {
  getRejectionMessage,
  makeApiObject,
  makeWatchCache,
  makeWriteAttempt,
} from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const FEATURES = resolveFeatures({ kubernetesVersion: '1.32' })

const buildAttempt = (
  resource: string,
  labels: Readonly<Record<string, string>>,
  verb: 'create' | 'update' = 'create',
) => {
  const namespaceLabels = Object.fromEntries(
    Object.entries(labels).map(([key, value]) => [`pod-security.kubernetes.io/${key}`, value]),
  )
  const cache = makeWatchCache({
    'namespaces/default': makeApiObject('Namespace', {}, { name: 'default', labels: namespaceLabels }),
  })
  return makeWriteAttempt({ verb, resource }, { cache })
}
const pod = (spec = {}, image = 'i'): ApiObject =>
  makeApiObject('Pod', { spec: { containers: [{ name: 'c', image }], ...spec } })
const violatingPod = pod({ hostPID: true })
const violation = 'host namespaces (hostPID=true)'

describe('a pod', () => {
  const getRejection = (labels: Readonly<Record<string, string>>, next = violatingPod, previous?: ApiObject) =>
    getRejectionMessage(
      enforcePodSecurity(
        buildAttempt('pods', labels, previous === undefined ? 'create' : 'update'),
        next,
        previous,
      ) ?? { actionType: 'keep' },
    )
  test('is rejected if it violates the enforce level', () => {
    expect(getRejection({ enforce: 'baseline' })).toBe(
      `pods "x" is forbidden: violates PodSecurity "baseline:latest": ${violation}`,
    )
    expect(getRejection({ enforce: 'baseline' }, pod())).toBeUndefined()
    expect(getRejection({})).toBeUndefined()
  })
  test('is admitted with a warning if it violates only the warn level', () => {
    const warnings = getPodSecurityWarnings(
      buildAttempt('pods', { warn: 'baseline', 'warn-version': 'v1.20' }),
      violatingPod,
      undefined,
      FEATURES,
    )
    expect(getRejection({ warn: 'baseline' })).toBeUndefined()
    expect(warnings).toEqual([`would violate PodSecurity "baseline:v1.20": ${violation}`])
  })
  test('is checked on update only if an image changes', () => {
    expect(getRejection({ enforce: 'baseline' }, { ...violatingPod }, violatingPod)).toBeUndefined()
    expect(getRejection({ enforce: 'baseline' }, pod({ hostPID: true }), violatingPod)).toBeUndefined()
    expect(getRejection({ enforce: 'baseline' }, pod({ hostPID: true }, 'j'), violatingPod)).toMatch(violation)
    expect(
      getPodSecurityWarnings(
        buildAttempt('pods', { warn: 'baseline' }, 'update'),
        { ...violatingPod },
        violatingPod,
        FEATURES,
      ),
    ).toEqual([])
  })
})

test.each([
  ['deployments.apps', { spec: { template: violatingPod } }],
  ['cronjobs.batch', { spec: { jobTemplate: { spec: { template: violatingPod } } } }],
  ['podtemplates', { template: violatingPod }],
])('%s with a violating Pod template are admitted with a warning', (resource, fields) => {
  const workload = makeApiObject('Any', fields)
  expect(enforcePodSecurity(buildAttempt(resource, { enforce: 'baseline' }), workload)).toBeUndefined()
  expect(getPodSecurityWarnings(buildAttempt(resource, { enforce: 'baseline' }), workload, workload, FEATURES)).toEqual(
    [`would violate PodSecurity "baseline:latest": ${violation}`],
  )
})

test('objects without a Pod template get no warnings', () => {
  expect(
    getPodSecurityWarnings(
      buildAttempt('services', { enforce: 'baseline' }),
      makeApiObject('Service'),
      undefined,
      FEATURES,
    ),
  ).toEqual([])
  expect(
    getPodSecurityWarnings(
      buildAttempt('replicationcontrollers', { enforce: 'baseline' }),
      makeApiObject('Any'),
      undefined,
      FEATURES,
    ),
  ).toEqual([])
})
