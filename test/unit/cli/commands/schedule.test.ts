import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { scheduleCommand } from '#cli/commands/schedule'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()
function writeFixture(name: string, text: string): string {
  const path = join(directory, name)
  writeFileSync(path, text)
  return path
}
const node = (name: string, cpu: string, spec = '{}') => `
- apiVersion: v1
  kind: Node
  metadata: { name: ${name} }
  spec: ${spec}
  status: { allocatable: { cpu: "${cpu}", memory: 8Gi, pods: "110" } }`
const pod = (name: string, limits: string, extraSpec = '') => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec: { ${extraSpec} containers: [{ name: c, image: nginx, resources: { limits: ${limits} } }] }
---`
const cluster = writeFixture(
  'cluster.yaml',
  `apiVersion: v1
kind: List
items:${node('a', '4')}${node('b', '2')}${node('c', '9', '{ taints: [{ key: gpu, effect: NoSchedule }] }')}
- apiVersion: v1
  kind: Pod
  metadata: { name: low, namespace: default }
  spec: { nodeName: a, containers: [{ name: c, image: nginx, resources: { limits: { cpu: "2" } } }] }
- apiVersion: scheduling.k8s.io/v1
  kind: PriorityClass
  metadata: { name: urgent }
  value: 1000
- apiVersion: scheduling.k8s.io/v1
  kind: PriorityClass
  metadata: { name: usual }
  value: -1
  globalDefault: true
`,
)
const runSchedule = (manifest: string, ...flags: string[]) =>
  runCliCommand(scheduleCommand(), '--cluster', cluster, '--pod', writeFixture('pod.yaml', manifest), ...flags)

test('selects the best node and shows the score or rejection reason of the others', async () => {
  const { out, code } = await runSchedule(pod('web', '{ cpu: 500m }'))
  expect(code).toBe(0)
  expect(out.split('\n').map((line) => line.trimEnd())).toMatchObject([
    'default/web would be scheduled on b',
    '',
    expect.stringMatching(/^ {2}NODE +TOTAL +TAINTTOLERATION .* REASON$/),
    expect.stringMatching(/^\* b +\d+ +100×3 /),
    expect.stringMatching(/^ {2}a +\d+ +100×3 /),
    expect.stringMatching(/^ {2}c +TaintToleration: node\(s\) had untolerated taint \{gpu: \}$/),
    '',
    '',
  ])
})
test('lists the preemption victims of an unschedulable pod', async () => {
  const { out, code } = await runSchedule(pod('high', '{ cpu: "3" }', 'priorityClassName: urgent,'))
  expect(code).toBe(1)
  expect(out).toContain('default/high is unschedulable: 0/3 nodes are available:')
  expect(out).toContain('* preemption on a would evict default/low (preferred)')
})
test('a pod with scheduling gates is not queued', async () => {
  expect((await runSchedule(pod('web', '{}', 'schedulingGates: [{ name: g }],'))).out).toMatch(
    /^default\/web is not queued: waiting for scheduling gates: \[g\]/,
  )
})
test('--json prints the results for every node', async () => {
  const { out } = await runSchedule(pod('web', '{ cpu: 500m }'), '--json')
  expect(JSON.parse(out)).toMatchObject([
    { pod: 'default/web', best: ['b'], nodes: [{ node: 'a' }, { node: 'b' }, { node: 'c' }] },
  ])
})
test('--annotations prints kube-scheduler-simulator annotations', async () => {
  const { out } = await runSchedule(pod('web', '{ cpu: 500m }'), '--annotations')
  expect(JSON.parse(out)).toMatchObject([{ 'kube-scheduler-simulator.sigs.k8s.io/selected-node': 'b' }])
})
test('--config validates and applies a scheduler configuration', async () => {
  const header = 'apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n'
  const mostAllocated =
    'profiles: [{ pluginConfig: [{ name: NodeResourcesFit, args: { scoringStrategy: { type: MostAllocated } } }] }]\n'
  expect(
    (await runSchedule(pod('web', '{ cpu: 500m }'), '--config', writeFixture('most.yaml', header + mostAllocated))).out,
  ).toMatch(/^default\/web would be scheduled on a/)
  const bad = await runSchedule(pod('web', '{}'), '--config', writeFixture('bad.yaml', `${header}parallelism: 0\n`))
  expect(bad.code).toBe(2)
  expect(bad.err).toContain('bad.yaml: parallelism: Invalid value: 0: should be an integer value greater than zero')
})
test('rejects a manifest without a Pod', async () => {
  const { code, err } = await runSchedule('apiVersion: v1\nkind: ConfigMap\nmetadata: { name: x }\n')
  expect([code, err]).toEqual([2, expect.stringContaining('has no Pod')])
})
