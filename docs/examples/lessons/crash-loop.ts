import { scenario } from 'kube-orrery'

export default scenario(
  'a crash loop',
  { nodes: 1, images: [{ image: 'app', exitAfter: '2s', exitCode: 1 }] },
  ({ cluster, apply, runUntil, run, assert }) => {
    const getStatus = () => cluster.pod('app').object?.status?.containerStatuses?.[0]
    run('3s')
    cluster.note('A crash loop: the program exits with an error two seconds after each start.')
    apply(`
apiVersion: v1
kind: Pod
metadata: { name: app }
spec: { containers: [{ name: app, image: 'app:1', readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 5 } }] }
`)
    cluster.note('The kubelet restarts the container in the same pod, the first time at once.', { change: 'exit 1' })
    cluster.note('After that it waits, twice as long each time, up to five minutes.', { change: 'exit 1' })
    runUntil(() => getStatus()?.restartCount === 3)
    run('5s')
    assert.equal(getStatus()?.ready, false)
  },
)
