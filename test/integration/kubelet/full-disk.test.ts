/** Which writes of a container `fill-disk` refuses. */
import { expect, test } from 'vitest'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { loadSource } from '#test/support/program-instance'
import { execScript, makeSleepingPod } from './helpers.ts'

const program = await loadSource({
  'main.js': `const fs = require('fs')
  const tmp = require('os').tmpdir()
  const attempt = (call) => { try { call(); return 'ok' } catch ({ code, syscall }) { return code + ':' + syscall } }
  fs.writeFileSync(tmp + '/old', 'a')
  setInterval(() => console.log(...[
    () => fs.appendFileSync(tmp + '/old', 'b'),
    () => { fs.writeFileSync(tmp + '/new', ''); fs.unlinkSync(tmp + '/new') },
    () => { fs.mkdirSync(tmp + '/d'); fs.rmdirSync(tmp + '/d') },
    () => fs.copyFileSync(tmp + '/old', tmp + '/copy'),
    () => { fs.renameSync(tmp + '/old', tmp + '/moved'); fs.renameSync(tmp + '/moved', tmp + '/old') },
    () => fs.writeFileSync(tmp + '/old', 'c', { flag: 'r+' }),
  ].map(attempt)), 1000)`,
})
const base = createCluster({ nodes: 1, images: [{ image: 'app', program }] })

/** The kubelet does not evict such a pod. */
const CRITICAL = { priorityClassName: 'system-node-critical' }
const fillDisk = ({ faults }: Cluster) => faults.inject({ kind: 'fill-disk', host: 'node-1' })
const listFeatures = ({ assumptions }: Cluster) => assumptions.map(({ feature }) => feature)

function start(...objects: object[]): Cluster {
  const cluster = base.fork()
  cluster.apply(objects)
  cluster.run('20s')
  return cluster
}

test("only the volumes on the node's disk are full, until the fault ends", () => {
  const volumes = [
    { name: 'empty', emptyDir: {} },
    { name: 'host', hostPath: { path: '/srv/data' } },
    { name: 'local', persistentVolumeClaim: { claimName: 'local' } },
    { name: 'memory', emptyDir: { medium: 'Memory' } },
    { name: 'run', hostPath: { path: '/run/app' } },
    { name: 'nfs', nfs: { server: 'nas', path: '/data' } },
  ]
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }))
  const cluster = start(makeSleepingPod('a', { volumeMounts }, { volumes }), {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'local' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  })
  const listWritable = () =>
    execScript(
      cluster,
      'a',
      'exec 2>&-; for d in tmp empty host local memory run nfs; do echo a > /$d/f && printf "$d "; done',
    )
  const fault = fillDisk(cluster)
  expect(listWritable()).toBe('memory run nfs ')
  expect(execScript(cluster, 'a', 'mv /nfs/f /empty; cat /nfs/f')).toBe(
    "a\nmv: can't create '/empty/f': No space left on device\n",
  )
  fault.stop()
  expect(listWritable()).toBe('tmp empty host local memory run nfs ')
  expect(listFeatures(cluster)).not.toContain('full-disk')
})

test('a loop that retries a write notices the free space', () => {
  const command = ['sh', '-c', 'sleep 25; until mkdir /tmp/d 2> /dev/null; do sleep 1; done; echo done; sleep 999']
  const cluster = start(makeSleepingPod('a', { command }, CRITICAL))
  const fault = fillDisk(cluster)
  cluster.run('30s')
  expect(cluster.logs('a')).toBe('')
  fault.stop()
  cluster.run('2s')
  expect(cluster.logs('a')).toBe('done\n')
})

test('a Node.js program gets ENOSPC, also in a fork', () => {
  const cluster = start(makeSleepingPod('a', { image: 'app', command: ['node', 'main.js'] }, CRITICAL))
  const fault = fillDisk(cluster)
  cluster.run('2s')
  const fork = cluster.fork()
  fault.stop()
  for (const each of [cluster, fork]) each.run('2s')
  expect(cluster.logs('a', { tail: 1 })).toBe('ok ok ok ok ok ok\n')
  expect(fork.logs('a', { tail: 1 })).toBe('ENOSPC:write ENOSPC:open ENOSPC:mkdir ENOSPC:copyfile ok ok\n')
})

test('a program that is not simulated is assumed to keep working, but nginx cannot start', () => {
  const cluster = start(makeSleepingPod('a', { image: 'nginx', command: ['nginx', '-g', 'daemon off;'] }, CRITICAL))
  fillDisk(cluster)
  expect(listFeatures(cluster)).toContain('full-disk')
  cluster.faults.crash('pod/a')
  cluster.run('20s')
  expect(cluster.logs('a')).toContain('failed (28: No space left on device)')
})

test('curl and wget cannot save a response, whether or not its body is simulated', () => {
  const web = makeSleepingPod('web', { image: 'nginx', command: ['nginx', '-g', 'daemon off;'] }, CRITICAL)
  const app = makeSleepingPod('app', { image: 'unknown', command: ['serve'] }, CRITICAL)
  const cluster = start(makeSleepingPod('a', { image: 'curlimages/curl' }, CRITICAL), web, app)
  cluster.exec('a', 'touch /tmp/old')
  fillDisk(cluster)
  const commands = ['curl -so /tmp/new $u', 'curl -so /tmp/old $u', 'curl -s $u > /tmp/old', 'curl -so /dev/null $u']
  commands.push('wget -qO /tmp/new $u', 'wget -qO /tmp/old $u')
  for (const name of ['web', 'app']) {
    const script = commands.map((command) => `${command}; echo $?`).join('; ')
    const { stdout } = cluster.exec('a', `u=http://${cluster.pod(name).object?.status?.podIP}/; ${script}`)
    expect(stdout.split('\n').join(' '), name).toBe('23 23 23 0 1 1 ')
  }
})
