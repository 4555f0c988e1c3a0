import { expect, test } from 'vitest'
import { createSingleNodeCluster } from './helpers.ts'

test.each([
  ['-f', ['first', 'second']],
  ['-F', ['first', 'second', 'rotated', 'later']],
])('tail %s follows a file that another container writes and rotates', (option, lines) => {
  const cluster = createSingleNodeCluster()
  cluster.apply(`
apiVersion: v1
kind: Pod
metadata: { name: shop }
spec:
  volumes: [{ name: out, emptyDir: {} }]
  containers:
    - name: app
      image: busybox
      workingDir: /out
      command: [sh, -c, 'touch log; sleep 20; echo first >> log; sleep 5; echo second >> log; mv log old; echo rotated > log; sleep 5; echo later >> log; sleep 1h']
      volumeMounts: [{ name: out, mountPath: /out }]
    - name: forwarder
      image: busybox
      command: [sh, -c, 'tail ${option} /in/log 2>/dev/null']
      volumeMounts: [{ name: out, mountPath: /in }]
`)
  cluster.run('1m')
  expect(cluster.kubectl('logs shop -c forwarder').trim().split('\n')).toEqual(lines)
  expect(cluster.assumptions).toEqual([])
})

test('timeout ends a loop that waits for a file and is otherwise idle', () => {
  const cluster = createSingleNodeCluster()
  cluster.kubectl(
    `run wait --image=busybox --restart=Never -- sh -c 'timeout 30 sh -c "until [ -f /a ]; do sleep 1; done"; echo $?'`,
  )
  cluster.run('1m')
  expect(cluster.kubectl('logs wait')).toContain('143')
})
