import { expect, test } from 'vitest'
import { decodeJwtClaims } from '#api/authentication/jwt'
import type { ApiObject, core } from '#protocol/objects'
import { createSingleNodeCluster, execScript, getPodStatus, listEvents, makeSleepingPod } from './helpers.ts'

function deploy(...objects: readonly ApiObject[]) {
  const cluster = createSingleNodeCluster()
  cluster.apply(objects)
  cluster.run('10s')
  return cluster
}
const buildObject = (kind: string, name: string, fields: object): ApiObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...fields,
})
const buildService = (name: string, clusterIP: string) =>
  buildObject('Service', name, { spec: { clusterIP, ports: [{ port: 80 }] } })
const buildSources = (value: string) => [
  buildObject('ConfigMap', 'm', { data: { k: value } }),
  buildObject('Secret', 's', { stringData: { k: value } }),
]
const buildReader = (source: Omit<core.Volume, 'name'>) =>
  makeSleepingPod(
    'p',
    {
      volumeMounts: [
        { name: 'v', mountPath: '/v/' },
        { name: 'v', mountPath: '/sub', subPath: 'k' },
      ],
    },
    { volumes: [{ name: 'v', ...source }] },
  )

test('a container has the variables of Services that existed when it started', () => {
  const env = [
    { name: 'URL', value: 'http://$(MY_DB_SERVICE_HOST)' },
    { name: 'MY_DB_PORT', value: 'own' },
  ]
  const cluster = deploy(
    buildService('my-db', '10.96.7.7'),
    buildService('headless', 'None'),
    makeSleepingPod('p', { env }),
  )
  cluster.apply(buildService('late', '10.96.7.8'))
  const script = 'echo $URL $MY_DB_PORT $KUBERNETES_PORT $HEADLESS_PORT $LATE_PORT'
  expect(execScript(cluster, 'p', script)).toBe('http://10.96.7.7 own tcp://10.96.0.1:443\n')
})

test('hostAliases and hostNetwork change the files in /etc', () => {
  const cluster = deploy(
    makeSleepingPod('p', {}, { hostNetwork: true, hostAliases: [{ ip: '10.1.2.3', hostnames: ['a', 'b'] }] }),
  )
  expect(execScript(cluster, 'p', 'hostname; tail -n 1 /etc/hosts; cat /etc/resolv.conf')).toBe(
    'node-1\n10.1.2.3\ta\tb\nnameserver 192.168.0.1\n',
  )
})

test('the mounted token is bound to the pod, and a projected token is rotated before it expires', () => {
  const cluster = deploy(
    buildReader({
      projected: { sources: [{ serviceAccountToken: { path: 'k', audience: 'vault', expirationSeconds: 600 } }] },
    }),
  )
  const directory = '/var/run/secrets/kubernetes.io/serviceaccount'
  const readClaims = (path: string) => decodeJwtClaims(execScript(cluster, 'p', `cat ${path}`))
  expect(execScript(cluster, 'p', `ls ${directory}`)).toBe('ca.crt\nnamespace\ntoken\n')
  expect(readClaims(`${directory}/token`)).toMatchObject({ 'kubernetes.io': { pod: { name: 'p' } } })
  const first = readClaims('/v/k')
  expect(first?.['aud']).toEqual(['vault'])
  cluster.run('580s')
  expect(readClaims('/v/k')?.['exp']).toBeGreaterThan(first?.['exp'] as number)
})

test.each([
  { configMap: { name: 'm' } },
  { secret: { secretName: 's' } },
  { projected: { sources: [{ configMap: { name: 'm' } }] } },
])('the periodic sync updates %j, but not its subPath mount', (source) => {
  const cluster = deploy(...buildSources('old'), buildReader(source))
  cluster.apply(buildSources('new'))
  cluster.run('45s')
  expect(execScript(cluster, 'p', 'cat /v/k /sub')).toBe('oldold')
  cluster.run('45s')
  expect(execScript(cluster, 'p', 'cat /v/k /sub')).toBe('newold')
  expect(execScript(cluster, 'p', 'touch /v/x')).toContain('Read-only file system')
  cluster.kubectl.delete('pod/p')
  cluster.run('40s')
  expect(cluster.system.addresses.filter((address) => address.includes('node-1/default/p'))).toEqual([])
})

test('a downward API volume follows an annotation at once', () => {
  const cluster = deploy(
    buildReader({ downwardAPI: { items: [{ path: 'k', fieldRef: { fieldPath: "metadata.annotations['a']" } }] } }),
  )
  cluster.kubectl.annotate('pod/p', { a: 'set' })
  cluster.run('1s')
  expect(execScript(cluster, 'p', 'cat /v/k')).toBe('set')
})

test('a container restarts with the old files after its ConfigMap is deleted', () => {
  const cluster = deploy(...buildSources('old'), buildReader({ configMap: { name: 'm' } }))
  cluster.kubectl.delete('configmap/m')
  cluster.faults.crash(cluster.system.addresses.find((address) => address.startsWith('container/')) as string)
  cluster.run('10s')
  expect(getPodStatus(cluster, 'p').containerStatuses?.[0]).toMatchObject({ restartCount: 1, ready: true })
  expect(execScript(cluster, 'p', 'cat /v/k')).toBe('old')
  expect(listEvents(cluster, 'FailedMount')[0]?.message).toContain('configmap "m" not found')
})
