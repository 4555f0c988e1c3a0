/** Which volumes the kubelet sets up, and what a container finds at its mount points. */
import { describe, expect, test } from 'vitest'
import { listPodReferences } from '#manifests/placeholders'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { createSingleNodeCluster, getPodStatus, listEvents, makeSleepingPod } from './helpers.ts'

const container = (name: string, script: string, mount?: string, fields = '') =>
  `{name: ${name}, image: busybox, command: [sh, -c, '${script}'], volumeMounts: [${mount ? `{name: v, ${mount}}` : ''}], ${fields}}`
const pod = (source: string, containers: string, spec = '', name = 'a') => `---
{apiVersion: v1, kind: Pod, metadata: {name: ${name}},
  spec: {restartPolicy: Never, volumes: [{name: v, ${source}}], containers: [${containers}], ${spec}}}
`
const claim = (spec = '') => `---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, ${spec}}}
`
const staticClaim = (source: string, annotations = '') => `---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: data, annotations: {${annotations}}},
  spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, ${source}}}
${claim("storageClassName: ''")}`
const SETTINGS = '---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: s}, data: {key: value}}\n'
const CLAIMED = 'persistentVolumeClaim: {claimName: data}'
const WHOLE = 'mountPath: /v'

function run(manifests: string, cluster = createSingleNodeCluster()): Cluster {
  cluster.apply(manifests)
  cluster.run('30s')
  return cluster
}
const getWaiting = (cluster: Cluster) => getPodStatus(cluster, 'a').containerStatuses?.[0]?.state?.waiting
const listFeatures = ({ assumptions }: Cluster) => assumptions.map(({ feature }) => feature)

describe('a volume that no container uses', () => {
  const idle = container('c', 'sleep 999')
  function debug(cluster: Cluster, script: string): void {
    const added = { name: 'debug', image: 'busybox', command: ['sh', '-c', script] }
    const ephemeralContainers = [{ ...added, volumeMounts: [{ name: 'v', mountPath: '/v' }] }]
    const { object } = cluster.pod('a')
    const body = { ...object, spec: { ...object?.spec, ephemeralContainers } }
    cluster.kubectl.request({
      verb: 'update',
      resource: 'pods',
      namespace: 'default',
      name: 'a',
      subresource: 'ephemeralcontainers',
      body,
    })
    cluster.run('20s')
  }

  test.each([
    'configMap: {name: s}',
    'projected: {sources: [{secret: {name: s}}]}',
    'emptyDir: {medium: Tape}',
    'gitRepo: {repository: r}',
  ])('does not block its pod: %s', (source) => {
    const cluster = run(pod(source, idle))
    expect([cluster.pod('a').ready, listEvents(cluster, 'FailedMount')]).toEqual([true, []])
  })

  test('needs no placeholder, except for its claim', () => {
    const volumes = [
      { name: 'unused', secret: { secretName: 'unused' } },
      { name: 'claim', persistentVolumeClaim: { claimName: 'data' } },
      { name: 'used', configMap: { name: 'used' } },
    ]
    const volumeMounts = [{ name: 'used', mountPath: '/f', subPath: './key' }]
    expect(listPodReferences(makeSleepingPod('a', { volumeMounts }, { volumes }))).toMatchObject([
      { name: 'data' },
      { name: 'used', keys: ['key'] },
    ])
  })

  test('blocks the pod if an init container mounts it', () => {
    const cluster = run(pod('configMap: {name: s}', idle, `initContainers: [${container('i', 'true', WHOLE)}]`))
    expect(listEvents(cluster, 'FailedMount')).not.toEqual([])
  })

  test('is awaited once an ephemeral container mounts it', () => {
    const cluster = run(pod('configMap: {name: s}', idle))
    debug(cluster, 'cat /v/key')
    expect(listEvents(cluster, 'FailedMount')).not.toEqual([])
    expect(run(SETTINGS, cluster).logs('a', { container: 'debug' })).toBe('value')
  })

  test('shows the files of its claim to an ephemeral container', () => {
    const writer = pod(CLAIMED, container('c', 'echo kept > /v/f', WHOLE), '', 'b')
    const cluster = run(claim() + writer + pod(CLAIMED, idle))
    debug(cluster, 'cat /v/f')
    expect(cluster.logs('a', { container: 'debug' })).toBe('kept\n')
  })
})

describe('subPath', () => {
  test.each([
    ['mountPath: /w, subPath: html/', '/w/f'],
    ['mountPath: /w, subPath: .//html/.', '/w/f'],
    ['mountPath: /w, subPath: .', '/w/html/f'],
    ['mountPath: w//x/, subPath: html', '/w/x/f'],
  ])('{%s} shows the file as %s', (mount, path) => {
    const init = `initContainers: [${container('i', 'mkdir /v/html; echo hello > /v/html/f', WHOLE)}]`
    expect(run(pod('emptyDir: {}', container('c', `cat ${path}`, mount), init)).logs('a')).toBe('hello\n')
  })

  test.each(['./key', '..data/key'])('%s names a key of a ConfigMap', (subPath) => {
    const reader = container('c', 'cat /f', `mountPath: /f, subPath: ${subPath}`)
    expect(run(SETTINGS + pod('configMap: {name: s}', reader)).logs('a')).toBe('value')
  })

  test('is created with its parents and the mode of the volume, also for a running container', () => {
    const reader = container('c', 'sleep 5; stat -c %a /v/x /v/x/y', WHOLE)
    const creator = container('d', 'true', 'mountPath: /w, subPath: x/y, readOnly: true')
    expect(run(pod('emptyDir: {}', `${reader}, ${creator}`)).logs('a', { container: 'c' })).toBe('777\n777\n')
  })

  test('is created on a remote volume for the pods of other nodes', () => {
    const nfs = 'nfs: {server: s, path: /p}'
    const cluster = createCluster({ nodes: 2 })
    const [first, second] = cluster.get('nodes').slice(-2)
    run(
      pod(nfs, container('c', 'true', 'mountPath: /w, subPath: x'), `nodeName: ${first?.metadata.name}`, 'b'),
      cluster,
    )
    expect(run(pod(nfs, container('c', 'ls /v', WHOLE), `nodeName: ${second?.metadata.name}`), cluster).logs('a')).toBe(
      'x\n',
    )
  })

  /** Container `c` runs its script on the subPath after container `d` has changed the whole volume. */
  function runAfterChange(subPath: string, change: string, script: string) {
    const init = `initContainers: [${container('i', 'mkdir /v/d; echo old > /v/d/f', WHOLE)}]`
    const reader = container('c', `sleep 10; ${script}`, `mountPath: /w, subPath: ${subPath}`)
    const writer = container('d', `sleep 5; cd /v; ${change}`, WHOLE)
    const cluster = run(pod('emptyDir: {}', `${reader}, ${writer}`, init))
    return { log: cluster.logs('a', { container: 'c' }), features: listFeatures(cluster) }
  }

  test.each([
    ['echo new > t; mv t d/f', 'old'],
    ['sed -i s/old/new/ d/f', 'old'],
    ['rm d/f', 'old'],
    ['rm d/f; echo a > d/f; rm d/f', 'old'],
    ['echo new > d/f', 'new'],
  ])('of a file, after `%s`, has the content %s', (change, content) => {
    expect(runAfterChange('d/f', change, 'cat /w')).toEqual({ log: `${content}\n`, features: [] })
  })

  test('of a directory shows a file that was replaced in it', () => {
    expect(runAfterChange('d', 'sed -i s/old/new/ d/f', 'cat /w/f')).toEqual({ log: 'new\n', features: [] })
  })

  test.each([
    ['a directory that was swapped', 'd', 'mv d o; mkdir d', 'true', ''],
    ['a file that was renamed', 'd/f', 'mv d/f g', 'cat /w', 'old\n'],
    ['a file that is written after its removal', 'd/f', 'rm d/f', 'echo new >> /w; cat /w', 'old\nnew\n'],
  ])('of %s is an assumption', (_, subPath, change, script, log) => {
    expect(runAfterChange(subPath, change, script)).toEqual({ log, features: ['nested-path'] })
  })

  test('cannot lie below a file', () => {
    const init = `initContainers: [${container('i', 'touch /v/x', WHOLE)}]`
    const cluster = run(pod('emptyDir: {}', container('c', 'true', `${WHOLE}, subPath: x/y`), init))
    expect(getWaiting(cluster)?.reason).toBe('CreateContainerConfigError')
  })

  test('cannot be created on a read-only volume', () => {
    const source = 'persistentVolumeClaim: {claimName: data, readOnly: true}'
    const writer = pod(CLAIMED, container('c', 'mkdir /v/x', WHOLE), '', 'b')
    const reader = pod(source, container('c', 'true', 'mountPath: /w, subPath: x'))
    const cluster = createCluster({ nodes: 1, cloud: 'gcp' })
    expect(getWaiting(run(claim() + reader, cluster))).toEqual({
      reason: 'CreateContainerConfigError',
      message: 'failed to create subPath directory for volumeMount "v" of container "c"',
    })
    expect(run(writer, cluster).pod('a').phase).toBe('Succeeded')
  })

  test.each([
    ['$(B)/$(A)/$(B)', 'x', 'missing value for B'],
    ['$(B)/$(A)', '', 'missing value for A, B'],
    ['$(A)', '/tmp', 'error SubPath `/tmp` must not be an absolute path'],
    ['x/$(A)', '..', "unable to provision SubPath `x/..`: must not contain '..'"],
    ['$$(B)/$(A)', '..x', undefined],
  ])('the expression %s with A=%s gives the error: %s', (expression, value, message) => {
    const mount = `${WHOLE}, subPathExpr: '${expression}'`
    const cluster = run(pod('emptyDir: {}', container('c', 'true', mount, `env: [{name: A, value: '${value}'}]`)))
    expect(getWaiting(cluster)).toEqual(message && { reason: 'CreateContainerConfigError', message })
  })
})

describe('host paths', () => {
  const hostPath = (type: string, path = '/data/x') => `hostPath: {path: ${path}, type: '${type}'}`

  test('FileOrCreate creates an empty file, and keeps an existing one', () => {
    const appender = container('c', 'test -f /v && echo line >> /v; cat /v', WHOLE)
    const cluster = run(pod(hostPath('FileOrCreate'), appender, '', 'b'))
    run(staticClaim(hostPath('FileOrCreate', '/data//x')) + pod(CLAIMED, appender), cluster)
    expect([cluster.logs('a'), cluster.assumptions]).toEqual(['line\nline\n', []])
  })

  test.each([
    ['FileOrCreate', '/data/x/f', ['nested-path']],
    ['DirectoryOrCreate', '/data/x/f', ['nested-path']],
    ['DirectoryOrCreate', '/data/xf', []],
  ])('%s of %s beside a mount of /data/x assumes %j', (type, path, features) => {
    const volumes = `${hostPath('DirectoryOrCreate')}}, {name: w, ${hostPath(type, path)}`
    const reader = container('c', 'ls /v', `${WHOLE}}, {name: w, mountPath: /w`)
    expect(listFeatures(run(pod(volumes, reader)))).toEqual(features)
  })

  test('a file that was written through its directory is an assumption when it is mounted', () => {
    const cluster = run(pod(hostPath('DirectoryOrCreate'), container('c', 'echo hi > /v/f', WHOLE), '', 'b'))
    run(pod(hostPath('FileOrCreate', '/data/x/f'), container('c', 'cat /v', WHOLE)), cluster)
    expect(listFeatures(cluster)).toEqual(['nested-path'])
  })

  test.each([
    ['File', '-f'],
    ['Socket', '-e'],
    ['DirectoryOrCreate', '-d'],
  ])('the type %s passes test %s', (type, flag) => {
    expect(run(pod(hostPath(type), container('c', `test ${flag} /v`, WHOLE))).pod('a').phase).toBe('Succeeded')
  })

  test.each([
    ['FileOrCreate', 'DirectoryOrCreate'],
    ['DirectoryOrCreate', 'FileOrCreate'],
  ])('a path from %s cannot be mounted as %s', (first, second) => {
    const cluster = run(pod(hostPath(first), container('c', 'true', WHOLE), '', 'b'))
    run(pod(hostPath(second), container('c', 'true', WHOLE)), cluster)
    expect(getWaiting(cluster)?.reason).toBe('ContainerCreating')
    expect(listEvents(cluster, 'FailedMount')[0]?.message).toContain('hostPath type check failed: /data/x is not a ')
  })
})

test.each([
  ['emptyDir: {}', '', '777'],
  ['emptyDir: {}', 'fsGroup: 7', '2777'],
  ['emptyDir: {medium: Memory}', '', '1777'],
  ['configMap: {name: s, optional: true}', '', '777'],
  ['secret: {secretName: s, optional: true}', 'fsGroup: 7', '3777'],
  [CLAIMED, 'fsGroup: 7', '777'],
])('%s with {%s} has the mode %s', (source, security, mode) => {
  const manifest = pod(source, container('c', 'stat -c %a /v', WHOLE), `securityContext: {${security}}`)
  expect(run(claim() + manifest).logs('a')).toBe(`${mode}\n`)
})

test.each([
  ['a directory of the node', 'hostPath: {path: /tmp}', '/v'],
  ['a file that fsGroup has changed', CLAIMED, '/v/f'],
])('the mode of %s is an assumption', (_, source, path) => {
  const cluster = createCluster({ nodes: 1, cloud: 'gcp' })
  run(claim() + pod(source, container('c', 'touch /v/f', WHOLE), '', 'b'), cluster)
  run(pod(source, container('c', `stat -c %a ${path}`, WHOLE), 'securityContext: {fsGroup: 7}'), cluster)
  expect(listFeatures(cluster)).toEqual(['process-environment'])
})

test.each([
  ['777', '7 777\n'],
  ['staff', '7\n'],
])('the gid annotation %s gives every container of the pod the groups %j', (gid, groups) => {
  const containers = `${container('c', 'id -G')}, ${container('d', 'true', WHOLE)}`
  const cluster = run(
    staticClaim('hostPath: {path: /data}', `pv.beta.kubernetes.io/gid: '${gid}'`) +
      pod(CLAIMED, containers, 'securityContext: {runAsUser: 7, runAsGroup: 7}'),
  )
  expect(cluster.logs('a', { container: 'c' })).toBe(groups)
})

describe('the files of an image volume', () => {
  const base = createCluster({ nodes: 1, kubernetesVersion: '1.35' })
  const source = 'image: {reference: shop/data}'

  test.each([
    [WHOLE, '/v/f'],
    [`${WHOLE}, subPath: f`, '/v'],
  ])('are assumed to exist with {%s}', (mount, path) => {
    const cluster = run(pod(source, container('c', `test -f ${path}`, mount)), base.fork())
    expect([cluster.pod('a').phase, listFeatures(cluster)]).toEqual(['Succeeded', ['image-file']])
  })

  test('are not reported as missing by kubectl exec', () => {
    const cluster = run(pod(source, container('c', 'sleep 999', WHOLE)), base.fork())
    expect(() => cluster.exec('a', 'cat /v/f')).toThrow('/v/f')
  })
})

describe("the assumption about a cloud disk's owner", () => {
  const base = createCluster({ nodes: 1, cloud: 'gcp' })
  const server = (mount: string) => `{name: c, image: shop/store, volumeMounts: [{name: v, ${mount}}]}`

  test.each([
    ['any image', server(WHOLE), 'runAsUser: 7', 1],
    ['runAsNonRoot', server(WHOLE), 'runAsNonRoot: true', 1],
    ['a script that writes', container('c', 'touch /v/f', WHOLE), 'runAsUser: 7', 1],
    ['fsGroup', container('c', 'touch /v/f', WHOLE), 'runAsUser: 7, fsGroup: 9', 0],
    ['a read-only mount', server(`${WHOLE}, readOnly: true`), 'runAsUser: 7', 0],
    ['root', server(WHOLE), 'runAsUser: 0', 0],
  ])('with %s', (_, containers, security, count) => {
    const cluster = run(claim() + pod(CLAIMED, containers, `securityContext: {${security}}`), base.fork())
    expect(cluster.pod('a').phase).not.toBe('Pending')
    expect(listFeatures(cluster).filter((feature) => feature === 'file-ownership')).toHaveLength(count)
  })
})

test.each([
  ['hard,ro', 'Failed'],
  ['errors=remount-ro', 'Succeeded'],
])('with the mount options %s, a pod that writes has the phase %s', (options, phase) => {
  const source = `nfs: {server: s, path: /p}, mountOptions: ['${options}']`
  expect(run(staticClaim(source) + pod(CLAIMED, container('c', 'touch /v/x', WHOLE))).pod('a').phase).toBe(phase)
})

test.each([
  ['None', 'ext4', true],
  ['File', '', false],
  ['ReadWriteOnceWithFSType', 'ext4', false],
  ['ReadWriteOnceWithFSType', '', true],
])('with the fsGroupPolicy %s and the fsType %j, a write is an assumption: %s', (policy, fsType, isAssumed) => {
  const cluster = run(`
{apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: d}, spec: {attachRequired: false, fsGroupPolicy: ${policy}}}
${staticClaim(`csi: {driver: d, volumeHandle: h, fsType: '${fsType}'}`)}
${pod(CLAIMED, container('c', 'touch /v/f', WHOLE), 'securityContext: {runAsUser: 7, fsGroup: 7}')}`)
  expect([cluster.pod('a').phase, listFeatures(cluster).includes('file-ownership')]).toEqual(['Succeeded', isAssumed])
})
