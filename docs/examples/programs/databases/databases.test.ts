import { createCluster } from 'kube-orrery'
import { loadManifests, loadProgram } from 'kube-orrery/node'
import { expect, test } from 'vitest'

const locate = (file: string) => new URL(file, import.meta.url)
const images = [
  { image: 'redis', program: await loadProgram(locate('redis.mjs')), standIn: true },
  { image: 'postgres', program: await loadProgram(locate('postgres.mjs')), standIn: true },
  { image: 'shop/visits', program: await loadProgram(locate('visits.mjs')) },
]
const deployed = createCluster({ nodes: 2, images })
for (const file of ['databases.yaml', 'visits.yaml']) {
  deployed.apply(await loadManifests(locate(file)))
  deployed.waitForReady()
}
const pods = deployed.deployment('visits').activePods.map(({ name, ip }) => ({ name, url: `http://${ip}:8080` }))

test('two pods share a counter in Redis and a table in PostgreSQL', () => {
  const cluster = deployed.fork()
  const visited = [...pods, ...pods]
  for (const { url } of visited) cluster.request(url, { method: 'POST' })

  const visits = JSON.parse(cluster.request('http://visits').body ?? '')
  expect(visits).toHaveLength(4)
  expect(visits).toEqual(visited.map(({ name }, i) => ({ number: i + 1, pod: name })))
})

test('both keep their data on a volume', () => {
  const cluster = deployed.fork()
  cluster.request('http://visits', { method: 'POST' })
  cluster.kubectl.rolloutRestart('deployment/redis')
  cluster.faults.crash(`pod/${cluster.deployment('postgres').activePods[0]?.name}`)
  cluster.run('1m')

  expect(cluster.request('http://visits', { method: 'POST' }).body).toBe('{"number":2}')
  expect(JSON.parse(cluster.request('http://visits').body ?? '')).toHaveLength(2)
})

test('after Redis has lost its counter in a crash, PostgreSQL rejects the repeated number', () => {
  const cluster = deployed.fork()
  expect(cluster.request('http://visits', { method: 'POST' }).body).toBe('{"number":1}')
  cluster.faults.crash(`pod/${cluster.deployment('redis').activePods[0]?.name}`)
  cluster.run('30s')

  const { status, body } = cluster.request('http://visits', { method: 'POST' })
  expect({ status, body }).toEqual({ status: 500, body: expect.stringContaining('duplicate key') })
})
