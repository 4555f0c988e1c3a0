/** Persistent volumes in whole clusters: provisioning, attaching, data, node loss and expansion. */
import { describe, expect, test } from 'vitest'
import { VOLUME_ATTACHMENTS } from '#api/storage/attachment'
import type {
  ApiObject,
  Event,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  VolumeAttachment,
} from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

const object = (apiVersion: string, kind: string, name: string, fields: object): ApiObject => ({
  apiVersion,
  kind,
  metadata: { name },
  ...fields,
})
const claim = (spec: object = {}, storage = '1Gi', name = 'data') =>
  object('v1', 'PersistentVolumeClaim', name, {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } }, ...spec },
  })
const podSpec = (script: string, volume: object = { persistentVolumeClaim: { claimName: 'data' } }) => ({
  terminationGracePeriodSeconds: 1,
  volumes: [{ name: 'data', ...volume }],
  containers: [
    {
      name: 'c',
      image: 'busybox:1.36',
      command: ['sh', '-c', script],
      volumeMounts: [{ name: 'data', mountPath: '/data' }],
    },
  ],
})
const pod = (name: string, node: string, script: string, volume?: object) =>
  object('v1', 'Pod', name, {
    spec: { ...podSpec(script, volume), restartPolicy: 'Never', nodeSelector: { 'kubernetes.io/hostname': node } },
  })
const deployment = (type: string) =>
  object('apps/v1', 'Deployment', 'web', {
    spec: {
      strategy: { type },
      selector: { matchLabels: { app: 'web' } },
      template: { metadata: { labels: { app: 'web' } }, spec: podSpec('sleep 99999') },
    },
  })
const CSI = { storageClassName: 'disk' }
const staticVolume = (spec: object) =>
  object('v1', 'PersistentVolume', 'static', {
    spec: {
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Gi' },
      csi: { driver: 'disk.example.com', volumeHandle: 'a' },
      ...spec,
    },
  })
const STATIC_CLAIM = claim({ storageClassName: '' })
const REPORT = 'cat /data/log > /dev/termination-log'

const events = (cluster: Cluster, reason: string) =>
  (cluster.get('events') as readonly Event[]).flatMap((event) => (event.reason === reason ? [event.message] : []))
const pods = (cluster: Cluster) => cluster.get('pods') as readonly Pod[]
const attachedNodes = (cluster: Cluster) =>
  (cluster.get(VOLUME_ATTACHMENTS) as readonly VolumeAttachment[]).map(({ spec }) => spec.nodeName)
const claimStatus = (cluster: Cluster) =>
  (cluster.get('persistentvolumeclaims', 'data') as PersistentVolumeClaim).status

function waitForReport(cluster: Cluster, name: string) {
  const exit = () => cluster.pod(name).object?.status?.containerStatuses?.[0]?.state?.terminated
  cluster.runUntil(() => exit() !== undefined, { within: '10m' })
  return exit()?.message
}
/** Runs a pod that appends its name to a file on the volume, and returns the file. */
function append(cluster: Cluster, name: string, node: string, volume?: object) {
  cluster.apply(pod(name, node, `echo ${name} >> /data/log; ${REPORT}`, volume))
  return waitForReport(cluster, name)
}

const base = createCluster({ nodes: 2 })
base.apply(
  object('storage.k8s.io/v1', 'StorageClass', 'disk', { provisioner: 'disk.example.com', allowVolumeExpansion: true }),
)
function start(...objects: readonly ApiObject[]): Cluster {
  const cluster = base.fork()
  cluster.apply(objects)
  return cluster
}
function deploy(strategy: string) {
  const cluster = start(claim(CSI), deployment(strategy))
  cluster.waitForReady()
  return { cluster, node: pods(cluster)[0]?.spec.nodeName ?? '', name: pods(cluster)[0]?.metadata.name }
}

describe('data', () => {
  test('follows a CSI volume between nodes, and is deleted with the claim', () => {
    const cluster = start(claim(CSI))
    append(cluster, 'a', 'node-1')
    append(cluster, 'b', 'node-2')
    expect(append(cluster, 'c', 'node-1')).toBe('a\nb\nc\n')
    expect(cluster.assumptions.filter(({ feature }) => feature === 'csi-driver')).toMatchObject([
      { object: 'StorageClass/disk', detail: 'disk.example.com' },
    ])
    for (const name of ['pod/a', 'pod/b', 'pod/c', 'pvc/data']) cluster.kubectl.delete(name)
    cluster.runUntil(() => cluster.get('persistentvolumes').length === 0)
    expect(attachedNodes(cluster)).toEqual([])
    cluster.apply(claim(CSI))
    expect(append(cluster, 'd', 'node-1')).toBe('d\n')
  })

  test('on a local-path volume survives a power loss', () => {
    const cluster = start(claim())
    append(cluster, 'a', 'node-1')
    cluster.faults.powerOff('node-1')
    cluster.faults.powerOn('node-1')
    expect(append(cluster, 'b', 'node-1')).toBe('a\nb\n')
  })

  test.each([
    [{ emptyDir: {} }, 'c\n'],
    [{ hostPath: { path: '/var/data' } }, 'a\nc\n'],
    [{ nfs: { server: 'nas', path: '/data' } }, 'a\nb\nc\n'],
  ])('on %j is shared as far as the volume reaches', (volume, expected) => {
    const cluster = base.fork()
    append(cluster, 'a', 'node-1', volume)
    append(cluster, 'b', 'node-2', volume)
    expect(append(cluster, 'c', 'node-1', volume)).toBe(expected)
  })

  test('on a ReadWriteMany volume reaches running pods on all nodes', () => {
    const script = `until [ -f /data/log ]; do sleep 5; done; ${REPORT}`
    const readers = [pod('a', 'node-1', script), pod('b', 'node-1', script), pod('c', 'node-2', script)]
    const cluster = start(claim({ ...CSI, accessModes: ['ReadWriteMany'] }), ...readers)
    cluster.run('1m')
    append(cluster, 'writer', 'node-2')
    expect(['a', 'b', 'c'].map((name) => waitForReport(cluster, name))).toEqual(Array(3).fill('writer\n'))
  })

  test('written while the kubelet is down and the storage unreachable is kept', () => {
    const cluster = start(claim(CSI), pod('a', 'node-1', 'sleep 10; echo a > /data/log'))
    cluster.runUntil(() => cluster.pod('a').ready)
    cluster.faults.stop('kubelet/node-1')
    cluster.faults.partition('node-1', 'network')
    cluster.run('2m')
    cluster.faults.heal('node-1', 'network')
    cluster.faults.start('kubelet/node-1')
    expect(append(cluster, 'b', 'node-2')).toBe('a\nb\n')
  })

  test('cannot be written through a read-only claim', () => {
    const cluster = start(claim())
    append(cluster, 'a', 'node-1')
    expect(append(cluster, 'b', 'node-1', { persistentVolumeClaim: { claimName: 'data', readOnly: true } })).toBe('a\n')
  })
})

test.each([
  ['the mount option ro', [staticVolume({ mountOptions: ['ro'] }), STATIC_CLAIM], undefined],
  ['ro in a list of mount options', [staticVolume({ mountOptions: ['noatime,ro'] }), STATIC_CLAIM], undefined],
  ['a read-only inline CSI volume', [], { csi: { driver: 'a.io', readOnly: true } }],
  ['a read-only inline NFS volume', [], { nfs: { server: 'a', path: '/a', readOnly: true } }],
  ['a read-only inline disk', [], { gcePersistentDisk: { pdName: 'a', readOnly: true } }],
])('%s refuses writes', (_, objects, volume) => {
  const cluster = start(...objects, pod('a', 'node-1', 'touch /data/a 2> /dev/termination-log', volume))
  expect(waitForReport(cluster, 'a')).toContain('Read-only file system')
})

test('the kubelet ignores readOnly in the NFS source of a PersistentVolume', () => {
  const volume = staticVolume({ csi: undefined, nfs: { server: 'a', path: '/a', readOnly: true } })
  expect(append(start(volume, STATIC_CLAIM), 'a', 'node-1')).toBe('a\n')
})

describe('an in-tree disk with the reclaim policy Delete', () => {
  function release(annotations: Record<string, string>) {
    const spec = { csi: undefined, gcePersistentDisk: { pdName: 'a' }, persistentVolumeReclaimPolicy: 'Delete' }
    const cluster = start({ ...staticVolume(spec), metadata: { name: 'static', annotations } }, STATIC_CLAIM)
    append(cluster, 'a', 'node-1')
    cluster.kubectl('delete pod,pvc --all --wait=false')
    cluster.run('1m')
    return cluster
  }

  test('has no provisioner if it was created by hand', () => {
    expect(release({}).get('persistentvolumes')).toMatchObject([
      { metadata: { finalizers: ['kubernetes.io/pv-protection'] }, status: { phase: 'Failed' } },
    ])
  })

  test('is left to the CSI driver that replaced its provisioner', () => {
    const cluster = release({ 'pv.kubernetes.io/provisioned-by': 'kubernetes.io/gce-pd' })
    expect(cluster.get('persistentvolumes')).toEqual([])
    expect(events(cluster, 'VolumeFailedDelete')).not.toContainEqual(expect.stringContaining('no volume plugin'))
  })
})

describe.each([
  ['a provisioned CSI volume', [claim(CSI)]],
  ['a static CSI volume', [staticVolume({ persistentVolumeReclaimPolicy: 'Delete' }), STATIC_CLAIM]],
])('the disk of %s', (_, objects) => {
  test.each([
    ['is deleted with its claim', 'Delete', ['pvc'], 'b\n'],
    ['is deleted if the volume is deleted first', 'Delete', ['pv', 'pvc'], 'b\n'],
    ['is kept after a change to Retain', 'Retain', ['pv', 'pvc'], 'a\nb\n'],
  ])('%s', (_name, persistentVolumeReclaimPolicy, kinds, expected) => {
    const cluster = start(...objects)
    append(cluster, 'a', 'node-1')
    const { metadata, spec } = cluster.get('persistentvolumes')[0] as PersistentVolume
    cluster.kubectl(['patch', 'pv', metadata.name, '-p', JSON.stringify({ spec: { persistentVolumeReclaimPolicy } })])
    for (const kind of ['pod', ...kinds]) cluster.kubectl(`delete ${kind} --all --wait=false`)
    cluster.runUntil(() => cluster.get('persistentvolumes').length === 0)
    cluster.apply([staticVolume({ csi: spec.csi }), STATIC_CLAIM])
    expect(append(cluster, 'b', 'node-1')).toBe(expected)
  })
})

describe('a projected volume', () => {
  const settings = object('v1', 'ConfigMap', 'settings', { data: { log: 'setting' } })
  const fromSettings = (items: object[] = []) => ({ configMap: { name: 'settings', items } })
  const fromName = (path: string) => ({ downwardAPI: { items: [{ path, fieldRef: { fieldPath: 'metadata.name' } }] } })

  test.each([
    ['cleans the path of a key', [fromSettings([{ key: 'log', path: './log', mode: 0o400 }])], '400 setting'],
    ['cleans the path of a field', [fromName('.//log')], '644 a'],
    ['lets a later key replace a field', [fromName('log'), fromSettings()], '644 setting'],
    ['lets a later field replace a key', [fromSettings(), fromName('log')], '644 a'],
  ])('%s', (_, sources, expected) => {
    const script = 'echo -n $(stat -Lc %a /data/log) $(cat /data/log) > /dev/termination-log'
    expect(waitForReport(start(settings, pod('a', 'node-1', script, { projected: { sources } })), 'a')).toBe(expected)
  })
})

test('an emptyDir with an unknown medium is not mounted', () => {
  const cluster = start(pod('a', 'node-1', 'true', { emptyDir: { medium: 'memory' } }))
  cluster.run('10s')
  expect(events(cluster, 'FailedMount')).toEqual([expect.stringContaining('unknown storage medium "memory"')])
})

describe('a ReadWriteOnce disk', () => {
  function rollToOtherNode(strategy: string) {
    const deployed = deploy(strategy)
    deployed.cluster.kubectl.cordon(deployed.node)
    deployed.cluster.kubectl.rolloutRestart('deployment/web')
    deployed.cluster.run('3m')
    return deployed
  }

  test('blocks a rolling update onto another node', () => {
    const { cluster, node, name } = rollToOtherNode('RollingUpdate')
    expect(
      pods(cluster)
        .map(({ status }) => status?.phase)
        .sort(),
    ).toEqual(['Pending', 'Running'])
    expect(events(cluster, 'FailedAttachVolume')).toEqual([expect.stringContaining(`already used by pod(s) ${name}`)])
    expect(attachedNodes(cluster)).toEqual([node])
  })

  test('moves with the Recreate strategy', () => {
    const { cluster, node } = rollToOtherNode('Recreate')
    expect(pods(cluster).map(({ status }) => status?.phase)).toEqual(['Running'])
    expect(attachedNodes(cluster)).not.toContain(node)
  })

  test('stays on a lost node until the node is tainted out of service', () => {
    const { cluster, node } = deploy('Recreate')
    cluster.faults.powerOff(node)
    cluster.run('14m')
    expect(attachedNodes(cluster)).toEqual([node])
    cluster.apply(
      object('v1', 'Node', node, {
        spec: { taints: [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }] },
      }),
    )
    cluster.waitForReady({ within: '1m' })
  })

  test('is detached by force six minutes after the pod of a deleted Node is gone', () => {
    const { cluster, node, name = '' } = deploy('Recreate')
    cluster.faults.powerOff(node)
    cluster.kubectl.delete(`node/${node}`)
    cluster.runUntil(() => cluster.pod(name).object === undefined)
    cluster.run('355s')
    expect(attachedNodes(cluster)).toEqual([node])
    cluster.waitForReady({ within: '40s' })
  })

  test('stays attached through restarts, and is attached again if its VolumeAttachment is deleted', () => {
    const { cluster, node } = deploy('Recreate')
    const before = cluster.get(VOLUME_ATTACHMENTS)
    for (const process of [`kubelet/${node}`, 'kube-controller-manager/cp-1']) cluster.faults.crash(process)
    cluster.run('1m')
    expect(cluster.get(VOLUME_ATTACHMENTS)).toEqual(before)
    expect(cluster.node(node).object?.status?.volumesInUse).toHaveLength(1)
    cluster.kubectl.delete(`volumeattachment/${before[0]?.metadata.name}`)
    cluster.run('70s')
    expect(attachedNodes(cluster)).toEqual([node])
  })
})

describe('expansion', () => {
  test('finishes only while a pod has the volume mounted', () => {
    const cluster = start(claim(CSI))
    cluster.run('20s')
    cluster.apply(claim(CSI, '2Gi'))
    cluster.run('2m')
    expect(claimStatus(cluster)).toMatchObject({
      capacity: { storage: '1Gi' },
      allocatedResourceStatuses: { storage: 'NodeResizePending' },
    })
    cluster.apply(deployment('Recreate'))
    cluster.waitForReady()
    expect(claimStatus(cluster)?.capacity).toEqual({ storage: '2Gi' })
    cluster.apply(claim(CSI, '3Gi'))
    cluster.run('70s')
    expect([claimStatus(cluster)?.capacity, claimStatus(cluster)?.conditions]).toEqual([{ storage: '3Gi' }, undefined])
    expect(events(cluster, 'ExternalExpanding')).toHaveLength(1)
  })

  test('is not finished by a pod with a read-only claim', () => {
    const volume = { persistentVolumeClaim: { claimName: 'data', readOnly: true } }
    const cluster = start(claim(CSI), pod('a', 'node-1', 'sleep 999', volume))
    cluster.runUntil(() => cluster.pod('a').ready)
    cluster.apply(claim(CSI, '2Gi'))
    cluster.run('2m')
    expect(claimStatus(cluster)?.capacity).toEqual({ storage: '1Gi' })
  })

  test('is forbidden unless the StorageClass allows it', () => {
    const cluster = start(claim())
    append(cluster, 'a', 'node-1')
    expect(() => cluster.apply(claim({}, '2Gi'))).toThrow('only dynamically provisioned pvc can be resized')
  })
})

test('a pod that bypasses the scheduler waits for its claim, and can be deleted meanwhile', () => {
  const cluster = start(claim(), object('v1', 'Pod', 'a', { spec: { ...podSpec('true'), nodeName: 'node-1' } }))
  cluster.run('30s')
  expect(events(cluster, 'FailedMount')).toEqual([expect.stringContaining('default/data: PVC is not bound')])
  cluster.kubectl.delete('pod/a')
  cluster.runUntil(() => pods(cluster).length === 0, { within: '10s' })
})

describe('cloud disks', () => {
  test('are explained by the zone that they need, once it has no node', () => {
    const cluster = createCluster({ cloud: 'aws', zones: 2, nodes: 2 })
    cluster.apply(claim())
    append(cluster, 'a', 'node-2')
    const { zone } = cluster.node('node-2')
    cluster.removeNode('node-2')
    cluster.apply(object('v1', 'Pod', 'b', { spec: podSpec('true') }))
    cluster.run('1m')
    expect(JSON.stringify(cluster.why('pod/b').lines)).toMatch(
      new RegExp(String.raw`can be used on no node: it needs a node with \S+/zone In \(${zone}\)`),
    )
  })

  test.each([
    ['aws', 'gp2', /^vol-[0-9a-f]{17}$/],
    ['gcp', 'standard-rwo', /^projects\/orrery\/zones\/europe-west1-.\/disks\/pvc-/],
    ['azure', 'default', /Microsoft.Compute\/disks\/pvc-/],
  ] as const)('of %s move within their zone only', (cloud, storageClassName, handle) => {
    const cluster = createCluster({ cloud, zones: 2, nodes: 3 })
    cluster.apply([claim({}, '100Mi'), claim({ accessModes: ['ReadWriteMany'] }, '1Gi', 'shared')])
    append(cluster, 'a', 'node-1')
    expect(append(cluster, 'b', 'node-3')).toBe('a\nb\n')
    cluster.apply([
      pod('c', 'node-2', 'true'),
      pod('d', 'node-2', 'true', { persistentVolumeClaim: { claimName: 'shared' } }),
    ])
    cluster.run('5s')
    expect(events(cluster, 'FailedScheduling').join()).toContain("didn't match PersistentVolume's node affinity")
    expect(cluster.why('pod/c').lines.map(({ text }) => text)).toContain(
      'the volume of PersistentVolumeClaim default/data can be used only on node-1, node-3',
    )
    expect(JSON.stringify(cluster.why('pod/c').lines)).not.toContain('`cloud` option')
    expect(events(cluster, 'ProvisioningFailed').join()).toContain('Volume capabilities not supported')
    expect((cluster.get('persistentvolumes') as readonly PersistentVolume[]).map(({ spec }) => spec)).toMatchObject([
      { storageClassName, capacity: { storage: '1Gi' }, csi: { volumeHandle: expect.stringMatching(handle) } },
    ])
    expect(cluster.assumptions.map(({ feature }) => feature)).not.toContain('csi-driver')
  })

  test('wait for a failing cloud API, and outlive a deleted instance', () => {
    const cluster = createCluster({ cloud: 'aws', nodes: 2 })
    const outage = cluster.faults.inject({ kind: 'fail-cloud-api', error: 'out of order' })
    cluster.apply([claim(), deployment('Recreate')])
    cluster.run('10s')
    expect(events(cluster, 'ProvisioningFailed').join()).toContain('out of order')
    outage.stop()
    cluster.waitForReady()
    cluster.exec('deployment/web', 'echo kept > /data/log; sleep 1')
    cluster.faults.inject({ kind: 'delete-instance', node: attachedNodes(cluster)[0] ?? '' })
    cluster.run('10m')
    expect(cluster.exec('deployment/web', 'cat /data/log').stdout).toBe('kept\n')
  })

  test('are limited per node', () => {
    const cluster = createCluster({ cloud: 'azure', nodes: 1 })
    cluster.apply(
      [...'abcdefghi'].flatMap((name) => [
        claim({}, '1Gi', name),
        pod(name, 'node-1', 'sleep 999', { persistentVolumeClaim: { claimName: name } }),
      ]),
    )
    cluster.run('1m')
    expect(pods(cluster).filter(({ status }) => status?.phase === 'Running')).toHaveLength(8)
    expect(events(cluster, 'FailedScheduling').join()).toContain('exceed max volume count')
  })
})

test.each([
  ['standard', 'node-2', true],
  ['own', 'node-2', false],
  ['standard', 'a-missing-node', false],
])('a pod with a local volume of the class %s that asks for %s gets a hint about cloud: %s', (name, node, hasHint) => {
  const cluster = createCluster({ nodes: 2 })
  cluster.apply(
    '{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: own}, provisioner: rancher.io/local-path, volumeBindingMode: WaitForFirstConsumer}',
  )
  cluster.apply([claim({ storageClassName: name })])
  append(cluster, 'a', 'node-1')
  cluster.apply([pod('b', node, 'true')])
  cluster.run('2s')
  const text = JSON.stringify(cluster.why('pod/b').lines)
  expect(text).toContain('can be used only on node-1')
  expect(text.includes('`cloud` option')).toBe(hasHint)
})
