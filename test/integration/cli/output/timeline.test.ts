import { expect, test } from 'vitest'
import { formatResourceTables } from '#cli/output/tables'
import { formatTimelineEntry } from '#cli/output/timeline'
import { createCluster } from '#runtime/cluster/create'
import { ClusterTimeline } from '#runtime/inspection/recording/timeline'

const cluster = createCluster({ nodes: 1 })
const printedLines: string[] = []
const timeline = new ClusterTimeline(cluster, (entry) => printedLines.push(formatTimelineEntry(entry)))
cluster.apply('apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec: {containers: [{name: web, image: nginx}]}\n')
cluster.runUntil((c) => c.pod('web').ready, { within: '1m' })
cluster.kubectl('get deployments -n kube-system')
cluster.faults.crash('kube-scheduler/cp-1')
cluster.faults.powerOff('node-1')
cluster.run('1m')
timeline.stop()

test('lists commands, Events and faults in chronological order', () => {
  const timestamps = timeline.entries.map(({ at }) => at)
  expect(timestamps).toEqual([...timestamps].sort((a, b) => a - b))
  const summaries = timeline.entries.map(({ source, text }) => `${source}: ${text}`)
  expect(summaries.join()).not.toContain('kubectl get')
  const expected = [
    'user: kubectl apply Pod/web',
    'default-scheduler: Pod default/web: Scheduled: Successfully assigned default/web to node-1',
    'kubelet node-1: Pod default/web: Started: Container started',
    'fault: crash kube-scheduler/cp-1',
    'fault: power off node-1',
  ]
  expect(expected.map((summary) => summaries.indexOf(summary))).not.toContain(-1)
  const positions = expected.map((summary) => summaries.indexOf(summary))
  expect(positions).toEqual([...positions].sort((a, b) => a - b))
  expect(printedLines).toHaveLength(timeline.entries.length)
})

test('a stopped timeline adds no entries', () => {
  const { length } = timeline.entries
  cluster.faults.powerOn('node-1')
  cluster.run('30s')
  expect(timeline.entries).toHaveLength(length)
})

test('tables match the format of kubectl get', () => {
  const text = formatResourceTables(cluster, ['pods', 'nodes', 'deployments'])
  expect(text).toMatch(/^\$ kubectl get pods -A\nNAMESPACE +NAME +READY +STATUS +RESTARTS +AGE\ndefault +web +/)
  expect(text).toMatch(/^NAME +STATUS +ROLES +AGE +VERSION$/m)
  expect(text).not.toContain('deployments')
})
