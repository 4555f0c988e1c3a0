import { describe, expect, test } from 'vitest'
import { runMutatingAdmission, runValidatingAdmission } from '#machines/control-plane/kube-apiserver/admission/index'
import type { RegistryWriteAttempt } from '#machines/control-plane/kube-apiserver/registry/attempt'
import type { ApiObject, Pod, Service } from '#protocol/objects'
import { getRejectionMessage, makeApiObject, makeWatchCache, makeWriteAttempt } from '../fixtures.ts'

const activeNamespace = {
  'namespaces/default': makeApiObject('Namespace', { status: { phase: 'Active' } }, { name: 'default' }),
}
const defaultAccount = { 'serviceaccounts/default/default': makeApiObject('ServiceAccount', {}, { name: 'default' }) }
const buildCreateAttempt = (
  resource: string,
  objects: Readonly<Record<string, unknown>> = {},
  overrides: Partial<RegistryWriteAttempt> = {},
) =>
  makeWriteAttempt(
    { verb: 'create', resource },
    { cache: makeWatchCache({ ...activeNamespace, ...defaultAccount, ...objects }), ...overrides },
  )
const admitCreate = (resource: string, body: ApiObject, objects = {}, overrides: Partial<RegistryWriteAttempt> = {}) =>
  runMutatingAdmission(buildCreateAttempt(resource, objects, overrides), body, undefined)
const getAdmittedObject = <T>(result: { actionType: string }): T => (result as unknown as { object: T }).object
const pod = (spec = {}, metadata = {}) =>
  makeApiObject('Pod', { spec: { containers: [{ name: 'c', image: 'i' }], ...spec } }, metadata)

describe('NamespaceLifecycle', () => {
  test('looks up a namespace that is missing from the cache', () => {
    const unknown = makeWriteAttempt({ verb: 'create', resource: 'configmaps' })
    expect(runMutatingAdmission(unknown, makeApiObject('ConfigMap'), undefined)).toMatchObject({
      actionType: 'lookUp',
      resultKey: 'namespace',
      key: 'default',
    })
    expect(
      getRejectionMessage(
        runMutatingAdmission({ ...unknown, lookupResults: { namespace: null } }, makeApiObject('ConfigMap'), undefined),
      ),
    ).toBe('namespaces "default" not found')
  })
  test('rejects new objects in a terminating namespace', () => {
    const terminating = {
      'namespaces/default': makeApiObject('Namespace', { status: { phase: 'Terminating' } }, { name: 'default' }),
    }
    expect(admitCreate('configmaps', makeApiObject('ConfigMap'), terminating)).toMatchObject({
      status: {
        message:
          'configmaps "x" is forbidden: unable to create new content in namespace default because it is being terminated',
        details: { causes: [{ reason: 'NamespaceTerminating', field: 'metadata.namespace' }] },
      },
    })
  })
})

describe('ServiceAccount', () => {
  test('assigns the default ServiceAccount and mounts its token', () => {
    const { spec } = getAdmittedObject<Pod>(admitCreate('pods', pod()))
    expect(spec).toMatchObject({ serviceAccountName: 'default', serviceAccount: 'default' })
    expect(spec.volumes?.[0]?.name).toMatch(/^kube-api-access-[a-z0-9]{5}$/)
    expect(spec.containers[0]?.volumeMounts).toEqual([
      { name: spec.volumes?.[0]?.name, readOnly: true, mountPath: '/var/run/secrets/kubernetes.io/serviceaccount' },
    ])
  })
  test('mounts no token if the Pod or the ServiceAccount disables automount', () => {
    expect(
      getAdmittedObject<Pod>(admitCreate('pods', pod({ automountServiceAccountToken: false }))).spec.volumes,
    ).toBeUndefined()
    const accountWithoutAutomount = {
      'serviceaccounts/default/default': makeApiObject(
        'ServiceAccount',
        { automountServiceAccountToken: false },
        { name: 'default' },
      ),
    }
    expect(getAdmittedObject<Pod>(admitCreate('pods', pod(), accountWithoutAutomount)).spec.volumes).toBeUndefined()
  })
  test('skips a container that already has a mount at the token path', () => {
    const volumeMounts = [{ name: 'own', mountPath: '/var/run/secrets/kubernetes.io/serviceaccount' }]
    const { spec } = getAdmittedObject<Pod>(
      admitCreate('pods', pod({ containers: [{ name: 'c', image: 'i', volumeMounts }] })),
    )
    expect([spec.volumes, spec.containers[0]?.volumeMounts]).toEqual([undefined, volumeMounts])
  })
  test('copies the imagePullSecrets of the ServiceAccount', () => {
    const accountWithSecrets = {
      'serviceaccounts/default/default': makeApiObject(
        'ServiceAccount',
        { imagePullSecrets: [{ name: 's' }] },
        { name: 'default' },
      ),
    }
    expect(getAdmittedObject<Pod>(admitCreate('pods', pod(), accountWithSecrets)).spec.imagePullSecrets).toEqual([
      { name: 's' },
    ])
  })
  test('looks up an uncached ServiceAccount and rejects the Pod if it does not exist', () => {
    const bot = pod({ serviceAccountName: 'bot' })
    expect(admitCreate('pods', bot)).toMatchObject({
      actionType: 'lookUp',
      resultKey: 'serviceAccount',
      key: 'default/bot',
    })
    expect(getRejectionMessage(admitCreate('pods', bot, {}, { lookupResults: { serviceAccount: null } }))).toBe(
      'pods "x" is forbidden: error looking up service account default/bot: serviceaccount "bot" not found',
    )
  })
  test('ignores mirror Pods', () => {
    const mirror = pod({}, { annotations: { 'kubernetes.io/config.mirror': 'h' } })
    expect(getAdmittedObject<Pod>(admitCreate('pods', mirror)).spec.serviceAccountName).toBeUndefined()
  })
})

describe('Priority', () => {
  const critical = 'system-node-critical'
  const priorityClass = (name: string, value: number, globalDefault = false) => ({
    [`priorityclasses/${name}`]: makeApiObject('PriorityClass', { value, globalDefault }, { name }),
  })
  test.each([
    ['none', {}, {}, { priority: 0, preemptionPolicy: 'PreemptLowerPriority' }],
    [
      'a system class whose object does not exist yet',
      { priorityClassName: critical },
      {},
      { priority: 2_000_001_000 },
    ],
    ['a user-defined class', { priorityClassName: 'high' }, priorityClass('high', 7), { priority: 7 }],
    ['the global default', {}, priorityClass('usual', 5, true), { priority: 5, priorityClassName: 'usual' }],
    [
      'the lowest of two global defaults',
      {},
      { ...priorityClass('a', 9, true), ...priorityClass('b', 4, true) },
      { priority: 4 },
    ],
  ])('%s', (_, spec, objects, expected) => {
    expect(getAdmittedObject<Pod>(admitCreate('pods', pod(spec), objects)).spec).toMatchObject(expected)
  })
  test('rejects an unknown class and a conflicting priority or preemptionPolicy', () => {
    expect(getRejectionMessage(admitCreate('pods', pod({ priorityClassName: 'no' })))).toBe(
      'pods "x" is forbidden: no PriorityClass with name no was found',
    )
    expect(getRejectionMessage(admitCreate('pods', pod({ priority: 9 })))).toMatch(
      /the integer value of priority \(9\) must not be provided in pod spec/,
    )
    expect(getRejectionMessage(admitCreate('pods', pod({ preemptionPolicy: 'Never' })))).toMatch(
      /the string value of PreemptionPolicy \(Never\) must not be provided .* computed PreemptLowerPriority from/,
    )
  })
  test('rejects a second default PriorityClass', () => {
    const second = makeApiObject('PriorityClass', { value: 1, globalDefault: true }, { name: 'b' })
    const outcome = { actionType: 'store', value: second, next: 'respond' } as const
    expect(
      getRejectionMessage(
        runValidatingAdmission(
          buildCreateAttempt('priorityclasses.scheduling.k8s.io', priorityClass('a', 5, true)),
          outcome,
        ),
      ),
    ).toBe(
      'priorityclasses.scheduling.k8s.io "b" is forbidden: PriorityClass a is already marked as default. Only one default can exist',
    )
  })
})

describe('DefaultTolerationSeconds', () => {
  test('adds five-minute tolerations unless the Pod already tolerates the taint', () => {
    const explicitToleration = {
      key: 'node.kubernetes.io/not-ready',
      operator: 'Exists',
      effect: 'NoExecute',
      tolerationSeconds: 10,
    }
    const { tolerations } = getAdmittedObject<Pod>(admitCreate('pods', pod({ tolerations: [explicitToleration] }))).spec
    expect(tolerations).toEqual([
      explicitToleration,
      { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 },
    ])
    expect(
      getAdmittedObject<Pod>(admitCreate('pods', pod({ tolerations: [{ operator: 'Exists' }] }))).spec.tolerations,
    ).toHaveLength(1)
  })
})

describe('TaintNodesByCondition', () => {
  test('adds the not-ready taint to a new Node once', () => {
    const taint = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }
    expect(admitCreate('nodes', makeApiObject('Node'))).toMatchObject({ object: { spec: { taints: [taint] } } })
    expect(
      getAdmittedObject<{ spec: { taints: unknown[] } }>(
        admitCreate('nodes', makeApiObject('Node', { spec: { taints: [taint] } })),
      ).spec.taints,
    ).toHaveLength(1)
  })
})

describe('StorageObjectInUseProtection', () => {
  test('adds the protection finalizer to a new PVC once', () => {
    const claim = admitCreate('persistentvolumeclaims', makeApiObject('PersistentVolumeClaim'))
    expect(getAdmittedObject<ApiObject>(claim).metadata.finalizers).toEqual(['kubernetes.io/pvc-protection'])
    expect(
      runMutatingAdmission(
        buildCreateAttempt('persistentvolumeclaims'),
        getAdmittedObject<ApiObject>(claim),
        undefined,
      ),
    ).toEqual(claim)
  })
})

describe('Service IP and port allocation', () => {
  const service = (spec = {}, name = 'x') =>
    makeApiObject('Service', { spec: { type: 'ClusterIP', ports: [{ port: 80 }], ...spec } }, { name })
  const otherService = {
    'services/specs/default/o': service(
      { clusterIP: '10.96.9.9', clusterIPs: ['10.96.9.9'], ports: [{ port: 80, nodePort: 30_500 }] },
      'o',
    ),
  }
  const getServiceSpec = (result: { actionType: string }) => getAdmittedObject<Service>(result).spec
  test('allocates a unique cluster IP', () => {
    const { clusterIP, clusterIPs, ipFamilies, ipFamilyPolicy } = getServiceSpec(admitCreate('services', service()))
    expect([clusterIPs, ipFamilies, ipFamilyPolicy]).toEqual([[clusterIP], ['IPv4'], 'SingleStack'])
    const taken = { 'services/specs/default/t': service({ clusterIP, clusterIPs: [clusterIP] }, 't') }
    expect(getServiceSpec(admitCreate('services', service(), taken)).clusterIP).not.toBe(clusterIP)
  })
  test('accepts a requested cluster IP only if it is free and in range', () => {
    expect(getServiceSpec(admitCreate('services', service({ clusterIP: '10.96.0.1' }))).clusterIP).toBe('10.96.0.1')
    expect(getRejectionMessage(admitCreate('services', service({ clusterIP: '10.96.9.9' }), otherService))).toMatch(
      /failed to allocate IP 10.96.9.9: provided IP is already allocated$/,
    )
    expect(getRejectionMessage(admitCreate('services', service({ clusterIP: '192.0.2.1' })))).toMatch(
      /the provided IP \(192.0.2.1\) is not in the valid range. The range of valid IPs is 10.96.0.0\/16$/,
    )
  })
  test('allocates no cluster IP to headless and ExternalName Services', () => {
    expect(getServiceSpec(admitCreate('services', service({ clusterIP: 'None' }))).clusterIPs).toEqual(['None'])
    expect(
      getServiceSpec(admitCreate('services', service({ type: 'ExternalName', externalName: 'a.b' }))).clusterIP,
    ).toBeUndefined()
  })
  test('allocates node ports and rejects those that are in use or out of range', () => {
    const port = getServiceSpec(admitCreate('services', service({ type: 'NodePort' }))).ports?.[0]?.nodePort ?? 0
    expect(port >= 30_086 && port <= 32_767).toBe(true)
    expect(
      getRejectionMessage(
        admitCreate('services', service({ type: 'NodePort', ports: [{ port: 80, nodePort: 30_500 }] }), otherService),
      ),
    ).toMatch(/Invalid value: 30500: provided port is already allocated$/)
    expect(
      getRejectionMessage(admitCreate('services', service({ type: 'NodePort', ports: [{ port: 80, nodePort: 80 }] }))),
    ).toMatch(/The range of valid ports is 30000-32767$/)
  })
})
