import { expect, test } from 'vitest'
import { createSingleNodeCluster, getPodStatus } from './helpers.ts'

function runPod(container: string, source = 'configMap: {name: s}', security = '') {
  const cluster = createSingleNodeCluster()
  cluster.apply(`
{apiVersion: v1, kind: ConfigMap, metadata: {name: s}, data: {run: "#!/bin/sh\\necho started\\n"}}
---
apiVersion: v1
kind: Pod
metadata: {name: a}
spec:
  restartPolicy: Never
  securityContext: {${security}}
  volumes: [{name: v, ${source}}]
  containers:
    - {name: c, image: busybox, volumeMounts: [{name: v, mountPath: /v}, {name: v, mountPath: /one, subPath: run}], ${container}}`)
  cluster.run('10s')
  const status = getPodStatus(cluster, 'a').containerStatuses?.[0]
  return { cluster, ready: status?.ready, ...status?.state?.terminated }
}
const withMode = (mode: number) => `configMap: {name: s, defaultMode: ${mode}}`
const item = (mode: number) => `items: [{key: run, path: run, mode: ${mode}}]`
const USER = 'runAsUser: 7, runAsGroup: 7'

test('a command without an execute bit does not start', () => {
  expect(runPod('command: [/v/run]')).toMatchObject({
    reason: 'StartError',
    message: expect.stringContaining('exec: "/v/run": permission denied'),
  })
})

test.each([
  [withMode(0o500), '', 0],
  [`configMap: {name: s, ${item(0o755)}}`, '', 0],
  [`configMap: {name: s, defaultMode: ${0o755}, ${item(0o644)}}`, '', 128],
  [`projected: {defaultMode: ${0o755}, sources: [{configMap: {name: s}}]}`, '', 0],
  [withMode(0o755), USER, 0],
  [withMode(0o754), USER, 128],
  [withMode(0o750), `${USER}, fsGroup: 9`, 0],
  [withMode(0o744), `${USER}, fsGroup: 9`, 128],
])('%s with the security context {%s} exits with %i', (source, security, code) => {
  expect(runPod('command: [/one]', source, security).exitCode).toBe(code)
})

test.each([
  ['/v/run', 0o644, 126],
  ['exec /v/run', 0o644, 126],
  ['sh /v/run', 0o644, 0],
  ['test -x /v/run', 0o644, 1],
  ['chmod +x /v/run', 0o644, 1],
  ['cp /v/run /tmp; /tmp/run', 0o644, 126],
  ['cp /v/run /tmp; /tmp/run', 0o755, 0],
  ['cp /v/run /tmp; chmod +x /tmp/run; echo exit 3 >> /tmp/run; /tmp/run', 0o644, 3],
  ['cp /v/run /tmp; chmod -R a-x /tmp; /tmp/run', 0o755, 126],
])('`%s` with the mode %i exits with %i', (script, mode, code) => {
  const { exitCode, cluster } = runPod(`command: [sh, -c, '${script}']`, withMode(mode))
  expect([exitCode, cluster.assumptions]).toEqual([code, []])
})

test.each([
  'readinessProbe: {exec: {command: [/v/run]}, periodSeconds: 1}',
  'lifecycle: {postStart: {exec: {command: [/v/run]}}}',
])('%s needs the execute bit', (handler) => {
  const container = `command: [sleep, '99'], ${handler}`
  expect(runPod(container, withMode(0o755)).ready).toBe(true)
  expect(runPod(container).ready).toBe(false)
})
