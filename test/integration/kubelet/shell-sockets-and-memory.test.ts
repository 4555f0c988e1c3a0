/** Bash's `/dev/tcp` and the memory of `dd` in a cluster. `tools.test.ts` compares the scripts with real shells. */
import { expect, test } from 'vitest'
import { createSingleNodeCluster, getPodStatus, makeSleepingPod } from './helpers.ts'

test('an init container, a probe and an exec reach a database through /dev/tcp once it is up', () => {
  const cluster = createSingleNodeCluster()
  const wait = (script: string) => ({
    initContainers: [{ name: 'wait', image: 'example.com/app', command: ['bash', '-c', script] }],
  })
  const readinessProbe = { exec: { command: ['bash', '-c', 'exec 3<> /dev/tcp/db/5432'] }, periodSeconds: 2 }
  cluster.apply([
    makeSleepingPod('plain', {}, wait('until (echo > /dev/tcp/db/5432) 2> /dev/null; do sleep 2; done')),
    makeSleepingPod('timed', {}, wait(`while ! timeout 1 bash -c '< /dev/tcp/db/5432'; do sleep 2; done`)),
    makeSleepingPod('probed', { image: 'debian', readinessProbe }),
  ])
  const listReady = () => ['plain', 'timed', 'probed'].filter((name) => cluster.pod(name).ready)
  const connect = (port: number) => cluster.exec('probed', ['bash', '-c', `echo > /dev/tcp/db/${port}`])
  cluster.run('20s')
  expect(listReady()).toEqual([])
  expect(connect(5_432)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('Name or service not known') })
  cluster.kubectl('run db --image=postgres:17 --env=POSTGRES_PASSWORD=example --port=5432 --expose')
  cluster.run('1m')
  expect(listReady()).toEqual(['plain', 'timed', 'probed'])
  expect(connect(5_432)).toMatchObject({ exitCode: 0, stderr: '' })
  // A Service drops the packets for a port that it does not have.
  expect(cluster.exec('probed', ['timeout', '2', 'bash', '-c', '< /dev/tcp/db/1']).exitCode).not.toBe(0)
})

test('a block of dd above the memory limit is OOM-killed, and fits after a resize', () => {
  const cluster = createSingleNodeCluster()
  const resources = (memory: string) => ({ limits: { memory } })
  const command = ['sh', '-ec', 'sleep 20; dd if=/dev/zero of=/dev/null bs=200M count=1']
  const container = { command, resources: resources('48Mi') }
  cluster.apply(['small', 'resized'].map((name) => makeSleepingPod(name, container, { restartPolicy: 'Never' })))
  cluster.run('10s')
  const patch = JSON.stringify({ spec: { containers: [{ name: 'c', resources: resources('256Mi') }] } })
  cluster.kubectl(`patch pod resized --subresource=resize -p '${patch}'`)
  cluster.run('30s')
  const getReason = (pod: string) => getPodStatus(cluster, pod).containerStatuses?.[0]?.state?.terminated?.reason
  expect([getReason('small'), getReason('resized')]).toEqual(['OOMKilled', 'Completed'])
})
