import { describe, expect, test } from 'vitest'
import {
  applyLimitRangeDefaults,
  enforceLimitRanges,
} from '#machines/control-plane/kube-apiserver/admission/limit-ranger'
import type { Pod } from '#protocol/objects'
import { getRejectionMessage, makeApiObject, makeWatchCache, makeWriteAttempt } from '../fixtures.ts'

const limitRange = (limits: readonly unknown[], name = 'l') => ({
  [`limitranges/default/${name}`]: makeApiObject('LimitRange', { spec: { limits } }, { name }),
})
const rangeInOtherNamespace = {
  'limitranges/other/l': makeApiObject(
    'LimitRange',
    { spec: { limits: [{ type: 'Container', max: { cpu: '1m' } }] } },
    { name: 'l', namespace: 'other' },
  ),
}
const container = (resources: object, name = 'c', overrides = {}) => ({ name, image: 'i', resources, ...overrides })
const pod = (...containers: object[]) => makeApiObject('Pod', { spec: { containers } })
const buildCreateAttempt = (resource: string, objects: Readonly<Record<string, unknown>>) =>
  makeWriteAttempt({ verb: 'create', resource }, { cache: makeWatchCache({ ...objects, ...rangeInOtherNamespace }) })
const getViolationMessage = (limits: readonly unknown[], target: ReturnType<typeof pod>, resource = 'pods') =>
  getRejectionMessage(
    enforceLimitRanges(buildCreateAttempt(resource, limitRange(limits)), target) ?? { actionType: 'keep' },
  )

describe('LimitRange defaults', () => {
  const limits = [{ type: 'Container', default: { cpu: '2', memory: '1Gi' }, defaultRequest: { cpu: '1' } }]
  const applyDefaults = (...containers: object[]) =>
    applyLimitRangeDefaults(buildCreateAttempt('pods', limitRange(limits)), pod(...containers), undefined) as Pod
  test('fill in missing requests and limits and are listed in an annotation', () => {
    const { metadata, spec } = applyDefaults(
      container({}),
      container({ limits: { cpu: '3' }, requests: { cpu: '3' } }, 'd'),
    )
    expect(spec.containers.map(({ resources }) => resources)).toEqual([
      { requests: { cpu: '1' }, limits: { cpu: '2', memory: '1Gi' } },
      { requests: { cpu: '3' }, limits: { cpu: '3', memory: '1Gi' } },
    ])
    expect(metadata.annotations).toEqual({
      'kubernetes.io/limit-ranger':
        'LimitRanger plugin set: cpu request for container c; cpu, memory limit for container c; memory limit for container d',
    })
  })
  test('leave a fully specified Pod unchanged', () => {
    const fullySpecified = pod(container({ limits: { cpu: '1', memory: '1' }, requests: { cpu: '1' } }))
    expect(applyLimitRangeDefaults(buildCreateAttempt('pods', limitRange(limits)), fullySpecified, undefined)).toBe(
      fullySpecified,
    )
    expect(applyLimitRangeDefaults(buildCreateAttempt('pods', {}), pod(container({})), undefined)).toEqual(
      pod(container({})),
    )
  })
})

describe('LimitRange constraints', () => {
  test.each([
    [
      'min without a request',
      { min: { cpu: '1' } },
      {},
      'minimum cpu usage per Container is 1.  No request is specified',
    ],
    [
      'request below min',
      { min: { cpu: '1' } },
      { requests: { cpu: '1m' } },
      /^minimum cpu .* is 1, but request is 1m$/,
    ],
    ['max without a limit', { max: { cpu: '1' } }, {}, 'maximum cpu usage per Container is 1.  No limit is specified'],
    ['limit above max', { max: { cpu: '1' } }, { limits: { cpu: '2' } }, /^maximum cpu .* is 1, but limit is 2$/],
    [
      'ratio',
      { maxLimitRequestRatio: { cpu: '2' } },
      { requests: { cpu: '100m' }, limits: { cpu: '1' } },
      'cpu max limit to request ratio per Container is 2, but provided ratio is 10.000000',
    ],
  ])('%s', (_, limit, resources, reason) => {
    const message = getViolationMessage([{ type: 'Container', ...limit }], pod(container(resources)))
    expect(message?.replace('pods "x" is forbidden: ', '')).toMatch(reason)
  })
  test('Pod constraints apply to the sum of the containers', () => {
    const twoContainerPod = pod(container({ limits: { cpu: '2' } }), container({ limits: { cpu: '2' } }, 'd'))
    expect(getViolationMessage([{ type: 'Pod', max: { cpu: '3' } }], twoContainerPod)).toMatch(
      'maximum cpu usage per Pod is 3, but limit is 4',
    )
    expect(getViolationMessage([{ type: 'Pod', max: { cpu: '4' } }], twoContainerPod)).toBeUndefined()
  })
  test('PVC constraints apply to the storage request', () => {
    const claim = makeApiObject('PersistentVolumeClaim', { spec: { resources: { requests: { storage: '9Gi' } } } })
    expect(
      getViolationMessage(
        [{ type: 'PersistentVolumeClaim', max: { storage: '5Gi' } }],
        claim,
        'persistentvolumeclaims',
      ),
    ).toBe(
      'persistentvolumeclaims "x" is forbidden: maximum storage usage per PersistentVolumeClaim is 5Gi, but request is 9Gi',
    )
  })
  test('all violations are reported', () => {
    const limit = { type: 'Container', max: { memory: '1', cpu: '1' } }
    expect(getViolationMessage([limit], pod(container({ limits: { cpu: '2', memory: '2' } })))).toBe(
      'pods "x" is forbidden: [maximum cpu usage per Container is 1, but limit is 2, maximum memory usage per Container is 1, but limit is 2]',
    )
  })
})
