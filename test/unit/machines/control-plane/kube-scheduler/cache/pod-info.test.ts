import { describe, expect, test } from 'vitest'
import { affinityTermMatchesPod, toPodInfo, updatePodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import type { Pod } from '#protocol/objects'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const term = (overrides: object = {}) => ({
  topologyKey: 'zone',
  labelSelector: { matchLabels: { app: 'web' } },
  ...overrides,
})
const antiAffine = (...terms: object[]) =>
  toPodInfo(
    makePodWithRequests('a', {
      spec: { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } } },
    } as object),
  )
const web = (namespace: string) =>
  toPodInfo(makePodWithRequests('web', { metadata: { namespace, labels: { app: 'web' } } } as object))

describe('PodInfo', () => {
  test('is computed once per pod object', () => {
    const target = makePodWithRequests('a')
    expect(toPodInfo(target)).toBe(toPodInfo(target))
  })
  test('a term applies to the namespace of its pod unless it names or selects others', () => {
    const matches = (overrides: object, namespace: string, labels?: Record<string, string>) => {
      const [parsedTerm] = antiAffine(term(overrides)).requiredAntiAffinity
      return parsedTerm !== undefined && affinityTermMatchesPod(parsedTerm, web(namespace), labels)
    }
    expect([matches({}, 'default'), matches({}, 'other')]).toEqual([true, false])
    expect([matches({ namespaces: ['other'] }, 'default'), matches({ namespaces: ['other'] }, 'other')]).toEqual([
      false,
      true,
    ])
    const selecting = { namespaceSelector: { matchLabels: { env: 'prod' } } }
    expect([matches(selecting, 'x', { env: 'prod' }), matches(selecting, 'x', {}), matches(selecting, 'x')]).toEqual([
      true,
      false,
      false,
    ])
    expect(matches({ namespaceSelector: {} }, 'anywhere')).toBe(true)
  })
  test('keeps the weights of preferred terms', () => {
    const preferred = [{ weight: 7, podAffinityTerm: term() }]
    const affinity = { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } }
    expect(toPodInfo(makePodWithRequests('a', { spec: { affinity } } as object)).preferredAffinity[0]?.weight).toBe(7)
  })
  test('marks the host ports of sidecars, and ignores those of other init containers', () => {
    const ports = [{ containerPort: 80, hostPort: 8080 }, { containerPort: 81 }]
    const spec = {
      containers: [{ name: 'c', ports }],
      initContainers: [
        { name: 'i', ports },
        { name: 's', restartPolicy: 'Always', ports },
      ],
    }
    expect(toPodInfo(makePodWithRequests('a', { spec } as object)).hostPorts).toEqual([
      { ip: '0.0.0.0', protocol: 'TCP', port: 8080, isSidecar: true },
      { ip: '0.0.0.0', protocol: 'TCP', port: 8080 },
    ])
  })
})

test('updatePodInfo gives the same result as computing the PodInfo from scratch', () => {
  const containers = [{ name: 'web', resources: { requests: { cpu: '2' } } }]
  const first = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: { containers: [{ name: 'web' }] } }
  const specs = [
    { nodeName: 'node-1' },
    { containers },
    { initContainers: containers },
    { overhead: { cpu: '1' } },
    { priority: 7 },
    { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
    { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'zone' }] } } },
  ].map((change) => ({ ...first, spec: { ...first.spec, ...change } }))
  const metadataChanges = [{ labels: { app: 'web' } }, { deletionTimestamp: '2026-01-01T00:00:00Z' }].map((change) => ({
    ...first,
    metadata: { ...first.metadata, ...change },
  }))
  for (const later of [...specs, ...metadataChanges])
    expect(updatePodInfo(toPodInfo(first as Pod), later as Pod)).toEqual(toPodInfo(later as Pod))
})
