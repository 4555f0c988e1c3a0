import { beforeAll, describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/public-api/index'
import { createService, deployServices } from '#test/support/services'

let deployed: Cluster
beforeAll(() => {
  const images = [{ image: 'shop/tools', dependsOn: ['missing:5432'] }]
  deployed = deployServices({ nodes: 1, images }, createService('db', { port: 5_432 }))
})

const sh = (script: string) => ['sh', '-c', script]
const inInit = (command: string[], image = 'postgres:17') => ({
  pod: { initContainers: [{ name: 'init', image, command, env: [{ name: 'PGHOST', value: 'db' }] }] },
})
const inProbe = (command: string[]) => ({ container: { readinessProbe: { exec: { command } } } })
const inHook = (command: string[]) => ({ container: { lifecycle: { postStart: { exec: { command } } } } })

function deploy(options: Parameters<typeof createService>[1], cluster = deployed.fork()): Cluster {
  cluster.apply(createService('api', options))
  return cluster
}
const awaitRollout = (cluster: Cluster) => cluster.kubectl.attempt('rollout status deployment/api --timeout=80s')

describe('a ping of a database', () => {
  test.each([
    inInit(sh('until pg_isready -h db; do sleep 3; done')),
    inInit(['pg_isready']),
    inInit(sh('until redis-cli -h db -p 5432 ping | grep -q PONG; do sleep 3; done')),
    inInit(sh('until [ "$(timeout 5 redis-cli -h db -p 5432 ping)" = PONG ]; do sleep 3; done')),
    inInit(['mysqladmin', 'ping', '-hdb', '-P5432', '--wait']),
    inProbe(['pg_isready', '-h', 'db']),
    inHook(sh('exec pg_isready -h db')),
  ])('holds up the pod until the server is back: %j', (options) => {
    const cluster = deployed.fork()
    cluster.kubectl('scale deployment/db --replicas=0')
    cluster.run('10s')
    const cause = 'pod' in options ? 'is scaled to 0' : /Readiness probe|PostStart|CrashLoopBackOff/
    expect(awaitRollout(deploy(options, cluster)).details?.join('\n')).toMatch(cause)
    cluster.kubectl('scale deployment/db --replicas=1')
    expect(awaitRollout(cluster).exitCode).toBe(0)
    expect(cluster.assumptions.map(({ feature }) => feature)).toContain('database-ping')
  })

  test('of the pod itself follows the health of the container', () => {
    const probe = inProbe(sh('pg_isready && redis-cli -h $(hostname -i) ping && mysqladmin ping -h $HOSTNAME'))
    expect(awaitRollout(deploy({ ...probe, behaviour: 'serves: 80' })).exitCode).toBe(0)
  })

  test('is not found in a base image', () => {
    expect(awaitRollout(deploy(inInit(['pg_isready'], 'busybox'))).exitCode).toBe(1)
    expect(awaitRollout(deploy(inInit(sh('pg_isready'), 'busybox'))).exitCode).toBe(1)
  })
})

test.each([
  [['touch', '/tmp/a'], 0],
  [['chown', '1', '/tmp'], 0],
  [sh('chown 1 /tmp && pg_isready'), 0],
  [sh('cp -r /app/static/* /tmp/'), 0],
  [sh('cp /app/*.js /app/*.css /srv && cp /app/* /tmp && cp /tmp/a /tmp/b'), 0],
  [sh('cp -r /app/static/* /tmp/ && ./migrate'), 1],
  [['./migrate'], 1],
  [['/usr/local/bin/install'], 1],
  [sh('touch /tmp/a; ./migrate'), 1],
  [sh('./migrate && exec true'), 1],
])("with the init container %j, whose image's dependency is missing, the rollout ends with %i", (command, code) => {
  expect(awaitRollout(deploy(inInit(command, 'shop/tools'))).exitCode).toBe(code)
})

test.each([inInit, inProbe, inHook])('a command in one string fails, and a path with a space does not: %o', (place) => {
  expect(awaitRollout(deploy(place(['make all']))).exitCode).toBe(1)
  expect(awaitRollout(deploy(place(['/opt/my app/run']))).exitCode).toBe(0)
})

test('a container that cannot start names its executable', () => {
  expect(awaitRollout(deploy(inInit(['node dist/main.js']))).details?.join()).toContain('exec: "node dist/main.js"')
})

describe('a wait that gives up', () => {
  const denied = inInit(sh('until kubectl get secrets; do sleep 60; done'), 'bitnami/kubectl')
  const diagnosis = /Pod default\/api-.*Deployment default\/api was denied by RBAC.*cannot list resource "secrets"/s

  test.each([
    'wait deployment/api --for=condition=Available',
    'wait pods -l app=api --for=condition=Ready',
    'rollout status deployment/api',
  ])('names the pod and its denied request: %s', (command) => {
    const cluster = deploy(denied)
    cluster.run('5s')
    expect(() => cluster.kubectl(command)).toThrow(diagnosis)
  })

  test('names only the denials of blocked workloads', () => {
    const cluster = deploy(denied)
    expect(() => cluster.waitForReady({ within: '30s' })).toThrow(diagnosis)
    cluster.apply(createService('other', inInit(['false'])))
    const details = cluster.kubectl.attempt('rollout status deployment/other --timeout=20s').details?.join()
    expect(details).toContain('Pod default/other-')
    expect(details?.split('may be unrelated')[0]).not.toContain('RBAC')
  })

  test('names the denial of a Job', () => {
    const cluster = deployed.fork()
    cluster.kubectl('create job migrate --image=bitnami/kubectl -- kubectl get secrets')
    expect(() => cluster.kubectl('wait job/migrate --for=condition=Complete')).toThrow('Job default/migrate was denied')
  })
})
